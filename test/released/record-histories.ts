/**
 * Records whole browsers of 0.15.0, with their box, in the modes that later releases lack: for
 * `stored-histories.test.ts` and `src/mailbox/reading/saved.test.ts`.
 * `node scripts/run.mjs test/released/record-histories.ts`. It never overwrites a recording.
 */
import { writeFileSync } from 'node:fs'
import { serialize } from 'node:v8'
import { gzipSync } from 'node:zlib'
import type { JoinOptions } from '../../src/client/options.js'
import type { Room } from '../../src/client/room.js'
import type { SimBrowser } from '../../src/simulation/doubles/browser.js'
import type { doublesOf } from '../../src/testing/doubles.js'
import type { TestPage } from '../../src/testing/index.js'
import { loadPageCode } from './mailbox-code.js'
import { type Device, readDevice } from './stored-devices.js'
import { rules, Trip } from './stored-mailbox.js'

/** A private room `trip`, after all its pages have ended. */
export interface History {
  readonly secret: string
  /** The virtual time of the recording, ms. */
  readonly now: number
  /** By the name of a box, its copies by their ids. */
  readonly boxes: Map<string, Map<string, Uint8Array>>
  /** By the names of their people. */
  readonly devices: Readonly<Record<string, Device>>
  /** The highest token that a lock has had. */
  readonly token: number
}

export type HistoryName = keyof typeof recorded

const code = await loadPageCode<{ doublesOf: typeof doublesOf }>('0.15.0', 'src/testing/doubles.ts')
const secret = await code.createSecret('trip')
/** With this date a page has no witness, so it decides offline. */
const ofJanuary = { defaults: '2027-01', mailbox: code.mailbox('/signal') }

class Recorder {
  readonly trip = new Trip(code, {}, { seed: 'recorded' })
  readonly network = this.trip.network
  token = 0
  readonly #doubles = code.doublesOf(this.network)
  readonly #browsers = new Map<string, SimBrowser>()
  readonly #pages: TestPage[] = []
  readonly #options: object

  constructor(options: object) {
    this.#options = options
    Object.assign(this.#doubles.clock, { wallOffset: 0 })
  }

  async enter(user: string, more: JoinOptions = {}): Promise<Room> {
    const page = this.network.page(user)
    const room = await this.trip.done(
      page.join('trip', { secret, signaling: '/signal', user, ...this.#options, ...more }),
    )
    this.#pages.push(page)
    this.#browsers.set(user, this.#doubles.seats().at(-1)?.browser as SimBrowser)
    await this.trip.until(() => room.status === 'ready')
    return room
  }

  /** A whole visit, whose work the box gets. */
  async visit(user: string, work: (room: Room) => Promise<unknown>): Promise<void> {
    const room = await this.enter(user)
    await this.trip.done(work(room))
    await this.network.settle()
    await this.trip.until(() => room.unsaved.current === 0 && code.observeMailbox(room).current.state === 'current')
    await this.crash()
  }

  /** Ann opens the app offline. */
  async workOffline(work: (room: Room) => Promise<unknown>): Promise<void> {
    this.network.goOffline('ann')
    await this.trip.done(work(await this.enter('ann')))
  }

  async crash(): Promise<void> {
    for (const page of this.#pages.splice(0)) page.crash()
    await this.network.advance(3_000)
  }

  async end(): Promise<History> {
    await this.crash()
    const devices: Record<string, Device> = {}
    for (const [user, browser] of this.#browsers) devices[user] = await readDevice(browser)
    const { world, mailbox } = this.#doubles
    await this.network.close()
    return { secret, now: world.now, boxes: mailbox.boxes, devices, token: this.token }
  }
}

async function record(options: object, story: (recorder: Recorder) => Promise<unknown>): Promise<History> {
  const recorder = new Recorder(options)
  await story(recorder)
  return recorder.end()
}

const vote = (room: Room) => room.barrier('vote', { parties: 1, count: 'users' }).wait({ value: room.user })

async function takeTicket(recorder: Recorder, notes: number): Promise<void> {
  await recorder.visit('ann', (room) => room.store.set('city', 'Porto'))
  await recorder.workOffline(async (room) => {
    for (let i = 1; i <= notes; i++) await room.store.set('note', i)
    await room.counter('tickets').add(1)
  })
}

async function passPhases(recorder: Recorder, count: number): Promise<void> {
  await recorder.visit('ann', vote)
  await recorder.workOffline(async (room) => {
    for (let i = 0; i < count; i++) await vote(room)
    await room.store.set('note', 1)
  })
}

/** One use of each kind of data. */
async function fill(recorder: Recorder, room: Room): Promise<void> {
  const { user } = room
  await room.store.set(`seat/${user}`, { row: user === 'ann' ? 1 : 2 })
  await room.store.update<string[]>('list', (list = []) => [...list, `of ${user}`])
  await room.store.set('draft', 1)
  await room.store.delete('draft')
  await room.counter('tickets').add(10)
  await room.queue('jobs/').push(`job of ${user}`)
  await room.variable('title').set(`Trip of ${user}`)
  await room.variable(`packed/${user}`).set(true)
  await code.replicate(room, 'chess', rules).dispatch(`move of ${user}`)
  recorder.token = await room.locks.request('plan', ({ token }) => token)
}

async function fillTogether(recorder: Recorder): Promise<Room> {
  const [ann, ben] = [await recorder.enter('ann'), await recorder.enter('ben')]
  for (const room of [ann, ben]) await recorder.trip.done(fill(recorder, room))
  await recorder.network.settle()
  return ann
}

const recorded = {
  /** `join` without `defaults` and without a mailbox. Ann and Ben have filled the room, and both vote. */
  plain: await record({}, fillTogether),
  /** The same with a mailbox, which has no witness and no `changes`. It lacks the last write, `unsent`. */
  plainMailbox: await record({ mailbox: code.mailbox('/signal'), partition: 'reopen' }, async (recorder) => {
    const ann = await fillTogether(recorder)
    await recorder.trip.until(() => code.observeMailbox(ann).current.state === 'current')
    recorder.network.cutMailbox()
    await recorder.trip.done(ann.store.set('unsent', true))
    await recorder.network.settle()
  }),
  /** The box has `city`. Ann has taken ticket 1 offline. */
  ticket: await record(ofJanuary, (recorder) => takeTicket(recorder, 0)),
  /** The same, after she has written `note`. */
  noteAndTicket: await record(ofJanuary, (recorder) => takeTicket(recorder, 1)),
  /** The same with ten notes. Her next page gets the log of a second tab, and the first tab's has the only vote. */
  twoLogs: await record(ofJanuary, async (recorder) => {
    await takeTicket(recorder, 10)
    await recorder.enter('ann', { role: 'learner' })
    await recorder.network.advance(3_000)
  }),
  /** The box has her first phase of the barrier `vote`. Offline she has passed one more, and written `note`. */
  onePhase: await record(ofJanuary, (recorder) => passPhases(recorder, 1)),
  twoPhases: await record(ofJanuary, (recorder) => passPhases(recorder, 2)),
  /** The box has Ben's second phase. Three hours later she has passed two offline, without his. */
  latePhases: await record(ofJanuary, async (recorder) => {
    await recorder.visit('ann', vote)
    await recorder.visit('ben', vote)
    await recorder.network.advance(3 * 3_600_000)
    await recorder.workOffline(async (room) => [await vote(room), await vote(room)])
  }),
}
// IndexedDB stores a structured clone too, and each later Node reads this form.
writeFileSync(new URL('histories-0.15.0.v8.gz', import.meta.url), gzipSync(serialize(recorded)), { flag: 'wx' })
