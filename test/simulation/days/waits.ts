/** The judge's rule that no call waits without saying why. */
import type { Judge } from './judge.js'
import type { Work } from './work.js'

/** A page has to give a reason for a call that waits for longer than this, ms. */
const toldWithin = 5_000
/** A holder that has gone is a reason for this long, ms: the lease of a lock, and the time to notice its end. */
const freedWithin = 20_000

/** A call that has not settled. */
export interface Wait {
  /** The page and the call, for a verdict. */
  readonly text: string
  /** True ms. */
  readonly begunAt: number
  readonly work?: Work | undefined
  /** The lock that the call asks for or holds. */
  readonly lock?: string | undefined
  /** True while it waits for people: for the app's own code under that lock, or for the moves of a round that is shown. */
  awaitsPeople?: () => boolean
  /** For how long its page has run without a reason, and without a better one than a holder that has gone, ms. */
  silentFor: number
  desertedFor: number
}

/**
 * What a page shows of a wait.
 *
 * - `cause`: its status line has a cause.
 * - `holder`: the view of the call's lock has a holder, whose page runs, has a line and uses that lock. Or the call waits
 *   for people.
 * - `absent holder`: that view has any other holder.
 */
export type Reason = 'cause' | 'holder' | 'absent holder' | null

/** The page has run for so many further ms, and the call still waits. */
export function judgeWait(judge: Pick<Judge, 'convict'>, wait: Wait, reason: Reason, ms: number): void {
  const convict = (limit: number, words: string): void =>
    judge.convict('silent-wait', `${wait.text} has waited for ${limit / 1_000} s ${words}`, wait.work, wait.begunAt)
  const passes = (waited: number, limit: number): boolean => waited > limit && waited - ms <= limit
  wait.silentFor = reason ? 0 : wait.silentFor + ms
  wait.desertedFor = reason === 'cause' || reason === 'holder' ? 0 : wait.desertedFor + ms
  if (passes(wait.silentFor, toldWithin)) convict(toldWithin, 'without a reason')
  else if (wait.silentFor <= toldWithin && passes(wait.desertedFor, freedWithin))
    convict(freedWithin, 'behind a holder that has gone')
}
