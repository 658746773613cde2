/** Browsers that see each other at the signaling server and cannot connect. */
import { createSignalingServer } from '../../src/signaling/server/server.js'
import { expect, type PageJoinOptions, type Tab } from './kit.js'
import { test as base } from './profiles.js'

const test = base.extend({
  server: async ({ profile: _ }, use) => {
    const server = await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0 })
    await use(server)
    await server.close()
  },
})

/** Joins without waiting. Returns a function that gives all that the page has heard since. */
async function enter({ page }: Tab, options: PageJoinOptions): Promise<() => Promise<object[]>> {
  const heard = await page.evaluateHandle(async (options) => {
    const all: object[] = []
    await window.kit.join('apart', { ...options, until: 'local', onWaiting: (why) => all.push(why) })
    window.kit.room.addEventListener('error', ({ detail }) => all.push({ ...detail, message: detail.message }))
    return all
  }, options)
  return () => heard.jsonValue()
}

const hears = (heard: () => Promise<object[]>, what: Record<string, unknown>): Promise<void> =>
  expect.poll(heard, { timeout: 20_000, intervals: [100] }).toContainEqual(expect.objectContaining(what))

test('[N3] both pages hear why they cannot connect, neither forks, and the join completes later', async ({
  profile,
  server,
}) => {
  const options = {
    signaling: server.url,
    serverRelay: false,
    partition: 'continue',
    timing: { lease: 1_000 },
  } as const
  const [host, guest] = await Promise.all([profile().open(), profile().open()])
  const atHost = await enter(host, options)
  await host.set('title', 'of the host')
  await guest.page.evaluate(() => window.kit.wallIn(true))
  const atGuest = await enter(guest, options)
  const joined = guest.join('apart', options)
  for (const heard of [atHost, atGuest]) await hears(heard, { name: 'ConnectionError', reason: 'blocked' })
  await hears(atGuest, { reason: 'unreachable', cause: 'blocked' })
  expect(
    await guest.page.evaluate(() => window.kit.outcome(() => window.kit.room.recover({ acceptDataLoss: true }))),
  ).toMatchObject({ code: 'conflict', message: expect.stringContaining('is online') })
  expect(await guest.page.evaluate(() => window.kit.room.status)).not.toBe('ready')
  await guest.page.evaluate(() => window.kit.wallIn(false))
  // This saves the wait for the attempt's time-out. A slow reload would let the guest go on alone.
  for (const { page } of [host, guest])
    await page.evaluate(() => {
      for (const connection of window.kit.connections) connection.close()
    })
  await joined
  expect(await guest.get('title')).toBe('of the host')
})
