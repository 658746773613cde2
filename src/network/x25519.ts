import { pow } from '@noble/curves/abstract/modular.js'
import { montgomery } from '@noble/curves/abstract/montgomery.js'

/** RFC 7748. `ed25519.js` of the same package would add the Edwards curve, 7 KB in the worker. */
const p = 2n ** 255n - 19n
export const x25519: ReturnType<typeof montgomery> = montgomery({
  P: p,
  type: 'x25519',
  powPminus2: (x) => pow(x, p - 2n, p),
  adjustScalarBytes: (bytes: Uint8Array) => {
    bytes[0] = (bytes[0] ?? 0) & 248
    bytes[31] = ((bytes[31] ?? 0) & 127) | 64
    return bytes as Uint8Array<ArrayBuffer>
  },
})
