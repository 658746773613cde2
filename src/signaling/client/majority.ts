/**
 * N1 with several servers: decides which id has won, from the id that each configured server holds.
 * Null stands for a server that holds none or was not reached. Pure.
 * A server never changes the id that it holds, so all peers decide alike: a majority stays a
 * majority, and if none is possible, all peers see the same full picture.
 */

/** The id that has won, or null while another one could still win. */
export function decide(held: readonly (string | null)[]): string | null {
  const first = leading(held)
  if (first === null) return null
  const votes = held.filter((id) => id === first).length
  return votes > held.length / 2 || !held.includes(null) ? first : null
}

/** The id that most servers hold, the smallest one of equals. Null if no server holds any. */
export function leading(held: readonly (string | null)[]): string | null {
  const votes = new Map<string, number>()
  for (const id of held) {
    if (id !== null) votes.set(id, (votes.get(id) ?? 0) + 1)
  }
  let best: { id: string; count: number } | null = null
  for (const [id, count] of votes) {
    if (best === null || count > best.count || (count === best.count && id < best.id)) best = { id, count }
  }
  return best?.id ?? null
}
