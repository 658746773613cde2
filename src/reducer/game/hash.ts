/** A quick 32-bit hash. It tells states apart and seeds `random()`; it is no defence against forgery. */

/** Adds a 32-bit integer to a hash. Each bit of either changes about half the bits of the result. */
export function mix(hash: number, value: number): number {
  let bits = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d) + value + 0x9e3779b9
  bits = Math.imul(bits ^ (bits >>> 16), 0x85ebca6b)
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35)
  return (bits ^ (bits >>> 16)) >>> 0
}

export function mixText(hash: number, text: string): number {
  let mixed = mix(hash, text.length)
  for (let i = 0; i < text.length; i++) mixed = mix(mixed, text.charCodeAt(i))
  return mixed
}

/** Numbers from 0 up to 1, which follow from `seed` alone. */
export function randomOf(seed: string): () => number {
  let seeds: readonly [number, number] | undefined
  let drawn = 0
  return () => {
    seeds ??= [mixText(1, seed), mixText(2, seed)]
    return mix(mix(seeds[0], drawn++), seeds[1]) / 2 ** 32
  }
}

/** 12 letters or digits that follow from the text, which are 62 bits of it. */
export function nameOf(text: string): string {
  return [1, 2].map((half) => mixText(half, text).toString(36).padStart(6, '0').slice(-6)).join('')
}
