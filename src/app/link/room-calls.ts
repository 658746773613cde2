/** The calls that need only the browser's list of rooms. */
import { typeOf } from '../../client/arguments.js'
import type { Room } from '../../client/room.js'
import { checkOpened } from '../facts.js'
import { findRoom, remember } from './known-rooms.js'

/** The longest title in the list of rooms, code units: two lines on a phone. */
const titleMax = 80

/**
 * The link that lets another person into the room: the page's address with `#invite=SECRET`, or with `?invite=SECRET` in
 * a hash router's route. For a room of `roomsOf` it comes from the option `link`. If the app has passed its own `secret`,
 * it is the page's address as it is. A page that shows the link takes `observeInviteLink`, since a member can replace it.
 * Throws `TypeError` if that address lacks the secret, and for anything but a result of `openRoom` or `rooms.open`.
 */
export function inviteLink<P, S>(room: Room<P, S>): string {
  return checkOpened(room).link()
}

/**
 * Gives the room a title in this browser's list of rooms, which the bar's menu shows. The list keeps the first 80 code
 * units, and shows the time of the first visit for an empty title. Other browsers do not get the title, so pass it a
 * shared value, such as a note's first line. Throws `TypeError` for wrong arguments.
 */
export function nameRoom<P, S>(room: Room<P, S>, title: string): void {
  const { linkedSecret } = checkOpened(room)
  if (typeof title !== 'string') throw new TypeError(`title: expected a string, got ${typeOf(title)}`)
  const known = linkedSecret && findRoom(linkedSecret)
  const kept = title.trim().slice(0, titleMax)
  if (known && known.title !== kept) remember(room.name, { ...known, title: kept })
}
