/** A peer that met no member of the room for this long, ms, may found the room anew. */
export const foundAnewAfter = 10_000
