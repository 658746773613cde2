/** Five Chromiums with the installed package edit a list offline. One of them runs on yesterday's copy of its profile. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { chromium } from '@playwright/test'
import { build } from 'esbuild'
import { expect, it, onTestFinished } from 'vitest'
import { chromiumArgs, ensureChromium } from '../../scripts/chromium.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { pack } from '../tools/pack.js'
import { Project } from '../tools/project.js'

/** Bound for a step that takes a second or two on a quiet machine, ms. */
const step = { timeout: 60_000 }

const app = `
  import { join } from 'comity'

  const resolve = ({ versions }) => [...new Set(versions.flatMap(({ value }) => value))].sort()
  window.errors = []
  window.enter = async (options) => {
    window.room = await join('shopping', { iceServers: [], linger: 0, until: 'local', ...options })
    room.addEventListener('error', ({ detail }) => errors.push(String(detail)))
    window.list = room.variable('list', { initial: [], conflict: { resolve } })
    await list.loaded
  }`

it('five browsers add items offline and meet in pairs, and each ends with all items and can take the lock', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'comity-pairs-'))
  const project = new Project()
  const server = await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0 })
  onTestFinished(async () => {
    await Promise.all([server.close(), project.remove()])
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 })
  }, step.timeout)
  await project.install((await pack(folder)).tarball)
  const stdin = { contents: app, resolveDir: project.folder }
  await build({ stdin, bundle: true, splitting: true, format: 'esm', outdir: join(project.folder, 'site') })
  project.write('site/index.html', '<script type="module" src="stdin.js"></script>')
  const site = await project.serve('site')
  const launch = { executablePath: ensureChromium().path, args: [...chromiumArgs] }

  async function start(name: string) {
    const context = await chromium.launchPersistentContext(join(folder, name), launch)
    onTestFinished(() => context.close(), step.timeout)
    const page = context.pages()[0] ?? (await context.newPage())
    await page.goto(site)
    return {
      name,
      run: (code: string) => page.evaluate(code),
      items: () => page.evaluate<string[]>('list.current'),
      enter: (until = 'local') => page.evaluate(`enter(${JSON.stringify({ signaling: server.url, until })})`),
      leave: () => page.evaluate('room.leave()'),
      quit: () => context.close(),
    }
  }

  const [bob, cy, dan, eve] = [await start('bob'), await start('cy'), await start('dan'), await start('eve')]
  const yesterday = await start('laptop')
  for (const person of [bob, cy, dan, eve, yesterday]) await person.enter('ready')
  const oldIds = await yesterday.run('[room.peerId, room.user]')
  await yesterday.leave()
  await yesterday.quit()
  cpSync(join(folder, 'laptop'), join(folder, 'ann'), { recursive: true })
  const today = await start('laptop')
  for (let visit = 0; visit < 4; visit++) {
    await today.enter('ready')
    await today.run(`room.store.set('visit', ${visit})`)
    await today.leave()
  }
  await today.quit()
  for (const person of [bob, cy, dan, eve]) await person.leave()

  const ann = await start('ann')
  const people = [ann, bob, cy, dan, eve]
  for (const person of people) {
    await person.run(`enter().then(() => list.set([...list.current, '${person.name}']))`)
    expect(await person.items()).toEqual([person.name])
    await person.leave()
  }
  const known = new Map(people.map(({ name }) => [name, [name]]))
  for (const pair of [
    [ann, bob],
    [cy, dan],
    [dan, eve],
    [bob, eve],
    [ann, dan],
    [cy, ann],
  ]) {
    const union = [...new Set(pair.flatMap(({ name }) => known.get(name) ?? []))].sort()
    for (const person of pair) await person.enter()
    for (const { name, items } of pair) {
      await expect.poll(items, { ...step, message: `the list of ${name}` }).toEqual(union)
      known.set(name, union)
    }
    for (const person of pair) await person.leave()
  }

  for (const person of people) await person.enter()
  for (const { run, items } of people) {
    const underLock = `room.locks.request('list', ${JSON.stringify(step)}, () => room.store.get('visit'))`
    expect(await run(underLock)).toMatchObject({ value: 3 })
    await expect.poll(items, step).toEqual(people.map(({ name }) => name))
    expect(await run('errors')).toEqual([])
  }
  for (const id of ['room.peerId', 'room.user']) expect(oldIds).not.toContain(await ann.run(id))
}, 600_000)
