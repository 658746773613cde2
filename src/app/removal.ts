/** Takes a room off this browser. */
import { peerOf } from '../client/entry-peer.js'
import { ComityError } from '../client/errors.js'
import { forget } from '../client/join.js'
import { roomAddress } from '../client/secret.js'
import { UnsentWorkError } from '../client/unsent-work-error.js'
import { observeSaving } from '../mailbox/index.js'
import type { AnyRoom } from './opened.js'
import type { Opening } from './options.js'
import { forgetUser } from './person.js'
import { cleanSecret, tabKeyOf, unlist } from './rooms.js'
import { readText, writeText } from './texts.js'

/** How `forget` treats unsent work. */
export type Removal = { ifSaved: true } | { acceptDataLoss: true }

/** Deletes the room's data, its row in the list, and its person. Rejects as `forget` does. */
export async function forgetAll(
  name: string,
  secret: string,
  how: Removal,
  opening: Opening | undefined,
): Promise<void> {
  const { worker, user } = opening?.join ?? {}
  await forget(name, { secret, ...how, ...(worker && { worker }) })
  forgetUser(await roomAddress(name, secret), Boolean(opening?.askName) && user === undefined)
  unlist(cleanSecret(secret))
  if (readText('sessionStorage', tabKeyOf(name)) === secret) writeText('sessionStorage', tabKeyOf(name), null)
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
  if (room.error || room.status === 'left') return
  if (otherTabsOf(room).length > 0) throw new ComityError('conflict', 'another tab has this room open: close it first')
  if ('acceptDataLoss' in how) return
  const saving = observeSaving(room)
  for await (const { state, error } of saving) if (state === 'saved' || state === 'local' || error) break
  if (saving.current.state !== 'saved' || !peerOf(room).mailbox) throw new UnsentWorkError("wait for 'saved'")
}
