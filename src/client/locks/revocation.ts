/** `locks.revoke()`: asks for a lock back, and waits until its holders do not have it any more. */
import type { LockRecord } from '../../contract/messages.js'
import type { AnswerTo } from '../../machine/answers.js'
import { withUnknownOutcome } from '../error-of.js'
import { RoomLeftError } from '../errors.js'
import type { Scope } from '../scope.js'
import { needQuorum, unknownOutcome, type WhenNoQuorum } from '../wait.js'

type Asked = AnswerTo<'lock.revoke'>['asked']

/** If this page stops waiting, the holders stay asked to give the lock back. */
export async function revoke(scope: Scope, name: string, grace: number, whenNoQuorum?: WhenNoQuorum): Promise<void> {
  const { connection, defaults } = scope
  const { asked } = await scope.write({ type: 'lock.revoke', name, grace }, whenNoQuorum)
  if (asked.length === 0) return
  if (connection.ended) throw withUnknownOutcome(connection.ended)
  await new Promise<void>((resolve, reject) => {
    const fail = (error: unknown) => end(() => reject(error))
    const stops = [
      needQuorum(connection, whenNoQuorum ?? defaults.whenNoQuorum, (error) => fail(unknownOutcome(error))),
      connection.listen({ ended: (error) => fail(withUnknownOutcome(error)) }),
      scope.whenLeft(() => fail(withUnknownOutcome(new RoomLeftError()))),
      // After a restart, the new host may be behind the answer and show the lock before it was
      // granted. `current` makes the watch wait until the host has caught up.
      connection.watch({ type: 'lock', name, current: true }, (watched) => {
        if (watched.type === 'lock' && !isHeldByAny(watched.holders, asked)) end(resolve)
      }),
    ]
    const end = (settle: () => void) => {
      for (const stop of stops) stop()
      settle()
    }
  })
}

/** An upgrade changes the token of a holder that was asked. `revoked` still marks it. */
function isHeldByAny(holders: readonly LockRecord[], asked: Asked): boolean {
  return holders.some((holder) =>
    asked.some(({ peerId, token }) => peerId === holder.peerId && (token === holder.token || holder.revoked)),
  )
}
