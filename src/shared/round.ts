/** Names a phase so that no other history has another phase under that name (S12). */

/** Two histories can each have a phase 7, but their phases 6 have passed with different seeds. */
export interface Round {
  readonly phase: number
  /** The seed of the phase before. In the first phase: how often a barrier of this name was deleted. */
  readonly after: number
}

/** The open phase of a barrier or of its view. One that does not exist is in its first phase. */
export function openRound(
  barrier:
    | { readonly phase: number; readonly last: { readonly seed?: number } | null; readonly generation?: number }
    | null
    | undefined,
): Round {
  return { phase: barrier?.phase ?? 1, after: barrier?.last?.seed ?? barrier?.generation ?? 0 }
}

export function isSameRound(one: Round, other: Round): boolean {
  return one.phase === other.phase && one.after === other.after
}

/** A stored `barrier.carry` lacks `mixed`, in each release (S19). */
export function sendable<C extends { readonly type: string }>(stored: C): C {
  return stored.type === 'barrier.carry' && !('lasting' in stored) ? { ...stored, mixed: true } : stored
}
