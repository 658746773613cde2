/** Takes a room off this browser. */

import { forgetListeners, forgetUser, lastNameKey, leaveLink } from '../../client/app-texts.js'
import { peerOf } from '../../client/entry-peer.js'
import { ComityError } from '../../client/errors.js'
import { forget } from '../../client/join.js'
import { roomAddress } from '../../client/secret.js'
import { UnsentWorkError } from '../../client/unsent-work-error.js'
import { observeSaving } from '../../mailbox/index.js'
import type { AnyRoom } from '../any-room.js'
import { deleteDrafts, hasDrafts, prefixOfRoom } from '../drafts.js'
import { guardHistory, noteRemoved } from '../link/history.js'
import { findRoom, tellOfList } from '../link/known-rooms.js'
import type { Opening } from '../options.js'
import { dropHeld } from '../storage.js'
import { stateOfWork } from '../work.js'
import type { Removal } from './how-to-remove.js'

/** Deletes the room's data, its row in the list, and its person. Rejects as `forget` does. */
export async function forgetAll(
  name: string,
  secret: string,
  how: Removal,
  opening: Opening | undefined,
): Promise<void> {
  const { worker, user } = opening?.join ?? {}
  const address = await roomAddress(name, secret)
  refuseDrafts(address, how)
  await forget(name, { secret, ...how, ...(worker && { worker }) })
  // `forget` can only infer whether the app asks for names.
  forgetUser(address, Boolean(opening?.askName) && user === undefined)
}

/** From now on `forget` also reaches the texts that only this page holds, its lists of rooms and the tab's history. */
export function followForget(): void {
  forgetListeners.add(afterForget)
  guardHistory()
}

function afterForget(secret: string, address: string): void {
  if (findRoom(secret)) leaveLink(secret)
  for (const part of [secret, address, lastNameKey]) dropHeld(part)
  void deleteDrafts(prefixOfRoom(address))
  noteRemoved(secret)
  tellOfList()
}

function refuseDrafts(address: string, how: Removal): void {
  if ('ifSaved' in how && hasDrafts(prefixOfRoom(address)))
    throw new UnsentWorkError('save or discard the unsaved changes')
}

/** The browser's other tabs that have the room. The log of a closed tab may run in this page's worker, over a link in memory. */
export function otherTabsOf(room: AnyRoom): AnyRoom['members']['current'] {
  const members = room.members.current
  const here = members.find(({ self }) => self)?.browserId
  return members.filter(
    ({ self, connected, link, browserId }) => !self && connected && link !== 'memory' && browserId === here,
  )
}

/** Rejects as `forget` would, while the room is still open. Work that is being saved gets its time. */
export async function checkRemovable(room: AnyRoom, how: Removal): Promise<void> {
  refuseDrafts(peerOf(room).joining.keys?.address ?? room.name, how)
  if (room.error || room.status === 'left') return
  if (otherTabsOf(room).length > 0) throw new ComityError('conflict', 'another tab has this room open: close it first')
  if ('acceptDataLoss' in how) return
  const saving = observeSaving(room)
  for await (const { state, error } of saving) if (state === 'saved' || state === 'local' || error) break
  if (stateOfWork(room) !== 'saved' || !peerOf(room).mailbox) throw new UnsentWorkError("wait for 'saved'")
}
