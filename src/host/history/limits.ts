/** A peer that met no member of the room for this long, ms, may found the room anew. */
export const foundAnewAfter = 10_000
/** The longest look, ms: time for a new socket, a new link, and the claim of a fork. */
export const lookWithin = 3_000
/** A majority that the look has found gets this long to elect its leader, ms: several elections. */
export const electWithin = 1_500
