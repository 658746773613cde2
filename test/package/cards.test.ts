/**
 * examples/cards as its README says: copied, installed with the tarball, and served by `comity serve`. A laptop and four
 * phones play it while devices sleep, close and scan again. The tests print the waits.
 */

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { createInterface } from 'node:readline'
import { afterAll, beforeAll, it } from 'vitest'
import { root } from '../../scripts/tree.js'
import { pack } from '../tools/pack.js'
import { Project } from '../tools/project.js'
import { Device, expect, inTurn, playToEnd, printWait, timed } from './cards-party.js'

/** Bound for what takes a minute on a quiet machine, ms. */
const busy = 480_000
/** How long the laptop's page stalls in mid-move, ms: enough for Playwright to ask for the close. */
const stall = 200

const project = new Project()
let server: ChildProcess | undefined
let site = ''

beforeAll(async () => {
  cpSync(join(root, 'examples/cards'), project.folder, { recursive: true })
  // No page shows the voters or a reset.
  const probe = `Object.assign(globalThis, { room, game }); room.addEventListener('reset', () => console.debug('room: reset'))`
  project.write('src/dealer.ts', project.read('src/dealer.ts').replace(/= replicate\(.*/, `$&; ${probe}`))
  const guestPage = project.read('src/guest-page.tsx')
  project.write('src/guest-page.tsx', guestPage.replace('if (error)', 'Object.assign(globalThis, { table }); $&'))
  const version = `const version: number = Reflect.get(globalThis, 'deployed') ?? 3`
  project.write('src/rules.ts', project.read('src/rules.ts').replace('const version = 3', version))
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

const startPhone = (name: string): Promise<Device> => new Device(name, 'phone').start()

interface Party {
  readonly laptop: Device
  readonly phones: readonly [Device, Device, Device, Device]
  /** The link that the lobby has shown. */
  readonly link: string
}

/** A laptop deals to four phones. The first phone has the turn. */
async function begin(deal = ({ laptop }: Party) => laptop.press('Deal')): Promise<Party> {
  const laptop = await new Device('laptop', 'laptop').start()
  await laptop.open(site)
  const phones = await Promise.all([startPhone('Ann'), startPhone('Ben'), startPhone('Cy'), startPhone('Dee')])
  const link = await laptop.link('Scan to play')
  await Promise.all(phones.map((phone) => phone.open(link)))
  for (const phone of phones) {
    await phone.sit()
    await expect(laptop.page.locator('.seats')).toContainText(phone.name)
  }
  await laptop.shoot('lobby')
  await deal({ laptop, phones, link })
  const hands = await Promise.all(phones.map((phone) => phone.hand()))
  expect(new Set(hands.flat()).size).toBe(20)
  for (const device of [laptop, phones[0]]) await device.shoot('dealt')
  return { laptop, phones, link }
}

/** The last phone sleeps until the table has lost it, has dealt and has closed the lobby. */
async function dealToSleeper({ laptop, phones: [, , , sleeper] }: Party): Promise<void> {
  const away = laptop.page.locator('[data-away=true]')
  sleeper.processes.stop()
  await expect(away).toContainText(sleeper.name)
  await laptop.press('Deal')
  await expect(laptop.page.getByLabel('Skip Ann')).toBeEnabled()
  await laptop.shoot('dealt-to-sleeper')
  sleeper.processes.wake()
  await timed('a phone has slept through the deal, until it has its hand', () => sleeper.hand())
  await expect(away).toHaveCount(0)
  await sleeper.shoot('woken')
}

async function passTurnTo(player: Device, phones: readonly Device[]): Promise<void> {
  for (let next = await inTurn(phones); next !== player; next = await inTurn(phones)) await next.move()
}

/** The player closes the tab and scans the code that the table shows now, which is that for spectators. */
async function scanAgain({ laptop, phones }: Party, player: Device): Promise<void> {
  const hand = await player.hand()
  await player.open(await laptop.link('Scan to watch'))
  expect(await player.hand()).toEqual(hand)
  await passTurnTo(player, phones)
  await player.shoot('scanned-again')
  await player.move()
  await player.move()
  expect(await player.hand()).toHaveLength(hand.length + 1)
}

/** The phone loads the app with a higher `version`, as after a deploy. */
async function loadNewerRules(laptop: Device, phone: Device): Promise<void> {
  await phone.page.addInitScript('globalThis.deployed = 4')
  await phone.page.reload()
  await expect(phone.banner).toHaveText('The game was updated. Reload the page on the table.')
  await expect(laptop.banner).toHaveText('The game was updated. Reload to play on.')
  for (const device of [laptop, phone]) await device.shoot('newer-rules')
  await laptop.page.addInitScript('globalThis.deployed = 4')
  await laptop.page.reload()
  expect(await phone.hand()).not.toEqual([])
  await allSay([laptop, phone], '')
}

/** Opens the table on a second device. Resolves when both have a vote. */
async function addMember(first: Device, second: Device): Promise<void> {
  await second.open(await first.tableLink())
  await second.link('Scan to watch')
  expect(second.page.url()).not.toContain('#')
  const voters = 'room.members.current.filter(({ role }) => role !== "learner").length'
  for (const { page } of [first, second]) await expect.poll(() => page.evaluate(voters)).toBe(2)
}

/** The player in turn draws as `steps` say, gets exactly one card, and passes. */
async function drawsOnce({ phones }: Party, steps: (player: Device) => Promise<unknown>): Promise<void> {
  const player = await inTurn(phones)
  const before = await player.hand()
  await steps(player)
  await player.move()
  const after = await player.hand()
  expect(after).toEqual(expect.arrayContaining(before))
  expect(after).toHaveLength(before.length + 1)
}

async function allSay(phones: readonly Device[], banner: string | RegExp): Promise<void> {
  const banners = () => Promise.all(phones.map((phone) => phone.banner.textContent()))
  const each = typeof banner === 'string' ? banner : expect.stringMatching(banner)
  await expect.poll(banners, { intervals: [100] }).toEqual(phones.map(() => each))
}

/** The first phone has the turn, and moves while the others are frozen. The table skips them. */
async function freezeThree({ laptop, phones: [awake, ...frozen] }: Party): Promise<void> {
  for (const { processes } of frozen) processes.stop()
  const waits = [await awake.move(), await awake.move()]
  for (const { name } of frozen) await laptop.press(`Skip ${name}`)
  waits.push(await awake.move(), await awake.move())
  printWait('three phones are frozen, the slowest of 4 moves', Math.max(...waits))
  expect(awake.logged.filter((line) => /shows: \w/.test(line))).toEqual([])
  for (const { processes } of frozen) processes.wake()
}

/** All phones are guests of the laptop, since the second member comes later. */
async function closeInMidMove(party: Party, second: Device): Promise<void> {
  const { laptop, phones } = party
  await addMember(laptop, second)
  const { name } = await inTurn(phones)
  // The page stalls when it has got the move, so that the close comes before the answer. The wait includes the stall.
  await laptop.page.evaluate(`{
    const { current } = game
    const stop = game.subscribe(() => {
      if (game.current === current) return
      stop()
      console.debug('has the move')
      for (const end = Date.now() + ${stall}; Date.now() < end; );
    })
  }`)
  const hasMove = laptop.page.waitForEvent('console', (line) => line.text() === 'has the move')
  await timed('the laptop closes in mid-move, until each phone shows the next move', async () => {
    await drawsOnce(party, (player) => Promise.all([hasMove.then(() => laptop.closeTab()), player.move()]))
    const hasPassed = `document.querySelector('.felt p').textContent.startsWith('${name} passed.')`
    await Promise.all(phones.map(({ page }) => page.waitForFunction(hasPassed)))
  })
}

/** The second device leads and has all guests. So the laptop has no majority while that device sleeps (M2). */
async function sleepSecond(party: Party, second: Device): Promise<void> {
  const { laptop, phones } = party
  await addMember(second, laptop)
  await drawsOnce(party, (player) => player.move())
  for (const member of [laptop, second]) member.mayReset = true
  second.processes.stop()
  await drawsOnce(party, (player) =>
    timed('the second device sleeps, until the next move is shown', () => player.move()),
  )
  await allSay(phones, '')
  await expect(laptop.page.locator('[data-away=true]')).toHaveCount(0)
  second.processes.wake()
}

it(
  'a laptop and four phones play to the end, while phones sleep, reload and scan again, and each table goes',
  async () => {
    const party = await begin(dealToSleeper)
    const { laptop, phones, link } = party
    const [ann, ben, cy, dee] = phones
    expect(laptop.logged).toContainEqual(expect.stringContaining('wake lock:'))
    await freezeThree(party)
    await scanAgain(party, ben)

    const hand = await ann.hand()
    // The page ends before the refusal of this move arrives.
    await ann.page.evaluate(`table.game('cards').dispatch({ type: 'sit' }).catch(() => {}); table.leave()`)
    await timed('a phone reloads, until it has its hand', async () => {
      await ann.page.reload()
      expect(await ann.hand()).toEqual(hand)
    })
    await expect(ann.banner).toContainText('may not have counted')
    await passTurnTo(ann, phones)
    await ann.shoot('dropped')
    await drawsOnce(party, (player) => player.move())
    await allSay(phones, '')

    const spare = await startPhone('spare')
    await closeInMidMove(party, spare)
    await sleepSecond(party, spare)

    const winner = await playToEnd(phones)
    for (const device of [laptop, spare, ...phones])
      await expect(device.headline).toHaveText(device === winner ? 'You win!' : `${winner.name} wins!`)
    for (const device of [laptop, winner]) await device.shoot('won')
    await laptop.press('Rematch')
    for (const phone of phones) expect(await phone.hand()).toHaveLength(5)

    await laptop.press('Remove Dee')
    await expect(dee.headline).toHaveText('You were removed')
    await dee.open(link)
    await expect(dee.headline).toHaveText('You were removed')
    // Without its stored secret, the phone is a new user.
    await dee.page.evaluate('localStorage.clear()')
    await dee.open(link)
    await expect(dee.headline).toHaveText('The lobby has closed')
    await dee.shoot('closed')
    await (await inTurn([ann, ben, cy])).move('play')
    await expect(ann.page.locator('.seats bdi')).toHaveText(['Ann', 'Ben', 'Cy'])

    await spare.closeTab()
    await loadNewerRules(laptop, ann)
  },
  busy,
)

it(
  'a player has the table on a phone, and a spectator joins the next game',
  async () => {
    const [ann, ben, cy] = await Promise.all([startPhone('Ann'), startPhone('<b>Ben</b>'), startPhone('Cy')])
    await ann.open(site)
    await ann.press('Play on this device')
    await ann.sit()
    const link = await ann.link('Scan to play')
    await ben.open(link.slice(0, -5))
    await expect(ben.headline).toHaveText('This link is incomplete')
    await ben.open(link)
    await ben.sit('ANN')
    await expect(ben.page.locator('output')).toHaveText('“ANN” is taken. Choose another name.')
    await ben.shoot('name-taken')
    await ben.sit()
    await ann.shoot('table-lobby')
    await ann.press('Deal')

    await cy.open(await ann.link('Scan to watch'))
    await expect(cy.page.locator('.place')).toHaveText('You are watching.')
    await expect(cy.page.locator('.seats bdi')).toHaveText([ann.name, ben.name])
    await expect(cy.page.getByRole('img')).toHaveCount(1)
    await ann.shoot('table')
    await expect(cy.headline).toHaveText(`${(await playToEnd([ann, ben])).name} wins!`)

    await ann.press('Let more players in')
    await cy.open(await ann.link('Scan to play'))
    await cy.sit()
    await expect(ann.page.locator('.seats bdi')).toHaveCount(3)
    await ann.press('Deal')
    for (const phone of [ann, ben, cy]) expect(await phone.hand()).toHaveLength(5)
  },
  busy,
)
