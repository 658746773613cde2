import { type LockObservation, type Room, RoomAuthError, type Waiting } from 'comity'
import { MailboxError, type SavingStatus } from 'comity/mailbox'

/** A box with a button for each choice. */
export type Question = { title?: string; text: string; values?: string[][]; choices: Record<string, () => unknown> }

const work = { loading: 'Opening…', saving: 'Saving…', local: 'Saved on this device', saved: 'Saved' }

/** `failure` is the last error of signaling, or empty. */
type Facts = { saving: SavingStatus; waiting: Waiting | null; isOnline: boolean; failure: string }

/** The status line: where this browser's work is, and why the page waits. */
export function describeStatus(
  room: Room,
  { saving: { state, error }, waiting: why, isOnline, failure }: Facts,
): string {
  if (room.error) return describeError(room.error)
  const pages = room.members.current.filter(({ connected, keeper }) => connected && !keeper).length
  function cause(): string {
    // A ready room has a reason only while it is cut off, after a call has had to wait.
    if (why && room.status === 'ready') return 'An action waits for a connection'
    if (!isOnline) return 'You are offline'
    if (error instanceof MailboxError && error.reason === 'unreachable')
      return 'The server does not answer, or this network blocks it'
    if (failure && room.status !== 'ready') return `Still looking for other pages. Last error: ${failure}`
    if (why?.reason === 'no-quorum') return 'Waiting for the other members to come back'
    if (why?.reason === 'no-member') return 'Waiting for a member to open this room'
    if (why?.reason === 'unreachable') return 'Cannot connect to the other members'
    if (error && state === 'saved') return 'The server has lost a copy, so earlier work may be missing'
    if (error?.code === 'conflict') return 'A change is not in the room yet'
    if (error) return `Absent people will not see new work yet: ${error.message}`
    if (room.status !== 'ready') return 'Connecting…'
    return pages > 1 ? `${pages} pages are here` : 'Only this page is here'
  }
  // A page that does not have the room yet must not call it saved.
  return room.members.current.length > 0 ? `${work[state]} · ${cause()}` : cause()
}

/** Without a server, only a person can decide that the others will not come. The page asks after `delay` ms. */
export function wayOut(room: Room): Question & { delay: number } {
  const go = () => room.recover({ acceptDataLoss: true, create: true })
  // Shorter outages mostly end by themselves. A page without the room has already looked for a member for 10 s.
  return room.members.current.length > 0
    ? { text: 'You can go on alone, and merge later.', choices: { 'Go on without them': go }, delay: 10_000 }
    : { text: 'You can begin with an empty room.', choices: { 'Start this room again': go }, delay: 0 }
}

/** Which page holds the microphone, and how many wait for it. */
export function describeMicrophone(room: Room, { holder, waiters, mine, isLive }: LockObservation): string {
  // A holder that is cut off cannot hear that another page has got the lock.
  if (mine === 'unsure') return 'Please pause: this page has lost touch with the room'
  if (!isLive && mine !== 'held') return 'Not available right now'
  if (holder === null) return 'Free'
  const speaker = holder === room.peerId ? 'You speak' : 'Another page speaks'
  return waiters.length > 0 ? `${speaker}, ${waiters.length} waiting` : speaker
}

/** An error, in words for a person. */
export function describeError(error: unknown): string {
  if (error instanceof RoomAuthError) return 'This invite link is incomplete. Ask for it again.'
  return error instanceof Error ? error.message : String(error)
}
