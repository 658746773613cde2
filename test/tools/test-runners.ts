/** `comity/testing` in the test runners of apps, in Node and under jsdom, with real and with fake timers. */
import type { Tool } from './table.js'

/** `runner` is `jest` or `vi`. */
const tests = `
import { createSecret, join } from 'comity'
import { serveGuests } from 'comity/guests'
import { replicate } from 'comity/reducer'
import { createNetwork } from 'comity/testing'

let network
beforeEach(() => { network = createNetwork() })
afterEach(async () => { runner.useRealTimers(); await network.close() })

test('a private room survives a partition, a crash and a restart', async () => {
  const secret = await createSecret('r')
  const pages = [network.page(), network.page(), network.page()]
  pages[0].install()
  const [a, b, c] = await Promise.all([join, pages[1].join, pages[2].join].map((join) => join('r', { secret })))
  await network.settle()
  network.partition([pages[0].browser])
  await b.store.set('bytes', { name: 'Zoë', bytes: Uint8Array.of(1, 2) })
  await a.variable('title').set('offline')
  await network.settle()
  expect(a.status).toBe('no-quorum')
  network.heal()
  pages[2].crash()
  await c.leave()
  const again = await network.page(pages[2].browser).join('r', { secret })
  const title = again.variable('title')
  await network.settle()
  expect(title.current).toBe('offline')
  expect((await again.store.get('bytes')).value).toEqual({ name: 'Zoë', bytes: Uint8Array.of(1, 2) })
  await again.queue('jobs/').push('a task')
  await a.import(await b.export())
}, 120_000)

test('a guest plays', async () => {
  const room = await network.page().join('r', { secret: await createSecret('r') })
  const reduce = ({ sum }, { add }, { random }) => ({ sum: sum + add, hidden: random() })
  const game = replicate(room, 'sum', { initial: { sum: 0 }, reduce, dice: 'secret' })
  const guests = serveGuests(room)
  guests.shareGame('sum', game, { view: ({ sum }) => ({ sum }), mayAct: () => true })
  const ofGuest = (await network.page().visit(await guests.invite())).game('sum')
  await ofGuest.dispatch({ add: 2 })
  expect(ofGuest.current).toEqual({ sum: 2 })
}, 120_000)

test('fake timers do not stop a room', async () => {
  runner.useFakeTimers()
  const [a, b] = await Promise.all([network.page().join('r'), network.page().join('r')])
  const seen = new Promise((resolve) => b.variable('v').subscribe((value) => value && resolve(value)))
  await a.locks.request('x', { signal: new AbortController().signal }, () => a.variable('v').set('set'))
  expect(await seen).toBe('set')
}, 120_000)
`

export function jest(version: string): Tool {
  return {
    packages: [`jest@${version}`, `jest-environment-jsdom@${version}`],
    async check(project) {
      project.write('room.test.js', `import { jest as runner } from '@jest/globals'${tests}`)
      project.write('import.test.js', `import { join } from 'comity'\ntest('loads', () => expect(join).toBeDefined())`)
      const command = ['--experimental-vm-modules', project.own('jest'), '--runInBand']
      for (const environment of ['node', 'jsdom']) await project.run('node', ...command, '--env', environment)
    },
  }
}

export const vitest: Tool = {
  packages: ['vitest@4.1.12', 'jsdom@29.1.1'],
  async check(project) {
    project.write('room.test.js', `import { vi as runner } from 'vitest'${tests}`)
    for (const environment of ['node', 'jsdom'])
      await project.run(project.own('vitest'), 'run', '--globals', '--environment', environment)
  },
}
