import { createSignalingServer, createToken, requireToken } from '../../src/signaling/index.js'
import { Bench } from '../../src/signaling/test-kit.js'
import { previousRelease } from '../released/builds.js'
import { expect, onlyInAll, test } from './kit.js'
import { loadBuild } from './released.js'

test('a page whose origin the server does not let in is told so', async ({ page }) => {
  const server = await createSignalingServer({ port: 0, host: '127.0.0.1', origins: ['https://app.example.org'] })
  await page.goto('/test/browser/pages/room.html')
  await page.waitForFunction(() => 'kit' in window)
  const joined = await page.evaluate((signaling) => window.kit.join('foreign', { signaling }), server.url)
  expect(joined).toMatchObject({ ok: false, name: 'SignalingError', details: { reason: 'origin' } })
  expect(joined).toHaveProperty('message', expect.stringContaining(`lets in no pages of ${new URL(page.url()).origin}`))
  await server.close()
})

test('a page enters with a token for the address of its private room, and is told when its token is refused', async ({
  page,
}) => {
  const key = 'k'.repeat(32)
  const server = await createSignalingServer({ port: 0, host: '127.0.0.1', authorize: requireToken(key) })
  await page.goto('/test/browser/pages/room.html')
  await page.waitForFunction(() => 'kit' in window)
  const secret = await page.evaluate(() => window.kit.comity.createSecret('minutes'))
  const address = await page.evaluate((secret) => window.kit.comity.roomAddress('minutes', secret), secret)
  const joinWith = (token: string | null) =>
    page.evaluate(
      ({ token, ...options }) => window.kit.join('minutes', { ...options, ...(token && { token: () => token }) }),
      { token, secret, signaling: server.url },
    )
  for (const token of [null, createToken({ key, room: 'minutes', ttl: 3_600_000 })]) {
    expect(await joinWith(token)).toMatchObject({ ok: false, name: 'RoomAuthError', details: { reason: 'token' } })
  }
  expect(await joinWith(createToken({ key, room: address, ttl: 3_600_000 }))).toMatchObject({ ok: true })
  expect(server.metrics()).toMatchObject({ peers: 1, registrations: 1 })
  await server.close()
})

for (const build of [previousRelease, 'present'] as const) {
  test(
    `[F2] a page of ${build} takes its place at the server back from a socket that claims a later life`,
    onlyInAll,
    async ({ meet }) => {
      const meadow = await meet('three browsers')
      const open = () => meadow.open((tab) => loadBuild(tab, build))
      const [ann, bob] = [await open(), await open()]
      const bench = new Bench()
      const peerId = await ann.page.evaluate(() => window.kit.room.peerId)
      const other = await bench.entered(meadow.signaling?.url ?? '', meadow.room, peerId, { incarnation: 2 ** 40 })
      expect((await bob.set('text', 'meanwhile')).ok).toBe(true)
      expect(await ann.get('text')).toBe('meanwhile')
      expect((await other.closed).reason).toBe('replaced')
      expect(await (await open()).get('text')).toBe('meanwhile')
      await bench.dispose()
    },
  )
}
