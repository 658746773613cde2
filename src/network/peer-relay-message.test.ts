import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { changed, cut, weight } from '../../test/damage.js'
import {
  type RelayMessage,
  readRelayMessage,
  readSealed,
  type SealedMessage,
  writeRelayMessage,
  writeSealed,
} from './peer-relay-message.js'
import { keyBytes, nonceBytes, tagBytes } from './peer-relay-seal.js'

const numRuns = 500

const exactly = (length: number) => fc.uint8Array({ minLength: length, maxLength: length })
const introduction = {
  incarnation: fc.record({ counter: fc.maxSafeNat(), nonce: fc.string() }),
  publicKey: exactly(keyBytes),
  nonce: exactly(nonceBytes),
}
const relayed: fc.Arbitrary<RelayMessage> = fc.oneof(
  fc.record({ type: fc.constant('open'), ...introduction }),
  fc.record({ type: fc.constant('accept'), ...introduction, echo: exactly(nonceBytes) }),
  fc.record({ type: fc.constant('sealed'), tag: exactly(tagBytes), number: fc.maxSafeNat(), sealed: fc.uint8Array() }),
)
const sealed: fc.Arbitrary<SealedMessage> = fc.oneof(
  fc.record({ type: fc.constant('piece'), piece: fc.uint8Array() }),
  fc.record({ type: fc.constant('ack'), lane: fc.constantFrom('control', 'bulk'), bytes: fc.maxSafeNat() }),
  fc.record({ type: fc.constantFrom('ready', 'close', 'abort') }),
)

function describeParser<T>(
  name: string,
  message: fc.Arbitrary<T>,
  write: (message: T) => Uint8Array,
  read: (bytes: Uint8Array) => T | null,
): void {
  describe(name, () => {
    it('is read as it was written', async () => {
      await fc.assert(fc.property(message, (message) => void expect(read(write(message))).toEqual(message)))
    })

    it('that is cut is refused', async () => {
      await fc.assert(
        fc.property(cut(message.map(write)), (bytes) => read(bytes) === null),
        { numRuns },
      )
    })

    it('that is changed is refused, or is another valid one of its size', async () => {
      await fc.assert(
        fc.property(changed(message.map(write)), (bytes) => {
          const found = read(bytes)
          if (found === null) return
          expect(read(write(found))).toEqual(found)
          // The names of the fields are not in the bytes.
          expect(weight(found)).toBeLessThan(bytes.length + 100)
        }),
        { numRuns },
      )
    })
  })
}

describeParser('a message that a relay carries', relayed, writeRelayMessage, readRelayMessage)
describeParser('a message under the seal', sealed, writeSealed, readSealed)
