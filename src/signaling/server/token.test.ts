import { createHmac } from 'node:crypto'
import { type JWTPayload, jwtVerify, SignJWT, UnsecuredJWT } from 'jose'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createToken, requireToken } from '../index.js'
import { Bench, enterMessage } from '../test-kit.js'

const bench = new Bench()
afterEach(() => {
  vi.useRealTimers()
  return bench.dispose()
})

const key = 'ü'.repeat(16)
const room = 'Protokoll 📝'
const inSeconds = (seconds: number): number => Math.floor(Date.now() / 1_000) + seconds
const good = (): JWTPayload => ({ aud: 'comity-signal', exp: inSeconds(3_600), room })

/** A token of another backend: the good claims with changes. */
function byJose(changes: Record<string, unknown> = {}, alg = 'HS256', secret = key): Promise<string> {
  return new SignJWT({ ...good(), ...changes }).setProtectedHeader({ alg }).sign(Buffer.from(secret))
}

/** With a right signature over what no library would write. */
function signedText(header: string, claims = JSON.stringify(good())): string {
  const signed = [header, claims].map((part) => Buffer.from(part).toString('base64url')).join('.')
  return `${signed}.${createHmac('sha256', key).update(signed).digest('base64url')}`
}

async function answerTo(url: string, token: string | undefined): Promise<unknown> {
  const client = await bench.raw(url)
  client.send(enterMessage(room, 'ann', token === undefined ? {} : { token }))
  return client.inbox.take((_first): _first is typeof _first => true, 'an answer')
}

type Case = [name: string, make: () => string | undefined | Promise<string>]

describe('[K15] a server that requires tokens', () => {
  it.each<Case>([
    ['of createToken', () => createToken({ key, room, ttl: 3_600_000 })],
    ['of createToken for every room', () => createToken({ key, room: null, ttl: 3_600_000 })],
    ['of jose', () => byJose()],
    ['for every room', () => byJose({ room: undefined, anyRoom: true })],
    ['with more claims', () => byJose({ sub: 'ann', iat: inSeconds(0), nbf: inSeconds(0), anyRoom: false })],
    ['with a list as aud', () => byJose({ aud: ['app', 'comity-signal'] })],
    ['that this test signs', () => signedText('{"alg":"HS256"}')],
  ])('lets in a token %s', async (_name, make) => {
    const { url } = await bench.server({ authorize: requireToken(key) })
    expect(await answerTo(url, await make())).toMatchObject({ type: 'entered' })
  })

  it.each<Case>([
    ['none', () => undefined],
    ['empty', () => ''],
    ['expired', () => byJose({ exp: inSeconds(-1) })],
    ['no exp', () => byJose({ exp: undefined })],
    ['exp as text', () => signedText('{"alg":"HS256"}', JSON.stringify({ ...good(), exp: `${inSeconds(3_600)}` }))],
    ['endless exp', () => signedText('{"alg":"HS256"}', JSON.stringify(good()).replace(/"exp":\d+/, '"exp":1e999'))],
    ['not valid yet', () => byJose({ nbf: inSeconds(600) })],
    ['alg none', () => new UnsecuredJWT(good()).encode()],
    ['alg none, signed', () => signedText('{"alg":"none"}')],
    ['alg HS512', () => byJose({}, 'HS512')],
    ['an unknown extension', () => signedText('{"alg":"HS256","crit":["x"],"x":1}')],
    ['other key', () => byJose({}, 'HS256', 'k'.repeat(32))],
    ['other room', () => byJose({ room: 'other' })],
    ['other room, and anyRoom', () => byJose({ room: 'other', anyRoom: true })],
    ['no room', () => byJose({ room: undefined })],
    ['anyRoom as text', () => byJose({ room: undefined, anyRoom: 'true' })],
    ['other aud', () => byJose({ aud: 'not-comity-signal' })],
    ['no aud', () => byJose({ aud: undefined })],
    ['claims that are no JSON', () => signedText('{"alg":"HS256"}', '{')],
  ])('refuses a bad token: %s', async (_name, make) => {
    const server = await bench.server({ authorize: requireToken(key) })
    expect(await answerTo(server.url, await make())).toMatchObject({ type: 'error', code: 'unauthorized' })
    expect(server.metrics()).toMatchObject({ rooms: 0, peers: 0 })
    expect(await answerTo(server.url, await byJose())).toMatchObject({ type: 'entered' })
  })

  it('counts a token at entry only', async () => {
    vi.useFakeTimers({ toFake: ['Date'], now: 1_000_000 })
    const { url } = await bench.server({ authorize: requireToken(key) })
    const token = createToken({ key, room, ttl: 5_000 })
    vi.setSystemTime(1_004_999)
    const bob = await bench.entered(url, room, 'bob', { token })
    vi.setSystemTime(1_005_000)
    expect(await answerTo(url, token)).toMatchObject({ code: 'unauthorized' })
    await bob.settle()
  })
})

it.each([
  [room, { room }],
  [null, { anyRoom: true }],
])('jose verifies the token for %s', async (name, claims) => {
  vi.useFakeTimers({ toFake: ['Date'], now: 1_000_001 })
  const token = createToken({ key: ` ${key}\r\n`, room: name, ttl: 60_000 })
  const { payload } = await jwtVerify(token, Buffer.from(key), {
    algorithms: ['HS256'],
    audience: 'comity-signal',
    typ: 'JWT',
  })
  expect(payload).toEqual({ aud: 'comity-signal', exp: 1_061, ...claims })
})

it.each<[Record<string, unknown>, ErrorConstructor]>([
  [{ key: undefined }, TypeError],
  [{ key: '' }, RangeError],
  [{ key: ` ${'k'.repeat(31)} ` }, RangeError],
  [{ room: undefined }, TypeError],
  [{ room: '' }, RangeError],
  [{ room: 'r'.repeat(257) }, RangeError],
  [{ ttl: 0 }, RangeError],
  [{ ttl: '60' }, RangeError],
  [{ ttl: Number.POSITIVE_INFINITY }, RangeError],
])('refuses the option %o by its name', (change, type) => {
  const options = { key, room, ttl: 1, ...change }
  expect(() => createToken(options)).toThrow(type)
  expect(() => createToken(options)).toThrow(`${Object.keys(change)}: expected`)
  if ('key' in change) expect(() => requireToken(options.key)).toThrow(type)
})
