import type { LockObservation, Room } from 'comity'
import type { People } from 'comity/app'

/** Which person holds the microphone, and how many wait for it. */
export function describeMicrophone(room: Room, people: People, view: LockObservation): string {
  const { holder, waiters, mine, isLive } = view
  // A holder that is cut off cannot hear that another page has got the lock.
  if (mine === 'unsure') return 'Please pause: this page has lost touch with the room'
  if (!isLive && mine !== 'held') return 'Not available right now'
  if (holder === null) return 'Free'
  const speaker = holder === room.peerId ? 'You speak' : `${people.ofPeer(holder)?.name ?? 'Another person'} speaks`
  return waiters.length > 0 ? `${speaker}, ${waiters.length} waiting` : speaker
}
