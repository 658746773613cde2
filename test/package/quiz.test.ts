/** examples/quiz as its README says: copied, installed with the tarball, served by `comity serve`, and played. */

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { createInterface } from 'node:readline'
import { afterAll, beforeAll, it } from 'vitest'
import { questions } from '../../examples/quiz/src/questions.js'
import { root } from '../../scripts/tree.js'
import { pack } from '../tools/pack.js'
import { Project } from '../tools/project.js'
import { expect, isTracing, Party } from './quiz-party.js'

/** Bound for what takes a minute or two on a quiet machine, ms. */
const busy = 480_000

const project = new Project()
let server: ChildProcess | undefined
let site = ''

beforeAll(async () => {
  cpSync(join(root, 'examples/quiz'), project.folder, { recursive: true })
  const logging = `onWaiting: ({ reason }) => console.debug(\`waits: \${reason}\`), debug: ${isTracing && 'console.debug'},`
  project.write('src/main.tsx', project.read('src/main.tsx').replace('askName: true', `${logging} $&`))
  await project.install((await pack(project.folder)).tarball)
  await project.run('npm', 'run', 'build')
  const args = [project.own('comity'), 'serve', 'dist', '--host', '127.0.0.1', '--port', '0', '--state', '']
  const env = { XDG_STATE_HOME: join(project.folder, 'state') }
  const child = spawn(process.execPath, args, { cwd: project.folder, env, stdio: ['ignore', 'pipe', 'inherit'] })
  server = child
  for await (const line of createInterface(child.stdout)) {
    site = /https:\S+/.exec(line)?.[0] ?? ''
    if (site) break
  }
  if (!site) throw new Error('the server has printed no address')
}, busy)

afterAll(async () => {
  if (server?.kill('SIGTERM')) await once(server, 'exit')
  await project.remove()
})

it('passes its own tests', async () => {
  await project.run('npm', 'test')
})

it(
  'a cut link is explained, two players have two names, and a second round needs no new link',
  async () => {
    const party = new Party()
    const devices = await Promise.all([party.add('Ann'), party.add('Ben')])
    const [ann, ben] = devices
    await ann.page.goto(site)
    await ann.giveName()
    await ann.enter()
    const link = ann.page.url()
    await ben.page.goto(link.slice(0, -5))
    await expect(ben.page.getByText('This invite link is incomplete')).toBeInViewport()
    await ben.shoot('cut-link')
    // The page reports the rejection of `openRoom`.
    await expect.poll(() => ben.errors).toHaveLength(1)
    expect(ben.errors.pop()?.message).toContain('incomplete')
    await ben.page.goto(link)

    await ben.giveName(' aNN')
    await expect(ben.page.getByText('is in this room already')).toBeVisible()
    await ben.shoot('name-taken')
    await ben.giveName()
    await ben.enter()
    for (const { page } of devices) await expect(page.locator('.scores span')).toHaveText(['Ann', 'Ben'])

    await party.ask(devices)
    await party.answer(devices)
    for (let question = 1; question < questions.length; question++) {
      await party.ask([ann])
      await ann.press('Stop waiting')
    }
    await ann.press('Show the result')
    await expect(ben.button('Play again')).toBeVisible()
    for (const device of devices) await device.shoot('result')
    await ben.button('Play again').click()
    // The second half of this double tap would be an answer.
    await ann.button('Start the quiz').dblclick({ delay: 100 })
    for (const { page } of devices) {
      await expect(page.locator('.step span').first()).toHaveText(`Question 1 of ${questions.length}`)
      await expect(page.locator('.choices button').first()).toBeEnabled()
      await expect(page.locator('.scores b')).toHaveText(['0', '0'])
      expect(page.url()).toBe(link)
    }
  },
  busy,
)
