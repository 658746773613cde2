/** The calls that end something: a link, a room, this browser's copy of it, or a person's name. */
import { typeOf } from '../client/arguments.js'
import { ComityError } from '../client/errors.js'
import { optionsOf } from '../client/ignored-options.js'
import type { Room } from '../client/room.js'
import type { AnyRoom } from './any-room.js'
import { checkOpened, loginOpenings } from './facts.js'
import type { Door } from './link/door.js'
import type { Removal } from './list/how-to-remove.js'
import { namesOf, observePeople } from './people/people.js'

/** The options of `forgetRoom` and `rooms.remove`. */
export interface RemoveOptions {
  /** True: also if this browser has work that no server has confirmed. Default: false. */
  acceptDataLoss?: boolean | undefined
}

/**
 * Makes the room's present link stop working for everyone, and resolves with the new one. The room stays as it is. Each
 * other member is told, and needs the new link. All guests' tickets end too.
 *
 * Rejects with `MailboxError` if the server has no passes or does not answer. It may have made the change all the same,
 * and the page then goes on with the new link by itself. Rejects with `RemovedError` if another member was first, with
 * `StorageError` if the browser cannot store the link, and with `TypeError` for a room with the option `secret` or `token`,
 * or with other signaling than its mailbox's server.
 *
 * The page ends its direct links, and goes on without a reload. If other people were present, their locks end a lease
 * later. A program that uses `join` passes the digits after the link's `-` as the result of its `token`.
 */
export async function replaceLink<P, S>(room: Room<P, S>): Promise<string> {
  await whenEntered(room, () => doorOf(room).replace())
  return checkOpened(room).link()
}

/**
 * Deletes the room and its versions on the server, and no link works any more. The room then fails with `RemovedError` in
 * each page. Each browser keeps its copy until its person removes that. Rejects as `replaceLink` does.
 */
export async function deleteRoom<P, S>(room: Room<P, S>): Promise<void> {
  await whenEntered(room, () => doorOf(room).delete())
}

/**
 * Leaves the room, and takes it off this browser with its key and the person's name, as for a logout. The other members
 * keep it. The address loses its anchor if that has the room's link.
 *
 * The room stays open if the call rejects with `UnsentWorkError`, which it does unless `acceptDataLoss` is true, or with the
 * code `conflict` for another tab that has the room. It also rejects as `forget` does, and with `TypeError` for wrong arguments.
 *
 * With the option `login` it also ends the room in the browser's other tabs, and takes the promise of `openRoom` without
 * waiting for the room. If there are drafts or unsent work, the bar asks the person, and the call rejects only if she stays.
 */
export async function forgetRoom<P, S>(room: Room<P, S> | Promise<Room<P, S>>, options?: RemoveOptions): Promise<void> {
  const opened = loginOpenings.get(room) ?? checkOpened(room instanceof Promise ? await room : room)
  await opened.forget(checkRemoval(options, 'forgetRoom()'))
}

/**
 * Takes an absent person off the room's people. That ends no access: a browser of hers that returns asks for a name, and
 * keeps its `user`. Resolves also if the room does not list her. Rejects with the code `conflict` while she is here,
 * and with `TypeError` for wrong arguments.
 */
export async function removePerson<P, S>(room: Room<P, S>, user: string): Promise<void> {
  const people = observePeople(room)
  if (typeof user !== 'string') throw new TypeError(`user: expected a key of the room's people, got ${typeOf(user)}`)
  await people.loaded
  const person = people.current.get(user)
  if (person?.isHere) throw new ComityError('conflict', 'this person is here, and only an absent one can be removed')
  if (person)
    await namesOf(room as AnyRoom)
      .get(user)
      .delete()
}

export function checkRemoval(options: unknown, call: string): Removal {
  const { acceptDataLoss = false } = optionsOf(options, call, 'acceptDataLoss')
  if (typeof acceptDataLoss !== 'boolean')
    throw new TypeError(`options.acceptDataLoss: expected a boolean, got ${typeOf(acceptDataLoss)}`)
  return acceptDataLoss ? { acceptDataLoss } : { ifSaved: true }
}

function whenEntered(room: unknown, run: () => Promise<unknown>): Promise<unknown> {
  return checkOpened(room).entering?.then(run) ?? run()
}

function doorOf(room: unknown): Door {
  const { door } = checkOpened(room)
  if (door) return door
  throw new TypeError(
    'room: expected one with a real server for both signaling and the mailbox, and without secret or token',
  )
}
