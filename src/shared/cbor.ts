/**
 * The part of CBOR (RFC 8949) that Comity uses. Peers compare these bytes and have to refuse the
 * same entries, so neither the writer's bytes nor what the reader accepts may ever change (F5).
 * (Released readers differ from each other on nesting that no writer makes: their stack is the limit.)
 * `cbor.test.ts` compares both with cborg, which released peers use.
 */

/** The kind of an item: the upper three bits of its first byte. */
export const major = {
  unsigned: 0x00,
  negative: 0x20,
  bytes: 0x40,
  text: 0x60,
  array: 0x80,
  map: 0xa0,
  tag: 0xc0,
  simple: 0xe0,
} as const

/** The first bytes of the items of the kind `simple`. */
export const simple = {
  false: 0xf4,
  true: 0xf5,
  null: 0xf6,
  undefined: 0xf7,
  float16: 0xf9,
  float32: 0xfa,
  float64: 0xfb,
} as const

/** Our own tag for a string that UTF-8 cannot represent: its UTF-16 code units, big-endian. */
export const tagRawString = 41_000

interface Utf8Encoder {
  encode(text: string): Uint8Array
  encodeInto(text: string, target: Uint8Array): { readonly written: number }
}

// Every browser has these two, but the pure layers are compiled without a platform's types.
declare const TextEncoder: new () => Utf8Encoder
declare const TextDecoder: new () => { decode(bytes: Uint8Array): string }

let encoder: Utf8Encoder | undefined
let decoder: InstanceType<typeof TextDecoder> | undefined

/** Made at first use, so that this module loads in Jest's jsdom, which has no `TextEncoder`. */
export function utf8Encoder(): Utf8Encoder {
  encoder ??= new TextEncoder()
  return encoder
}

/** Made at first use, like the encoder. */
export function utf8Decoder(): InstanceType<typeof TextDecoder> {
  decoder ??= new TextDecoder()
  return decoder
}

/** Eight bytes through which floats and large integers are converted. */
export const scratch: DataView = new DataView(new ArrayBuffer(8))
