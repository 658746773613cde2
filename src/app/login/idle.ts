/** Suspends the room of a page that gets no input. The server's checks of its login would keep an idle session alive. */
import { peerOf } from '../../client/entry-peer.js'
import type { AnyRoom } from '../any-room.js'

/** The time without input, ms. */
export const idleAfter = 30 * 60_000

const inputs = ['pointerdown', 'pointermove', 'keydown', 'input', 'wheel', 'focus', 'pageshow']

/** The next input resumes the room. */
export function suspendWhenIdle(room: AnyRoom, signal: AbortSignal): void {
  const peer = peerOf(room)
  const { clock } = peer.connection
  let lastInput = clock.now().wall
  let isIdle = false
  let timer = clock.after(idleAfter, look)

  function look(): void {
    const left = Math.min(idleAfter, lastInput + idleAfter - clock.now().wall)
    isIdle = left <= 0
    if (isIdle && !peer.connection.ended) peer.suspend?.()
    // The browser resumes a page that it has frozen, so an idle one is looked at again.
    timer = clock.after(isIdle ? idleAfter : left, look)
  }

  function hear(): void {
    lastInput = clock.now().wall
    if (isIdle && !peer.connection.ended) peer.resume?.()
    isIdle = false
  }

  for (const type of inputs) globalThis.addEventListener?.(type, hear, { capture: true, passive: true, signal })
  signal.addEventListener('abort', () => timer.cancel())
}
