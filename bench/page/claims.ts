/** What a page holds or waits for while nothing else happens. */
import type { Room } from '../../src/index.js'
import type { ClaimKind } from './protocol.js'

/** Gives the claim up. Rejects if it had ended before, since the room was not in the measured state then. */
export type EndClaim = () => Promise<void>

const name = 'quiet'

/** Resolves when the page holds the lock or the leadership, or has begun to wait. */
export async function claim(room: Room, kind: ClaimKind): Promise<EndClaim> {
  switch (kind) {
    case 'lock':
      return holding(kind, await room.locks.acquire(name))
    case 'leadership':
      return holding(kind, await room.election(name).stand())
    case 'wait for lock':
      return waiting(kind, (signal) => room.locks.acquire(name, { signal }))
    case 'wait for task':
      return waiting(kind, (signal) => room.queue(`${name}/`).take({ signal }))
  }
}

function holding(kind: ClaimKind, hold: { readonly signal: AbortSignal; release(): Promise<void> }): EndClaim {
  return async () => {
    if (hold.signal.aborted) throw new Error(`the ${kind} was lost in a quiet room: ${hold.signal.reason}`)
    await hold.release()
  }
}

function waiting(kind: ClaimKind, wait: (signal: AbortSignal) => Promise<unknown>): EndClaim {
  const controller = new AbortController()
  const earlyEnd = wait(controller.signal).then(
    () => 'it was granted',
    (error: unknown) => (controller.signal.aborted ? null : String(error)),
  )
  return async () => {
    controller.abort()
    const reason = await earlyEnd
    if (reason !== null) throw new Error(`the ${kind} ended in a quiet room: ${reason}`)
  }
}
