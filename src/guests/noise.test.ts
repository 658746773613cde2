import { bytesToHex, hexToBytes } from '@noble/hashes/utils.js'
import { expect, it } from 'vitest'
import { beginHandshake, hearHandshake, keyBytes, keyPairOf, seal, unseal } from './noise.js'

// The vector `Noise_NK_25519_ChaChaPoly_SHA256` of cacophony: https://github.com/haskell-cryptography/cacophony,
// vectors/cacophony.txt. Its messages take turns, and the initiator has the first.
const prologue = hexToBytes('4a6f686e2047616c74')
const initiator = keyPairOf(hexToBytes('893e28b9dc6ca8d611ab664754b8ceb7bac5117349a4439a6b0569da977c464a'))
const publicKey = hexToBytes('31e0303fd6418d2f8c0e78b91f22e8caed0fbe48656dcf4767e4834f701b8f62')
const responder = keyPairOf(hexToBytes('4a3acbfdb163dec651dfa3194dece676d437029c62a408b4c5ea9114246e4893'))
const ephemeral = keyPairOf(hexToBytes('bbdb4cdbd309f1a1f2e1456967fe288cadd6f712d65dc7b7793d5e63da6b375b'))
const first = {
  payload: hexToBytes('4c756477696720766f6e204d69736573'),
  ciphertext: hexToBytes(
    'ca35def5ae56cec33dc2036731ab14896bc4c75dbb07a61f879f8e3afa4c79448134d00711fdb390a0d178fa008f6d47d2891e5ea18ae136c3b4c23ac384efb0',
  ),
}
const second = {
  payload: hexToBytes('4d757272617920526f746862617264'),
  ciphertext: hexToBytes(
    '95ebc60d2b1fa672c1f46a8aa265ef51bfe38e7ccb39ec5be34069f1448088438ea16e3701bc0d77744f117bee22451c9afa7f4cdbbcff00c04a8ee0913c88',
  ),
}
const transport = [
  ['462e20412e20486179656b', 'a62de29ce27cb80245d440d986ed816c156e9d757d7008df2198b0'],
  ['4361726c204d656e676572', '174a35f11c689f4530d7208618e0564ae12f2f50ba8eb4df5382ff'],
  ['4a65616e2d426170746973746520536179', '337e475ebb8eae60f91974c4e455a5af38d1d8628d1803b160d60442874b0a1777'],
  [
    '457567656e2042f6686d20766f6e2042617765726b',
    '047e80e060b7bb08b53c5a23dfe9920cae135b9d1dc6302fc475003062723700366346ac9d',
  ],
] as const

const begin = () => beginHandshake(prologue, publicKey, first.payload, initiator)
const flipped = (bytes: Uint8Array, at: number): Uint8Array => bytes.map((byte, i) => (i === at ? byte ^ 0x80 : byte))

it('[U3] writes and reads each message of the public vector', () => {
  const begun = begin()
  const heard = hearHandshake(prologue, responder, first.ciphertext)
  const answered = heard?.answer(second.payload, ephemeral)
  const finished = begun.finish(second.ciphertext)
  if (!answered || !finished) throw new Error('a message of the handshake was refused')

  expect([begun.message, heard?.payload]).toEqual([first.ciphertext, first.payload])
  expect([answered.message, finished.payload]).toEqual([second.ciphertext, second.payload])
  for (const [i, [payload, ciphertext]] of transport.entries()) {
    const [from, to] = i % 2 === 0 ? [finished, answered] : [answered, finished]
    const number = Math.floor(i / 2)
    expect(bytesToHex(seal(from.keys.sending, number, hexToBytes(payload)))).toBe(ciphertext)
    expect(unseal(to.keys.receiving, number, hexToBytes(ciphertext))).toEqual(hexToBytes(payload))
    expect(unseal(to.keys.receiving, number + 1, hexToBytes(ciphertext))).toBeNull()
    expect(unseal(from.keys.receiving, number, hexToBytes(ciphertext))).toBeNull()
  }
})

it('[U3] refuses a handshake that is changed, cut, or has a key of low order, and then still takes the true one', () => {
  const begun = begin()
  // X25519 ignores the last bit of a key, so only the hash notices that change.
  const wrong = (whole: Uint8Array): Uint8Array[] => [
    ...[0, keyBytes - 1, keyBytes, whole.length - 1].flatMap((at) => [flipped(whole, at), whole.subarray(0, at)]),
    whole.slice().fill(0, 0, keyBytes),
  ]

  for (const message of wrong(first.ciphertext)) expect(hearHandshake(prologue, responder, message)).toBeNull()
  for (const message of [...wrong(second.ciphertext), first.ciphertext]) expect(begun.finish(message)).toBeNull()
  expect(hearHandshake(flipped(prologue, 0), responder, first.ciphertext)).toBeNull()
  expect(hearHandshake(prologue, ephemeral, first.ciphertext)).toBeNull()
  expect(begun.finish(second.ciphertext)?.payload).toEqual(second.payload)
})

it('[U3] a replayed first message gets other keys', () => {
  const keysOfAnswer = () => hearHandshake(prologue, responder, first.ciphertext)?.answer(second.payload).keys

  expect(keysOfAnswer()).not.toEqual(keysOfAnswer())
})
