/** Reads the output of Spin's verifier, which ends with status 0 also after an error or without memory. */

export interface Report {
  /** The expression of the assertion that failed, or null. */
  readonly violated: string | null
  /** The search has visited every reachable state. */
  readonly isComplete: boolean
  readonly states: number
  readonly megabytes: number
  /** The names of the witnesses that the search has reached. */
  readonly reached: readonly string[]
}

/** Output that is cut off or unknown counts as an incomplete search. */
export function readReport(output: string): Report {
  const states = Number(/(\S+) states, stored/.exec(output)?.[1] ?? 0)
  const hasEnded = states > 0 && output.includes('Full statespace search') && /errors: 0$/m.test(output)
  return {
    violated: /assertion violated (.+) \(at depth/.exec(output)?.[1] ?? null,
    isComplete: hasEnded && !/Search not completed|depth too small|out of memory|MEMLIM bound/.test(output),
    states,
    megabytes: Number(/(\S+)\s+memory usage \(Mbyte\)/.exec(output)?.[1] ?? 0),
    reached: [...output.matchAll(/^reached (\w+)$/gm)].flatMap(([, name]) => name ?? []),
  }
}

/** Why a search with all guards has failed, or null if it has passed. */
export function problemOf({ violated, isComplete, reached }: Report, reaches: readonly string[]): string | null {
  if (violated !== null) return `a counterexample to ${violated}`
  if (!isComplete) return 'the search is incomplete'
  const missing = reaches.filter((name) => !reached.includes(name))
  return missing.length > 0 ? `the search has not reached ${missing.join(', ')}` : null
}
