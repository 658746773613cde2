import { type Room, SignalingError, type Store, type Unmerged, type Waiting } from 'comity'
import { observeSaving } from 'comity/mailbox'
import { describeConflict } from './conflicts.ts'
import { element, notice } from './dom.ts'
import { describeStatus, wayOut } from './status.ts'

/** Draws the status line until `signal` aborts. Returns the listener for `onWaiting`. */
export function showStatus(room: Room, signal: AbortSignal): (why: Waiting) => void {
  const [line, saving] = [element('status'), observeSaving(room)]
  let waiting: Waiting | null = null
  let failure = ''
  function update(): void {
    const text = describeStatus(room, { saving: saving.current, waiting, isOnline: navigator.onLine, failure })
    // A screen reader repeats a status whenever it is set.
    if (line.textContent !== text) line.textContent = text
  }
  room.observeStatus().subscribe(({ status }) => {
    if (status === 'ready') [waiting, failure] = [null, '']
    update()
  })
  saving.subscribe(update)
  room.members.subscribe(update)
  for (const type of ['online', 'offline']) addEventListener(type, update, { signal })
  // With dead relays, `onWaiting` only says that no member is found. This event names the cause.
  room.addEventListener('error', ({ detail }) => {
    console.warn(detail)
    if (detail instanceof SignalingError) failure = detail.message
    update()
  })
  return (why) => {
    waiting = why
    update()
  }
}

/** Offers a way out of a long wait for a majority. */
export function showWayOut(room: Room, signal: AbortSignal): void {
  const parent = element('way-out')
  let timer: number | undefined
  signal.addEventListener('abort', () => clearTimeout(timer))
  room.observeStatus().subscribe(({ status }) => {
    if (status === 'no-quorum') {
      timer ??= window.setTimeout(() => parent.replaceChildren(notice(wayOut(room))), wayOut(room).delay)
    } else {
      clearTimeout(timer)
      timer = undefined
      parent.replaceChildren()
    }
  })
}

/** Shows the writes that a merge has set aside, one at a time, each beside the room's current value. */
export function showConflicts(room: Room): void {
  const parent = element('conflict')
  let shown: Unmerged | undefined
  let stop: (() => void) | undefined
  room.unmerged.subscribe((writes) => {
    // Comity decides on a pending write by itself.
    const write = writes.find(({ reason }) => reason !== 'pending')
    if (write === shown) return
    shown = write
    stop?.()
    parent.replaceChildren()
    if (!write) return
    const [view, failure] = [(room.store as Store).observe(write.key), document.createElement('p')]
    stop = view.subscribe((current) => {
      if (view.isLoaded) parent.replaceChildren(notice(describeConflict(room, write, current), failure))
    })
  })
}
