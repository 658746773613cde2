/** Browsers at two processes of `comity signal --redis`, which are killed and come back. */
import { freePort } from '../../scripts/port.js'
import { findRedis, LocalRedis, noRedis } from '../../scripts/redis.js'
import { buildProgram, type Program } from '../../src/command/test-program.js'
import { test as base, expect, onlyInAll, openTab, type Tab, until } from './kit.js'

const patience = { timeout: 45_000 }

/** One process of the server. It keeps its port over a restart. */
class ServerProcess {
  url = ''
  readonly #launch: (port: string) => ReturnType<Program['run']>
  #running: ReturnType<Program['run']> | undefined

  constructor(program: Program, redis: LocalRedis) {
    this.#launch = (port) => program.run(['signal', '--host', '127.0.0.1', '--port', port, '--redis', redis.url])
  }

  async start(): Promise<void> {
    this.#running = this.#launch(this.url ? new URL(this.url).port : String(await freePort()))
    const { output } = this.#running
    await expect.poll(() => output.stdout + output.stderr, patience).toMatch(/^ws:.*\n/)
    this.url = output.stdout.trim()
  }

  async kill(): Promise<void> {
    this.#running?.child.kill('SIGKILL')
    await this.#running?.exited()
  }

  async metric(name: string): Promise<number> {
    const text = await (await fetch(`${this.url.replace('ws', 'http')}/metrics`)).text()
    return Number(new RegExp(`^comity_signaling_${name} (\\d+)`, 'm').exec(text)?.[1])
  }
}

interface Servers {
  readonly redis: LocalRedis
  readonly one: ServerProcess
  readonly two: ServerProcess
  /** A new browser that joins at that process. `isWalled`: it gets no WebRTC link. */
  join(at: ServerProcess, isWalled?: boolean): Promise<Tab>
}

const test = base.extend<{ servers: Servers }>({
  servers: async ({ browser, baseURL }, use) => {
    const [program, redis] = await Promise.all([buildProgram(), LocalRedis.start()])
    const [one, two] = [new ServerProcess(program, redis), new ServerProcess(program, redis)]
    const tabs: Tab[] = []
    const join: Servers['join'] = async ({ url }, isWalled = false) => {
      const tab = await openTab(await browser.newContext(baseURL === undefined ? {} : { baseURL }))
      tabs.push(tab)
      if (isWalled) await tab.page.evaluate(() => window.kit.wallIn(true))
      await tab.join('room', { signaling: url })
      return tab
    }
    try {
      await Promise.all([one.start(), two.start()])
      await use({ redis, one, two, join })
    } finally {
      for (const { page } of tabs) await page.context().close()
      program.killAll()
      await Promise.all([program.remove(), redis.remove()])
    }
  },
})

test.skip(findRedis() === null, noRedis)
test.slow()

async function expectLink(tab: Tab, other: Tab, kind: string): Promise<void> {
  const link = (): Promise<unknown> =>
    tab.page.evaluate((id) => window.kit.room.members.current.find(({ peerId }) => peerId === id)?.link, other.peerId)
  await expect.poll(link, patience).toBe(kind)
}

async function expectWrite(writer: Tab, reader: Tab, text: string): Promise<void> {
  expect(await writer.set('text', text)).toMatchObject({ ok: true })
  expect(await reader.get('text')).toBe(text)
}

test('[N1] browsers at two processes share a room, go on without a process and Redis, and take in a relayed newcomer', async ({
  servers: { redis, one, two, join },
}) => {
  const [a, b] = await Promise.all([join(one), join(two)])
  await expectLink(a, b, 'webrtc')
  expect((await one.metric('registrations')) + (await two.metric('registrations'))).toBe(1)
  await b.acquire('paragraph')
  await Promise.all([one.kill(), redis.kill()])
  await expectWrite(a, b, 'without a server')

  await redis.run()
  await one.start()
  for (const at of [one, two]) await until('its browser is back', async () => (await at.metric('peers')) === 1, 45_000)
  const c = await join(two, true)
  expect(await c.get('text')).toBe('without a server')
  await expectLink(c, a, 'server-relay')
  await expectWrite(c, a, 'x'.repeat(60_000))
  expect(await one.metric('relay_packets')).toBeGreaterThan(0)
  expect(await b.lockState('paragraph')).toBe('held')
})

test(
  '[F4] a room that is relayed between two processes outlives the death of each and of Redis',
  onlyInAll,
  async ({ servers: { redis, one, two, join } }) => {
    const [a, b] = [await join(one, true), await join(two)]
    await expectLink(a, b, 'server-relay')
    await expectWrite(a, b, 'x'.repeat(60_000))
    for (const [index, at] of [one, two].entries()) {
      await at.kill()
      await at.start()
      await expectWrite(b, a, `after process ${index}`)
    }
    await redis.kill()
    await redis.run()
    await expectWrite(a, b, 'after Redis')
  },
)
