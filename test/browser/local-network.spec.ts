/** A public site, whose server's name leads to a private address. */
import { expect, onlyInAll } from './kit.js'
import { test } from './profiles.js'

test('the error says that Local Network Access is denied', onlyInAll, async ({ profile, server, baseURL }) => {
  const named = (url: string): string => url.replace('127.0.0.1', 'insecure.example')
  const origin = named(String(baseURL))
  const { page } = await profile(
    `--unsafely-treat-insecure-origin-as-secure=${origin},${named(new URL(server.url).origin)}`,
    `--ip-address-space-overrides=${new URL(String(baseURL)).host}=public`,
  ).open()
  await page.goto(`${origin}/test/browser/pages/room.html`)
  const join = () =>
    page.evaluate(
      (signaling) => window.kit.join('minutes', { signaling, iceServers: [], linger: 0 }),
      named(server.url),
    )

  // This denies all other permissions.
  await page.context().grantPermissions([], { origin })
  expect(await join()).toMatchObject({
    name: 'SignalingError',
    message: expect.stringMatching(/Local Network Access.*denies/),
  })

  await page.context().grantPermissions(['local-network-access'], { origin })
  expect(await join()).toMatchObject({ ok: true })
})
