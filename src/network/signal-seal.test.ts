import { xchacha20poly1305 } from '@noble/ciphers/chacha.js'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { signalTextMax } from './limits.js'
import { SignalSeal } from './signal-seal.js'

const key = new Uint8Array(32).fill(1)
const seal = new SignalSeal(key)
const text = '{"v":1,"kind":"want","ä":"\u{1f600}"}'

it('[K6] a signal is base64 of a new nonce and XChaCha20-Poly1305, bound to sender and receiver', () => {
  const sealed = seal.close('a', 'b', text)
  const bytes = Buffer.from(sealed, 'base64')
  const cipher = xchacha20poly1305(key, bytes.subarray(0, 24), Buffer.from('["signal","a","b"]'))
  expect(Buffer.from(cipher.decrypt(bytes.subarray(24))).toString()).toBe(text)
  expect(seal.open('a', 'b', sealed)).toBe(text)
  expect(seal.close('a', 'b', text).slice(0, 32)).not.toBe(sealed.slice(0, 32))
})

it('[K6] opens no plain, reflected or readdressed signal, and none of another key', () => {
  const sealed = seal.close('a', 'b', text)
  const other = new SignalSeal(new Uint8Array(32).fill(2))
  const opened = [
    seal.open('a', 'b', text),
    seal.open('b', 'a', sealed),
    seal.open('a', 'c', sealed),
    seal.open('c', 'b', sealed),
  ]
  expect([...opened, other.open('a', 'b', sealed)]).toEqual([null, null, null, null, null])
})

it('[K6] opens no changed or cut signal, and accepts any text', async () => {
  const bytes = Buffer.from(seal.close('a', 'b', text), 'base64')
  for (let at = 0; at < bytes.length; at += 1) {
    const changed = bytes.map((byte, i) => (i === at ? byte ^ 1 : byte))
    for (const wrong of [changed, bytes.subarray(0, at)])
      expect(seal.open('a', 'b', Buffer.from(wrong).toString('base64'))).toBeNull()
  }
  await fc.assert(
    fc.property(fc.oneof(fc.string({ unit: 'binary' }), fc.base64String()), (any) => seal.open('a', 'b', any) === null),
  )
})

it('[K6] the limit of a signal applies to the sealed text', () => {
  const open = (length: number) => seal.open('a', 'b', seal.close('a', 'b', 'x'.repeat(length)))?.length
  expect([open(signalTextMax / 2), open(signalTextMax - 1)]).toEqual([signalTextMax / 2, undefined])
})
