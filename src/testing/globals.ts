/** The globals that rooms need and that Jest's jsdom lacks. */
import { nodeModule } from '../simulation/doubles/macrotask.js'

type Encoders = Pick<typeof globalThis, 'TextEncoder' | 'TextDecoder'>

/** Adds Node's encoders, compression, WebCrypto and `throwIfAborted` where they are missing. Replaces nothing that is there. */
export function supplyGlobals(): void {
  const util = nodeModule<Encoders>('node:util')
  const webcrypto = nodeModule<{ webcrypto: Crypto }>('node:crypto')?.webcrypto
  if (!util || !webcrypto) return
  supply(globalThis, 'TextEncoder', inThisRealm(util.TextEncoder))
  supply(globalThis, 'TextDecoder', util.TextDecoder)
  for (const name of ['CompressionStream', 'DecompressionStream'] as const)
    supply(globalThis, name, nodeModule<typeof globalThis>('node:stream/web')?.[name])
  supply(globalThis, 'crypto', webcrypto)
  supply(crypto, 'subtle', webcrypto.subtle)
  supply(crypto, 'randomUUID', () => webcrypto.randomUUID())
  supply(AbortSignal.prototype, 'throwIfAborted', function (this: AbortSignal): void {
    if (this.aborted) throw this.reason
  })
}

function supply(owner: object, name: string, value: unknown): void {
  if (Reflect.get(owner, name) === undefined)
    Object.defineProperty(owner, name, { value, writable: true, configurable: true })
}

/** Node's own encoder returns arrays that fail `instanceof Uint8Array` in Jest's sandbox. */
function inThisRealm(Encoder: typeof TextEncoder): typeof TextEncoder {
  return class extends Encoder {
    override encode(text?: string): Uint8Array<ArrayBuffer> {
      return new Uint8Array(super.encode(text))
    }
  }
}
