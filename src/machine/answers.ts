import type { Command } from './command.js'
import type { OutcomeOf, Shapes } from './define.js'
import type { Outcome } from './outcome.js'
import type { defined } from './registry.js'

/** The answers of the older primitives, whose command tables do not name them (see `define.ts`). */
interface OlderAnswers {
  'lock.request': 'lock.granted' | 'lock.unavailable'
  'lock.acquire': 'lock.granted' | 'lock.unavailable'
  'lock.release': 'lock.released'
  'lock.upgrade': 'lock.upgraded'
  'lock.downgrade': 'lock.downgraded'
  'lock.acknowledge': 'lock.acknowledged'
  'lock.revoke': 'lock.revoked'
  'store.set': 'store.set'
  'store.delete': 'store.deleted'
  'store.compareAndSet': 'store.compared'
  'store.transact': 'store.transacted'
  'store.carry': 'store.carried'
  'store.enlarge': 'store.set'
  'semaphore.acquire': 'semaphore.granted' | 'semaphore.unavailable'
  'semaphore.release': 'semaphore.released'
  'semaphore.resize': 'semaphore.resized'
}

type AnswerIn<C, K> = C extends Shapes ? (K extends keyof C ? OutcomeOf<C, K> : never) : never

/** The final answer to a command of this type, unless the command fails. */
export type AnswerTo<K extends Command['type']> = K extends keyof OlderAnswers
  ? Extract<Outcome, { readonly type: OlderAnswers[K] }>
  : AnswerIn<(typeof defined)[number]['commands'], K>
