/** Three Chromiums with profiles on disk keep minutes under a lock, and vote by the manual's recipe, with the installed package. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pass } from 'node:timers/promises'
import { chromium, expect as eager } from '@playwright/test'
import { it, onTestFinished } from 'vitest'
import { chromiumArgs } from '../../scripts/chromium.js'
import { freePort } from '../../scripts/port.js'
import { testChromium } from '../chromium.js'
import { blockOf } from '../recipes/blocks.js'
import { isThorough } from '../thorough.js'
import { pack } from '../tools/pack.js'
import { ours, Project } from '../tools/project.js'

const expect = eager.configure({ timeout: 90_000 })

const app = `
  import { join } from 'comity'

  const room = await join('meeting', Object.fromEntries(new URLSearchParams(location.search)))
  const text = room.store.observe('text')
  await text.loaded
  const showCards = () => {}
  const showError = (error) => error.name
  ${blockOf('docs/reference/barriers.md', "'estimate'").text.replace('parties: 2', "parties: 2, count: 'users'")}
  const append = (line, fence) => room.store.set('text', (text.current?.value ?? '') + line + '\\n', { fence })
  Object.assign(window, {
    room, text, append,
    add: (line) => room.locks.request('text', (lock) => append(line, lock)),
    cast: (value) => vote(value).then((result) => (result.values ? [...result.values.values()].sort() : result)),
    usersThat: (state) => round.observe().current.parties.filter((one) => one.state === state).map(({ user }) => user).sort(),
  })`

async function openDevice(user: string, profile: string, url: string) {
  const options = { executablePath: testChromium(), args: [...chromiumArgs] }
  const context = await chromium.launchPersistentContext(profile, options)
  const thrown: Error[] = []
  onTestFinished(async () => {
    await context.close()
    expect(thrown).toEqual([])
  })
  const page = await context.newPage()
  page.on('pageerror', (error) => thrown.push(error))
  const session = await context.newCDPSession(page)
  await session.send('Network.enable')
  // Chromium drops packets of WebRTC only on a socket that has had a latency from its start.
  const line = { latency: 1, downloadThroughput: -1, uploadThroughput: -1 }
  const setOffline = (offline: boolean) =>
    session.send('Network.emulateNetworkConditions', { ...line, offline, packetLoss: offline ? 100 : 0 })
  await setOffline(false)
  const ask = (code: string) => page.evaluate(code)
  const until = (code: string, value: unknown) => expect.poll(() => ask(code), `${user}: ${code}`).toEqual(value)
  await page.goto(`${url}&user=${user}`)
  await until('typeof cast', 'function')
  return { user, page, ask, until, setOffline }
}

/** CI runs each kind of round once, and a calm one that shows the state after the reload. */
const rounds = isThorough ? Array.from({ length: 20 }, (_, i) => i + 1) : [3, 7, 12, 13]

it('lines and rounds of votes keep their places through outages of 2 and 16 s and a reload of all', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'comity-meeting-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }))
  const project = new Project()
  onTestFinished(() => project.remove())
  await project.install((await pack(folder)).tarball)
  project.write('index.html', '<script type="module" src="./meeting.ts"></script>')
  project.write('meeting.ts', app)
  await project.run(ours('vite'), 'build')
  const port = await freePort()
  const where = ['--host', '127.0.0.1', '--port', `${port}`, '--state', 'state.json']
  await project.start(project.own('comity'), ['signal', ...where], `http://127.0.0.1:${port}/healthz`)
  const url = `${await project.serve('dist')}?signaling=ws://127.0.0.1:${port}`
  const open = (user: string) => openDevice(user, join(folder, user), url)
  const all = [await open('ann'), await open('ben'), await open('cy')] as const
  const [ann, ben, cy] = all
  /** Each confirmed line, by the revision of its write. */
  const lines = new Map<number, string>()
  const write = async (device: typeof ann, line: string, code = `add('${line}')`) =>
    lines.set((await device.ask(code)) as number, line)

  for (const round of rounds) {
    const cast = (device: typeof ann) => device.ask(`cast('${device.user} ${round}')`)
    const votesOf = (...devices: (typeof ann)[]) => devices.map(({ user }) => `${user} ${round}`)
    for (const device of all) await device.until("usersThat('due')", ['ann', 'ben', 'cy'])
    await Promise.all(all.map((device) => write(device, `${device.user} ${round}`)))
    const outage = round === 7 ? 16_000 : round % 6 === 3 ? 2_000 : 0
    if (outage) await ann.until("room.members.current.filter(({ role }) => role === 'voter').length", 3)

    // Cy has voted and waits for the lock, while Ben saves and releases it.
    await ben.ask("room.locks.acquire('text').then((lock) => { window.lock = lock })")
    const [cysLine, cysVote] = [write(cy, `cy waited ${round}`), cast(cy)]
    await ben.until("usersThat('arrived')", ['cy'])
    if (outage) await cy.setOffline(true)
    const back = pass(outage)
    await write(ben, `ben saved ${round}`, `append('ben saved ${round}', lock).finally(() => lock.release())`)

    if (round === 7) {
      await ann.until("usersThat('arrived')", [])
      for (const votes of await Promise.all([cast(ann), cast(ben)])) expect(votes).toEqual(votesOf(ann, ben))
    }
    await back
    await cy.setOffline(false)
    await cysLine
    if (round === 7) expect(await cysVote).toBe('OutcomeUnknownError')
    else if (round === 12) {
      cysVote.catch(() => {})
      await Promise.all(all.map(({ page }) => page.reload()))
      for (const device of all) await device.until('typeof cast', 'function')
      for (const votes of await Promise.all([cast(ann), cast(ben)])) expect(votes).toEqual(votesOf(...all))
    } else
      for (const votes of await Promise.all([cast(ann), cast(ben), cysVote])) expect(votes).toEqual(votesOf(...all))
  }

  expect(lines.size).toBe(5 * rounds.length)
  const inOrder = [...lines].sort(([a], [b]) => a - b).map(([, line]) => `${line}\n`)
  for (const device of all) await device.until('text.current.value', inOrder.join(''))
}, 600_000)
