import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { base64Of, base64UrlOf, bytesOfBase64, bytesOfBase64Url } from './base64.js'

it("writes and reads both alphabets as Node's own encoder does", async () => {
  await fc.assert(
    fc.asyncProperty(fc.uint8Array({ maxLength: 64 }), async (bytes) => {
      const [plain, forUrl] = [Buffer.from(bytes).toString('base64'), Buffer.from(bytes).toString('base64url')]
      expect([base64Of(bytes), base64UrlOf(bytes)]).toEqual([plain, forUrl])
      expect([bytesOfBase64(plain), bytesOfBase64Url(forUrl)]).toEqual([bytes, bytes])
    }),
  )
})

it('takes more bytes than a call takes arguments', () => {
  const bytes = Buffer.alloc(300_000, 'bytes')
  expect(base64Of(bytes)).toBe(bytes.toString('base64'))
})

it.each(['a', 'ab!d', 'äöüß', 'a=bc'])('refuses the text %j', (text) => {
  expect(() => bytesOfBase64(text)).toThrow()
  expect(() => bytesOfBase64Url(text)).toThrow()
})
