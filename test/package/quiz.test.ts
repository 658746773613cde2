/**
 * examples/quiz as its README says: copied, installed with the tarball, and served by `comity serve`. A laptop and
 * phones play it while phones are locked or killed, and through deploys. The tests print the waits.
 * test/scenario/phones.test.ts and src/reducer/page/online.test.ts bound them in virtual time.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import process from 'node:process'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, beforeEach, describe, it } from 'vitest'
import { questions } from '../../examples/quiz/src/questions.js'
import { root } from '../../scripts/tree.js'
import { copyTree } from '../../src/command/trees.js'
import { isThorough } from '../thorough.js'
import { pack } from '../tools/pack.js'
import { Project } from '../tools/project.js'
import { type Device, expect, isTracing, Party, printWaits } from './quiz-party.js'

/** Bound for what takes a minute or two on a quiet machine, ms. */
const busy = 480_000
/** How long a device is away, ms: more than two leases, and than the time for a question. */
const away = 22_000
/** A new peer gets its vote after this long at most, ms (M4). No page of the quiz shows that. */
const votesAfter = 6_000
/** How long players look at a solution, ms. Actions that have raced keep their points only once a checkpoint has them. */
const readsSolution = 3_000

const project = new Project()
let server: ChildProcess | undefined
let site = ''

type Release = 'first' | 'raised' | 'forgotten'

/** Builds a release into a folder of its name. The later ones give 1,000 points instead of 100. */
async function build(release: Release): Promise<void> {
  const rules = project.read('src/rules.ts')
  const forgotten = rules.replace('right: 100,', 'right: 1_000,')
  const raised = rules
    .replace('version = 1', 'version = 2')
    .replace('  1: {', '  2: { right: 1_000, perSecond: 5 },\n$&')
  project.write('src/rules.ts', { first: rules, forgotten, raised }[release])
  await project.run('npm', 'run', 'build', '--', '--outDir', release)
  project.write('src/rules.ts', rules)
}

function deploy(release: Release): void {
  copyTree(join(project.folder, release), join(project.folder, 'dist'))
}

beforeAll(async () => {
  copyTree(join(root, 'examples/quiz'), project.folder)
  const logging = `onWaiting: ({ reason }) => console.debug(\`waits: \${reason}\`), debug: ${isTracing && 'console.debug'},`
  project.write('src/main.tsx', project.read('src/main.tsx').replace('askName: true', `${logging} $&`))
  await project.install((await pack(project.folder)).tarball)
  await build('first')
  deploy('first')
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

beforeEach(() => deploy('first'))

afterAll(async () => {
  if (server?.kill('SIGTERM')) await once(server, 'exit')
  await project.remove()
})

it('passes its own tests', async () => {
  await project.run('npm', 'test')
})

/** These players meet, and play the first question. Each has a vote afterwards. */
async function begin<const Names extends readonly string[]>(...names: Names) {
  const party = new Party()
  const devices = await party.meet(site, ...names)
  const voting = sleep(votesAfter)
  const all = party.devices
  for (const device of all.slice(0, 2)) await device.shoot('lobby')
  await party.ask(all)
  for (const device of all.slice(0, 2)) await device.shoot('question')
  await party.answer(all)
  for (const device of all.slice(0, 2)) await device.shoot('solution')
  await voting
  return { party, devices }
}

const five = ['Ann', 'Ben', 'Cy', 'Dee', 'Eve'] as const

interface Absence {
  readonly how: 'hidden' | 'stopped' | 'killed'
  readonly absent: readonly Device[]
  /** Opens the link in the moment in which the others go. */
  readonly newcomer?: Device
}

/**
 * Some devices go during a question. The others answer it and the next one, and all play a third after the return.
 * A sleeper answers the first one in the moment in which it wakes up.
 */
async function playThrough(event: string, party: Party, { how, absent, newcomer }: Absence): Promise<void> {
  const players = party.devices.filter((device) => device !== newcomer)
  const awake = players.filter((device) => !absent.includes(device))
  await party.ask([...awake, ...absent])
  const missed = party.question
  if (how === 'hidden') {
    await Promise.all(absent.map((device) => device.setVisible(false)))
    // A phone lets a hidden page run for a moment.
    await sleep(1_000)
  }
  const goneAt = Date.now()
  const gone = Promise.all(absent.map((device) => (how === 'killed' ? device.kill() : device.stop())))
  const arrive = async (device: Device): Promise<{ newcomer: number }> => {
    await device.page.goto(party.link)
    await device.giveName()
    return { newcomer: await device.shows(party.question) }
  }
  const [answered, arrived] = await Promise.all([party.answer(awake), newcomer && arrive(newcomer), gone])
  printWaits(event, goneAt, { ...answered, ...arrived })
  if (newcomer) {
    await newcomer.enter()
    awake.push(newcomer)
  }
  await party.ask(awake)
  await party.answer(awake)
  await party.agree(awake)

  if (how === 'killed') await Promise.all(absent.map((device) => device.start()))
  await sleep(goneAt + away - Date.now())
  const backAt = Date.now()
  const comeBack = async (device: Device): Promise<void> => {
    if (how === 'killed') await device.page.goto(party.link)
    else device.wake()
    if (how === 'hidden') await device.setVisible(true)
    if (how !== 'killed') await device.answerIfShown(missed)
  }
  await Promise.all(absent.map(comeBack))
  const caughtUp = await Promise.all(absent.map((device) => party.allShow([device], 'solution', backAt)))
  printWaits(`${event}, and return`, backAt, { first: Math.min(...caughtUp), last: Math.max(...caughtUp) })
  await party.agree()
  await party.ask([...awake, ...absent])
  const askedAt = Date.now()
  printWaits(`${event}, and all play on`, askedAt, await party.answer(party.devices))
  await party.agree()
}

it(
  'three of five stop silently, and a newcomer joins meanwhile',
  async () => {
    const { party, devices } = await begin(...five)
    const newcomer = await party.add('Fay')
    await playThrough('three of five stop', party, { how: 'stopped', absent: devices.slice(2), newcomer })
  },
  busy,
)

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

describe.runIf(isThorough)('absent devices', () => {
  it.each([
    ['one phone is hidden and stops', 'hidden', [4]],
    ['one phone stops', 'stopped', [4]],
    ['the laptop and two phones stop', 'stopped', [0, 1, 2]],
    ['three of five are killed', 'killed', [2, 3, 4]],
    ['all four phones stop', 'stopped', [1, 2, 3, 4]],
    ['all four phones are killed', 'killed', [1, 2, 3, 4]],
  ] as const)(
    '%s',
    async (event, how, places) => {
      const { party, devices } = await begin(...five)
      await playThrough(event, party, { how, absent: places.map((place) => devices[place]) })
    },
    busy,
  )

  it(
    'of two players the leader dies',
    async () => {
      // The founder leads, and a laptop does not hand over to a phone (M4).
      const { party, devices } = await begin('Ann', 'Ben')
      await playThrough('of two the leader is killed', party, { how: 'killed', absent: [devices[0]] })
    },
    busy,
  )
})

describe.runIf(isThorough).each(['raised', 'forgotten'] as const)(
  'a deploy changes the points, with version %s',
  (release) => {
    beforeAll(() => build(release), busy)

    /** The points of the last answer of each device, without the bonus of at most 100 for its time. */
    const hasNewPoints = ({ devices, question }: Party): boolean[] =>
      devices.map(({ earned }) => (earned.get(question) ?? 0) >= 1_000)

    it(
      'one phone reloads',
      async () => {
        const { party, devices } = await begin(...five)
        const [ann, ben, ...others] = devices
        deploy(release)
        const reloadedAt = Date.now()
        await ben.page.reload()
        printWaits(`version ${release}, one phone reloads`, reloadedAt, {
          back: await party.allShow([ben], 'solution', reloadedAt),
        })
        if (release === 'raised') {
          for (const device of [ann, ...others]) await device.sees(({ banner }) => banner.includes('Reload to play on'))
          await others[0].shoot('outdated')
          await Promise.all([ann, ...others].map(({ page }) => page.reload()))
        }
        await party.agree()
        await party.ask(devices)
        await party.answer(devices)
        await party.agree()
        expect(hasNewPoints(party)).toEqual(devices.map((device) => device === ben || release === 'raised'))
      },
      busy,
    )

    it(
      'all close and return',
      async () => {
        const { party, devices } = await begin(...five)
        await party.ask(devices)
        await party.answer(devices)
        await sleep(readsSolution)
        await Promise.all(devices.map(({ page }) => page.goto('about:blank')))
        deploy(release)
        const backAt = Date.now()
        await Promise.all(devices.map(({ page }) => page.goto(party.link)))
        printWaits(`version ${release}, all return`, backAt, { back: await party.allShow(devices, 'solution', backAt) })
        await party.agree()
        await party.ask(devices)
        await party.answer(devices)
        await party.agree()
        expect(hasNewPoints(party)).toEqual(devices.map(() => true))
      },
      busy,
    )
  },
)
