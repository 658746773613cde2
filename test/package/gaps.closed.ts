/** Runs one story of `gaps.test.ts`. The arguments are the built app's folder, its `comity`, and the story as JSON. */
import process from 'node:process'
import { setTimeout as pass } from 'node:timers/promises'
import { stoppable } from '../browser/stoppable.js'
import { expect } from '../tools/desk.js'
import { Phone, serveAtHub } from './dropped-phone.js'
import { type App, areTogether, meet, Person, trace } from './gap-people.js'
import type { Story } from './gap-stories.js'

declare const window: App & { stopWriting(): Promise<number> }

type Of<Kind> = Extract<Story, { kind: Kind }>

const [folder = '', comity = '', json = ''] = process.argv.slice(2)
const url = await serveAtHub(folder, comity)

/** Runs in a page. Each second it makes a plain write and one under its lock, and it notes the others' writes. */
async function writeEachSecond(name: string): Promise<void> {
  const { room, note } = window
  await window.hold(name)
  const calls: Promise<unknown>[] = []
  const write = (key: string, value: number, options = {}) =>
    calls.push(room.store.set(key, value, options).catch((error) => note(`rejected: ${key}: ${error}`)))
  let last = 0
  const writeBoth = (): void => {
    last = Date.now()
    write(`plain/${name}`, last)
    write(`fenced/${name}`, last, { fence: window.held })
  }
  const timer = setInterval(writeBoth, 1_000)
  window.stopWriting = async () => {
    clearInterval(timer)
    writeBoth()
    await Promise.all(calls)
    return last
  }
}

async function holders({ count, role, gaps }: Of<'holders'>): Promise<void> {
  const people = await meet(folder, url, count, role)
  const [absent, other] = people as [Person, Person]
  const read = (reader: Person, writer: Person) =>
    reader.page.evaluate(async (key) => (await window.room.store.get<number>(key))?.value ?? 0, `plain/${writer.name}`)
  const expectNoHarm = async (): Promise<void> => {
    for (const person of people) {
      const harm = (await person.takeSeen()).filter((line) => /^(rejected|lock: (lost|released))/.test(line))
      expect(harm, `what ${person.name} has lost`).toEqual([])
    }
  }
  /** Resolves when each page has a write that each other page has made after this call. */
  const exchange = async (): Promise<void> => {
    const now = Date.now()
    for (const reader of people)
      for (const writer of people.filter((one) => one !== reader))
        await expect.poll(() => read(reader, writer), { intervals: [100] }).toBeGreaterThan(now)
  }

  await Promise.all(people.map(({ page, name }) => page.evaluate(writeEachSecond, name)))
  await other.page.evaluate((key) => {
    window.room.store.observe(key).subscribe((entry) => window.note(`arrived: ${entry?.value} at ${Date.now()}`))
  }, `plain/${absent.name}`)
  await exchange()
  for (const [gap, ms] of gaps) {
    const { from, to } = await absent.haveGap(gap, ms)
    await exchange()
    const arrivals = await other.page.evaluate(() => window.seen.filter((line) => line.startsWith('arrived')))
    const times = arrivals.map((line) => line.match(/\d+/g)?.map(Number) ?? [])
    const crossed = times.filter(([written = 0, arrived = 0]) => written > from && arrived < to)
    expect([times.length > 0, crossed], 'the writes that have crossed the gap').toEqual([true, []])
    await expectNoHarm()
  }

  const lasts = await Promise.all(people.map(({ page }) => page.evaluate(() => window.stopWriting())))
  await areTogether(people)
  await expectNoHarm()
  const all = people.flatMap(({ name }, i) => ['plain', 'fenced'].map((kind) => [`${kind}/${name}`, lasts[i]]))
  for (const { page } of people) {
    const found = await page.evaluate(async () => {
      const { room, held } = window
      const entries = (await room.store.entries('')).map(({ key, value }) => [key, value])
      return { store: Object.fromEntries(entries), lock: held.state, unmerged: room.unmerged.current }
    })
    expect(found).toEqual({ store: Object.fromEntries(all), lock: 'held', unmerged: [] })
  }
}

async function lockedPhone({ role }: Of<'lockedPhone'>): Promise<void> {
  const [sleeper, writer] = (await meet(folder, url, 2, role)) as [Person, Person]
  const { stop } = await stoppable(sleeper.page.context())
  stop()
  await sleeper.beginGap('dropped')
  const { answeredAfter, savedAfter, puts } = await writer.page.evaluate(async () => {
    const { room, saving, seen, note } = window
    const calledAt = performance.now()
    await room.store.set('title', 'Our trip')
    const answeredAt = performance.now()
    note('the write is answered')
    seen.length = 0
    await new Promise<void>((resolve) => saving.subscribe(() => saving.current.state === 'saved' && resolve()))
    const puts = seen.filter((line) => line.startsWith('request: put')).length
    return { answeredAfter: answeredAt - calledAt, savedAfter: performance.now() - answeredAt, puts }
  })
  console.log(`answered after ${answeredAfter | 0} ms, and saved ${savedAfter | 0} ms later, with ${puts} puts`)
  // The answer takes at least the 3 s of silence.
  expect(savedAfter / answeredAfter, 'the wait for `saved`, as a share of the wait for the answer').toBeLessThan(0.75)
  expect(puts).toBeLessThanOrEqual(2)
}

async function dialog(): Promise<void> {
  const [[ann], ben] = [(await meet(folder, url, 1)) as [Person], new Person(folder, 'Ben')]
  await ann.page.evaluate(() => window.room.store.set('title', 'Our trip'))
  await Promise.all([ann.saved(), ben.open(ann.page.url())])
  const shown = ann.page.waitForEvent('dialog')
  const answers = ann.page.evaluate(() => {
    const { store } = window.room
    confirm('Take the seat?')
    return Promise.all([
      store.get('seat').then((seat) => seat?.value),
      store.update<number>('guests', (count = 0) => count + 1).then(({ value }) => value),
      store.compareAndSet('seat', { revision: 0 }, 'Ann'),
    ])
  })
  const question = await shown
  ann.log('the dialog is open')
  const thought = pass(8_000)
  await ben.enter()
  expect(await ben.page.evaluate(() => window.room.store.compareAndSet('seat', { revision: 0 }, 'Ben'))).toBe(true)
  await ben.page.evaluate(() => window.room.store.set('guests', 1))
  await ben.saved()
  await thought
  ann.log('she clicks OK')
  await question.accept()
  expect(await answers, 'what Ann reads and counts, and whether she wins the seat too').toEqual(['Ben', 2, false])
  expect(await ann.page.evaluate(async () => (await window.room.store.get('seat'))?.value)).toBe('Ben')
}

/** A story fails after this long, ms, so that a call without an answer prints the trace too. */
const storyWithin = 240_000

const story: Story = JSON.parse(json)
try {
  await Promise.race([
    { holders, lockedPhone, dialog }[story.kind](story as never),
    pass(storyWithin).then(() => Promise.reject(new Error(`the story has not ended within ${storyWithin} ms`))),
  ])
  expect(Phone.errors).toEqual([])
} catch (error) {
  console.error(`${trace()}\n`, error instanceof Error ? error.stack : error)
  process.exitCode = 1
}
// Output to a pipe may still be on its way.
process.stderr.write('', () => process.exit())
