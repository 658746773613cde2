import { type LockObservation, type Room, RoomAuthError, SignalingError, type Waiting } from 'comity'

const reasons: Record<Waiting['reason'], string> = {
  loading: 'Connecting…',
  'no-member': 'Waiting for a member to open this room',
  'no-quorum': 'The microphone waits for the other members to come back',
  unreachable: 'Cannot connect to the other members',
}

/** Whether the browser knows that it has no network. False in a test without a browser. */
export function isOffline(): boolean {
  return globalThis.navigator?.onLine === false
}

/** Calls `update` when `isOffline` changes. Returns a function that ends this. */
export function watchNetwork(update: () => void): () => void {
  const stop = new AbortController()
  for (const type of ['online', 'offline']) globalThis.addEventListener?.(type, update, { signal: stop.signal })
  return () => stop.abort()
}

/** Tells `show` how many pages are here, or why the room is not ready. Returns the listener for `onWaiting`. */
export function watchStatus(room: Room, show: (text: string) => void): (why: Waiting) => void {
  let reason = reasons.loading
  let failure = ''
  const update = (): void => {
    if (room.status === 'ready') {
      reason = reasons.loading
      failure = ''
    }
    const pages = room.members.current.filter(({ connected, keeper }) => connected && !keeper).length
    if (room.error) show(describeError(room.error))
    else if (isOffline()) show('You are offline')
    else if (room.status !== 'ready') show(failure || reason)
    else show(pages > 1 ? `${pages} pages are here` : 'Only this page is here')
  }
  watchNetwork(update)
  room.observeStatus().subscribe(update)
  room.members.subscribe(update)
  // With dead relays, `onWaiting` only says that no member is found. This event names the cause.
  room.addEventListener('error', ({ detail }) => {
    console.warn(detail)
    if (detail instanceof SignalingError) failure = `Still looking for other pages. Last error: ${detail.message}`
    update()
  })
  return (why) => {
    reason = reasons[why.reason]
    update()
  }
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

/** Why the room cannot be opened. */
export function describeError(error: unknown): string {
  if (error instanceof RoomAuthError) return 'This invite link is incomplete. Ask for it again.'
  return error instanceof Error ? error.message : String(error)
}
