/** Runs one story of `gaps.test.ts`. The arguments are the built app's folder, its `comity`, and the story as JSON. */
import process from 'node:process'
import { setTimeout as pass } from 'node:timers/promises'
import { stoppable } from '../browser/stoppable.js'
import { isThorough } from '../thorough.js'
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

/** She sleeps this long, ms: until her link is dead. After 8 s she still joins Ben's fork with her calls. */
const sleepsFor = 32_000

async function typedText({ role }: Of<'typedText'>): Promise<void> {
  const [ann, ben] = (await meet(folder, url, 2, role)) as [Person, Person]
  const { stop, wake } = await stoppable(ann.page.context())
  await ann.page.evaluate(() => window.room.store.set('title', 'Our'))
  await ann.saved()
  await ann.beginGap('dropped')
  await ann.page.evaluate(() => {
    const { room, note } = window
    const rejected = (error: Error): void => note(`rejected: ${error.name}`)
    for (const title of ['Our t', 'Our trip']) room.store.set('title', title).catch(rejected)
    for (const letter of 'abc') room.store.update<string>('list', (list = '') => list + letter).catch(rejected)
  })
  await pass(1_000)
  stop()
  try {
    await ben.page.evaluate(() => window.room.store.set('city', 'Rome'))
    await ben.saved()
    ann.mend()
    await pass(sleepsFor)
  } finally {
    wake()
  }
  await ann.saved()
  console.log((await ann.takeSeen()).filter((line) => /^(rejected|work)/.test(line)).join('; '))
  for (const { page } of [ann, ben]) {
    const found = await page.evaluate(async () => {
      const entries = (await window.room.store.entries('')).map(({ key, value }) => [key, value])
      return [Object.fromEntries(entries), window.room.unmerged.current]
    })
    expect(found).toEqual([{ title: 'Our trip', list: 'abc', city: 'Rome' }, []])
  }
}

async function stalls({ count }: Of<'stalls'>): Promise<void> {
  const [ann] = (await meet(folder, url, 1)) as [Person]
  await ann.page.evaluate(() => window.hold('pen'))
  await ann.saved()
  await ann.takeSeen()
  for (let stall = 0; stall < count; stall++) {
    await ann.haveGap('dropped', 1_500)
    // TCP has repeated its last segment by then, and the next stall meets another instant between two pings.
    await pass(1_900)
  }
  await ann.page.evaluate(() => window.room.store.set('title', 'Our trip', { fence: window.held }))
  await ann.saved()
  const noticed = (await ann.takeSeen()).filter((line) => /^(socket|lock|work: (local|.*,))/.test(line))
  expect(noticed, 'what Ann has noticed').toEqual([])
}

async function upload({ bytes, kbit }: Of<'upload'>): Promise<void> {
  const [ann] = (await meet(folder, url, 1)) as [Person]
  ann.limitUpload(kbit)
  const before = ann.sentBytes
  const share = (): number => (ann.sentBytes - before) / bytes
  await ann.page.evaluate(async (bytes) => {
    const photos = Array.from({ length: bytes / 50_000 }, () => crypto.getRandomValues(new Uint8Array(50_000)))
    await Promise.all(photos.map((photo, i) => window.room.store.set(`photo/${i}`, photo)))
  }, bytes)
  // The first copy may have only some of the photos.
  await ann.page.waitForFunction(
    (bytes) => window.seen.some((line) => Number(/^request: put (\d+)/.exec(line)?.[1]) > bytes / 3),
    bytes,
  )
  const begun = share()
  await expect.poll(share, { intervals: [100] }).toBeGreaterThan(begun + 0.02)
  await ann.haveGap('dropped', 6_000)

  const sent = share()
  // A lone page's lock waits for the copy that has it, and so for the photos (X13). Her writes go on beside it.
  await ann.page.evaluate(async () => {
    const { room } = window
    room.locks.request('pen', () => {}).catch(() => {})
    // The first writes can get into a draft, so she writes for some seconds.
    for (let count = 0; count < 5; count++)
      await Promise.all([room.store.set('title', count), new Promise((resolve) => setTimeout(resolve, 1_000))])
  })
  const longest = (share() - sent) / (1 - sent)
  expect(longest, 'the share of the rest of the upload for which her writes have waited').toBeLessThan(0.5)

  ann.limitUpload(1_000_000)
  await ann.saved()
  const link = ann.page.url()
  await ann.kill()
  const ben = new Person(folder, 'Ben')
  await ben.open(link)
  await ben.enter()
  const keys = await ben.page.evaluate(async () => (await window.room.store.entries('')).length)
  expect(keys).toBe(bytes / 50_000 + 1)
}

async function dialog({ benLeaves }: Of<'dialog'>): Promise<void> {
  const [[ann], ben] = [(await meet(folder, url, 1)) as [Person], new Person(folder, 'Ben')]
  await ann.page.evaluate(() => window.room.store.set('title', 'Our trip'))
  await Promise.all([ann.saved(), ben.open(ann.page.url())])
  const shown = ann.page.waitForEvent('dialog')
  const annWins = ann.page.evaluate(
    () => confirm('Take the seat?') && window.room.store.compareAndSet('seat', { revision: 0 }, 'Ann'),
  )
  const question = await shown
  ann.log('the dialog is open')
  const thought = pass(8_000)
  await ben.enter()
  expect(await ben.page.evaluate(() => window.room.store.compareAndSet('seat', { revision: 0 }, 'Ben'))).toBe(true)
  await ben.saved()
  if (benLeaves) await ben.kill()
  await thought
  ann.log('she clicks OK')
  await question.accept()
  expect(await annWins, 'whether Ann wins the seat too').toBe(false)
  expect(await ann.page.evaluate(async () => (await window.room.store.get('seat'))?.value)).toBe('Ben')
}

/** Runs in a page. Its workers start a second later, as on a slow phone. */
function slowDownWorkers(): void {
  globalThis.Worker = class extends Worker {
    readonly started = new Promise((resolve) => setTimeout(resolve, 1_000))
    override postMessage(message: unknown, transfer?: unknown): void {
      void this.started.then(() => super.postMessage(message, transfer as Transferable[]))
    }
  }
}

async function newRoom({ gap, until, isWorkerSlow }: Of<'newRoom'>): Promise<void> {
  const ann = new Person(folder, 'Ann')
  await ann.open(url)
  if (isWorkerSlow) await ann.page.evaluate(slowDownWorkers)
  await ann.beginGap(gap)
  const { waited, startup } = await ann.page.evaluate(async (until) => {
    const start = performance.now()
    await window.enter({ until })
    await window.room.store.set('title', 'Our trip')
    const waited = performance.now() - start
    return { waited, startup: await window.timeLocalRoom() }
  }, until)
  console.log(`the first write is answered after ${waited | 0} ms, and after ${startup | 0} ms in a room among tabs`)
  // The promised 4 s leave a busy machine no margin. So CI only rules out a wait for a request's time-out of 15 s.
  expect(waited - startup, 'the wait for the line, ms').toBeLessThan(isThorough ? 4_000 : 7_500)

  ann.mend()
  await ann.page.context().setOffline(false)
  await ann.saved()
  expect(await ann.page.evaluate(async () => (await window.room.store.get('title'))?.value)).toBe('Our trip')
}

/** A story fails after this long, ms, so that a call without an answer prints the trace too. The longest one takes 80 s. */
const storyWithin = 240_000

const story: Story = JSON.parse(json)
try {
  await Promise.race([
    { holders, lockedPhone, typedText, stalls, upload, dialog, newRoom }[story.kind](story as never),
    pass(storyWithin).then(() => Promise.reject(new Error(`the story has not ended within ${storyWithin} ms`))),
  ])
  expect(Phone.errors).toEqual([])
} catch (error) {
  console.error(`${trace()}\n`, error instanceof Error ? error.stack : error)
  process.exitCode = 1
}
// Output to a pipe may still be on its way.
process.stderr.write('', () => process.exit())
