/** The page's side of a `wait()` at a barrier with `lasting` (S19). It is a write until the room has it. */
import type { AnswerTo } from '../machine/answers.js'
import { whenAborted } from './aborted.js'
import { withUnknownOutcome } from './error-of.js'
import { NoQuorumError, OutcomeUnknownError, RoomLeftError } from './errors.js'
import { Request, type RequestOptions } from './holds/request.js'
import type { Scope } from './scope.js'
import { randomId } from './store/new-keys.js'

/** Resolves with the verdict. Only the signal takes the vote back. */
export function castVote(
  scope: Scope,
  { command: wait, bounds: { signal, ...bounds }, shown }: RequestOptions<'barrier.wait'>,
): Promise<AnswerTo<'barrier.wait'>> {
  return new Promise((resolve, reject) => {
    scope.check()
    signal?.throwIfAborted()
    const [{ name }, call] = [wait, (scope.defaults.randomId ?? randomId)()]
    // This vote may overtake the withdrawal of an earlier one, so it takes that one back too.
    const withdrawing = scope.once(`withdrawing ${name}`, () => new Set<string>())
    const command = { ...wait, cast: { call, withdrawn: [...withdrawing] } }
    const stops: (() => void)[] = []
    const end = (): void => {
      for (const stop of stops.splice(0)) stop()
    }
    const stopWaiting = (): void => {
      void request.release().catch(() => {})
      end()
    }
    let uncount: (() => void) | undefined
    const settle = (): void => {
      const counted = uncount
      uncount = undefined
      counted?.()
    }
    const request: Request<'barrier.wait'> = new Request(
      scope.lasting,
      { command, bounds, shown },
      {
        queued: () => {
          request.unbind()
          if (scope.isLeft) stopWaiting()
          settle()
        },
        answered: (verdict) => {
          resolve(verdict)
          end()
        },
        failed: (error) => {
          reject(error instanceof NoQuorumError ? withUnknownOutcome(error) : error)
          end()
        },
      },
    )
    uncount = scope.connection.unsaved.add({ scope, hasSteps: true, command, vote: request })
    const left = (): void => {
      reject(withUnknownOutcome(new RoomLeftError()))
      if (!uncount) stopWaiting()
    }
    const takeBack = async (): Promise<void> => {
      reject(signal?.reason)
      withdrawing.add(call)
      const written = withdraw(scope, name, call)
      stopWaiting()
      await written
      withdrawing.delete(call)
    }
    stops.push(settle, scope.whenLeft(left))
    if (signal) stops.push(whenAborted(signal, takeBack))
  })
}

/** Any other error means that the page has left, or that the room has no such votes. */
function withdraw(scope: Scope, name: string, call: string): Promise<unknown> {
  return scope
    .write({ type: 'barrier.withdraw', name, call }, 'wait')
    .catch((error) => error instanceof OutcomeUnknownError && withdraw(scope, name, call))
}
