import { hkdfSync } from 'node:crypto'
import { afterEach, expect, it, vi } from 'vitest'
import { errorOf } from './error-of.js'
import { createSecret, keysOf, roomAddress } from './secret.js'

const secret = '000102030405060708090a0b0c0d0e0fa1facc81'
const refusal = { name: 'RoomAuthError', code: 'room-auth', reason: 'secret' }

afterEach(() => vi.unstubAllGlobals())

it('[K1] derives the address, the local name and both keys by HKDF-SHA256', async () => {
  const bytes = Buffer.from(
    hkdfSync('sha256', Buffer.from(secret.slice(0, 32), 'hex'), 'comity secret 1', 'minutes', 100),
  )
  expect(await keysOf('minutes', secret)).toEqual({
    address: '2af7fab957384d1cfddf3ac52e48bb3e',
    localName: bytes.toString('hex', 20, 36) + '-'.repeat(225),
    signalKey: new Uint8Array(bytes.subarray(36, 68)),
    linkKey: new Uint8Array(bytes.subarray(68)),
  })
})

it.each(['minutes', 'ä/#&= \u{1f600}', '\u20ac'.repeat(256)])(
  '[K1] each new secret is another room: %#',
  async (name) => {
    const secrets = [await createSecret(name), await createSecret(name)]
    for (const made of secrets) expect(made).toMatch(/^[0-9a-f]{40}$/)
    expect(new Set(await Promise.all(secrets.map((made) => roomAddress(name, made)))).size).toBe(2)
  },
)

it('[K1] a secret that follows from another room is the same for each page, and opens only its own room', async () => {
  const from = { name: 'minutes', secret }
  const child = await createSecret('minutes/draft', { from })
  const { linkKey } = await keysOf('minutes', secret)
  expect(child.slice(0, 32)).toBe(
    Buffer.from(hkdfSync('sha256', linkKey, 'comity child secret 1', 'minutes/draft', 16)).toString('hex'),
  )
  expect(await roomAddress('minutes/draft', child)).toMatch(/^[0-9a-f]{32}$/)
  await expect(roomAddress('minutes', child)).rejects.toMatchObject(refusal)
  await expect(createSecret('minutes/draft', { from: { ...from, name: 'minute' } })).rejects.toMatchObject(refusal)
  await expect(createSecret('minutes/draft', { from: secret as never })).rejects.toThrow('options.from.secret')
})

it('[K1] reads either case, with outer white space', async () => {
  expect(await roomAddress('minutes', `\ufeff ${secret.toUpperCase()}\r\n`)).toBe(await roomAddress('minutes', secret))
})

it.each(['.', ')', ').', '?utm_source=mail', '&from=chat', '%29', '>', '_', '。', ' and more\ntext'])(
  '[K1] reads a secret that a link has left %j behind',
  async (rest) => {
    expect(await keysOf('minutes', secret + rest)).toEqual(await keysOf('minutes', secret))
    await expect(keysOf('minutes', secret.slice(0, -1) + rest)).rejects.toMatchObject(refusal)
  },
)

it('[K2][K3] refuses each changed digit, each cut, another name and a password, and repeats none of them', async () => {
  const changed = [...secret].map(
    (digit, at) => secret.slice(0, at) + (digit === 'f' ? 'e' : 'f') + secret.slice(at + 1),
  )
  const cut = [...secret.slice(1)].map((_digit, at) => secret.slice(0, at + 1))
  const message = 'this is not a secret of this room: copy the whole link, or make one with createSecret'
  for (const wrong of [...changed, ...cut, `${secret}0`, 'correct horse battery staple', ' '])
    await expect(roomAddress('minutes', wrong)).rejects.toMatchObject({ ...refusal, message })
  await expect(roomAddress('Minutes', secret)).rejects.toMatchObject(refusal)
})

it('refuses a name that no room can have', async () => {
  await expect(createSecret('')).rejects.toThrow(RangeError)
  await expect(roomAddress(undefined as unknown as string, secret)).rejects.toThrow(TypeError)
})

it('names the cause in a page without WebCrypto', async () => {
  vi.stubGlobal('crypto', {})
  for (const call of [createSecret('minutes'), roomAddress('minutes', secret)])
    await expect(call).rejects.toMatchObject({ name: 'UnsupportedError', missing: 'secure-context' })
})

it('tells a refused token from a refused identity', () => {
  expect(errorOf({ code: 'room-auth', message: '', details: { servers: [] } })).toMatchObject({ reason: 'token' })
  expect(errorOf({ code: 'room-auth', message: '', details: { reason: 'incarnation' } })).toMatchObject({
    reason: 'identity',
  })
})
