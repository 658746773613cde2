import { bytesToHex } from '@noble/hashes/utils.js'
import { expect, test } from 'vitest'
import { newSecret, roomKeysOf } from '../shared/secret.js'
import { addressProvedBy, proofOf } from './secret-proof.js'

test.each(['trip', 'Grüße 🎉\ud800', 'x'.repeat(256)])(
  '[X5] a proof gives the address of its room alone',
  async (name) => {
    const secret = await newSecret(name)
    const { address, signalKey, linkKey } = (await roomKeysOf(name, secret)) ?? expect.fail('no keys')
    const proof = proofOf(name, secret)
    expect(addressProvedBy(proof)).toBe(address)
    for (const other of [proofOf('other', secret), proofOf(name, await newSecret(name)), address.repeat(4)])
      expect(addressProvedBy(other)).not.toBe(address)
    for (const hidden of [secret, bytesToHex(signalKey), bytesToHex(linkKey)])
      expect(proof).not.toContain(hidden.slice(0, 16))
  },
)
