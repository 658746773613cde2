// For tests: a guest that acts at a steady pace, by the virtual clock of a page.
import type { GuestPlatform } from './platform.js'

export interface Streamed {
  /** For each word `ok`, or the `reason` or `code` of its error. */
  readonly results: string[]
  /** The times from each dispatch to its result, ms, the shortest first. */
  readonly times: number[]
}

/** Dispatches a word each `pause` ms, and resolves when each has its result. */
export async function stream(
  clock: Pick<GuestPlatform, 'now' | 'setTimer'>,
  dispatch: (word: string) => Promise<void>,
  words: readonly string[],
  pause: number,
): Promise<Streamed> {
  const times: number[] = []
  const send = async (word: string): Promise<string> => {
    const began = clock.now()
    const result = await dispatch(word).catch(({ reason, code }) => reason ?? code)
    times.push(clock.now() - began)
    return result ?? 'ok'
  }
  const start = clock.now()
  const results: Promise<string>[] = []
  for (const [i, word] of words.entries()) {
    const dueIn = start + i * pause - clock.now()
    if (dueIn > 0) await new Promise<void>((resolve) => clock.setTimer(resolve, dueIn))
    results.push(send(word))
  }
  return { results: await Promise.all(results), times: times.sort((a, b) => a - b) }
}
