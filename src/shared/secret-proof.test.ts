import { expect, test } from 'vitest'
import { hexOf } from './hex.js'
import { newSecret, roomKeysOf } from './secret.js'
import { addressProvedBy, proofOf } from './secret-proof.js'

test.each(['trip', 'Grüße 🎉\ud800', 'x'.repeat(256)])(
  '[X5] a proof gives the address of its room alone',
  async (name) => {
    const secret = await newSecret(name)
    const { address, signalKey, linkKey } = (await roomKeysOf(name, secret)) ?? expect.fail('no keys')
    const proof = await proofOf(name, secret)
    expect(addressProvedBy(proof)).toBe(address)
    for (const other of [await proofOf('other', secret), await proofOf(name, await newSecret(name)), address.repeat(4)])
      expect(addressProvedBy(other)).not.toBe(address)
    for (const hidden of [secret, hexOf(signalKey), hexOf(linkKey)]) expect(proof).not.toContain(hidden.slice(0, 16))
  },
)
