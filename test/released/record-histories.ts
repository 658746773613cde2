/**
 * Records whole browsers with their box, for `stored-histories.test.ts` and `src/mailbox/reading/saved.test.ts`. Those of
 * 0.15.0 are in the modes that later releases lack.
 * `node --import ./scripts/resolve.ts test/released/record-histories.ts VERSION`. It never overwrites a recording.
 */
import { writeFileSync } from 'node:fs'
import process from 'node:process'
import { serialize } from 'node:v8'
import { gzipSync } from 'node:zlib'
import { JSDOM } from 'jsdom'
import { Doc, XmlElement, XmlText } from 'yjs'
import { releaseNamed } from '../../bench/release.js'
import type { JoinOptions } from '../../src/client/options.js'
import type { Room } from '../../src/client/room.js'
import type { editKey } from '../../src/client/store/edit.js'
import type { Merges } from '../../src/contract/merges.js'
import type { bind } from '../../src/forms/index.js'
import type { visitOn } from '../../src/guests/guest/visit.js'
import type { serveGuests } from '../../src/guests/index.js'
import type { GuestPlatform } from '../../src/guests/platform.js'
import type { SimBrowser } from '../../src/simulation/doubles/browser.js'
import type { doublesOf } from '../../src/testing/doubles.js'
import type { TestPage } from '../../src/testing/index.js'
import type { keepVersions } from '../../src/versions/index.js'
import type { GuestProvider } from '../../src/yjs/index.js'
import { isBefore } from './builds.js'
import { platformOf } from './guests-code.js'
import { loadPageCode } from './mailbox-code.js'
import { type Device, readDevice, textStorageOf } from './stored-devices.js'
import { formHtml, photo, rules, Trip } from './stored-mailbox.js'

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
  /** A guest's ticket, and the `localStorage` of its browser. */
  readonly guest?: { readonly ticket: string; readonly texts: ReadonlyMap<string, string> }
}

export type HistoryName =
  | keyof Awaited<ReturnType<typeof recordOldModes>>
  | keyof Awaited<ReturnType<typeof recordWork>>
  | keyof Awaited<ReturnType<typeof recordNotes>>

type More = {
  bind: typeof bind
  doublesOf: typeof doublesOf
  editKey: typeof editKey
  GuestProvider: typeof GuestProvider
  installed: GuestPlatform[]
  keepVersions: typeof keepVersions
  serveGuests: typeof serveGuests
  visitOn: typeof visitOn
}

const release = releaseNamed(process.argv[2] ?? '')
const later = release === '0.15.0' ? [] : ['src/client/store/edit.ts', 'src/forms/index.ts', 'src/versions/index.ts']
const hasNotes = !isBefore(release, '0.17.0')
const guests = hasNotes ? ['index', 'platform', 'guest/visit'].map((name) => `src/guests/${name}.ts`) : []
const code = await loadPageCode<More>(release, 'src/testing/doubles.ts', ...later, ...guests)
const secret = await code.createSecret('trip')
/** With this date a page has no witness, so it decides offline. */
const ofJanuary = { defaults: '2027-01', mailbox: code.mailbox('/signal') }
const withMailbox = { mailbox: code.mailbox('/signal') }

class Recorder {
  readonly trip = new Trip(code, {}, { seed: 'recorded' })
  readonly network = this.trip.network
  token = 0
  guest: History['guest']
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

  browserOf(user: string): SimBrowser {
    return this.#browsers.get(user) as SimBrowser
  }

  /** Closes the last page in order. */
  closeTab(): void {
    this.#pages.pop()?.close()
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
    return {
      secret,
      now: world.now,
      boxes: mailbox.boxes,
      devices,
      token: this.token,
      ...(this.guest && { guest: this.guest }),
    }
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

/** Binds those controls to `form/`, and makes each change to the control that its key selects. */
async function useForm({ trip }: Recorder, room: Room, html: string, changes: Record<string, object>): Promise<void> {
  const { window } = new JSDOM(`<form>${html}</form>`)
  const { document, AbortController, Event, InputEvent, MutationObserver, getComputedStyle } = window
  const { Event: eventOfNode } = globalThis
  Object.assign(globalThis, { window, document, Event, InputEvent, MutationObserver, getComputedStyle })
  const form = document.forms[0] as HTMLFormElement
  // jsdom's listeners take only its own signals.
  const ofNode = globalThis.AbortController
  globalThis.AbortController = AbortController
  const end = code.bind(form, room, 'form/')
  globalThis.AbortController = ofNode
  await trip.network.settle()
  for (const [selector, change] of Object.entries(changes)) {
    const control = Object.assign(form.querySelector(selector) as Element, change).closest('input,select,textarea')
    for (const type of ['input', 'change']) control?.dispatchEvent(new InputEvent(type, { bubbles: true }))
    await trip.network.settle()
  }
  end()
  globalThis.Event = eventOfNode
}

/** Ann uses each kind of control. */
function fillForm(recorder: Recorder, room: Room): Promise<void> {
  return useForm(recorder, room, formHtml, {
    '[name=note]': { value: 'By train' },
    '[name=nights]': { value: '3' },
    '[name=paid]': { checked: true },
    '[value=tent]': { checked: true },
    '[value=second]': { checked: true },
    '[name=city]': { value: 'Porto' },
    '[value=sun]': { selected: true },
    '[name=who]': { value: 'Ann' },
    '[value=vegan]': { checked: true },
  })
}

const setTitle = (room: Room) => room.variable('title').set(`of ${room.user}`)

/** Ann's page shows the saved `title`. She loses her line, and changes it after `before`. Then all pages end. */
async function setTitleApart(
  recorder: Recorder,
  line: 'offline' | 'silent',
  before?: () => Promise<void>,
): Promise<void> {
  await recorder.visit('cat', setTitle)
  const room = await recorder.enter('ann')
  await recorder.trip.done(room.variable('title').loaded)
  await recorder.network.advance(3_000)
  code.doublesOf(recorder.network).setLine('ann', line)
  await before?.()
  await recorder.trip.done(setTitle(room))
  await recorder.network.advance(200)
  await recorder.crash()
}

function setTitleOffline(recorder: Recorder): Promise<void> {
  return setTitleApart(recorder, 'offline', async () => {
    await recorder.trip.done(setTitle(await recorder.enter('ben')))
    await recorder.network.advance(10_000)
  })
}

/** Ann is offline when she deletes the room's only key, so its last version waits in her browser. */
async function deleteOffline(recorder: Recorder): Promise<void> {
  const { trip, network } = recorder
  const room = await recorder.enter('ann')
  const versions = code.keepVersions(room)
  await trip.done(Promise.all([versions.ready, room.store.set('plan', 'draft')]))
  await trip.done(versions.save())
  await network.advance(60_000)
  network.goOffline('ann')
  await trip.done(room.store.set('plan', 'The key is under the mat. '.repeat(10)))
  await trip.done(room.store.delete('plan'))
  await network.advance(1_000)
  await recorder.crash()
}

/** From 0.16.0 on. Each room has a mailbox. */
const recordWork = async () => ({
  /** Ann and Ben have filled the room in turn. */
  inTurn: await record(withMailbox, async (recorder) => {
    for (const user of ['ann', 'ben']) await recorder.visit(user, (room) => fill(recorder, room))
  }),
  /** Ann has stored `photo`. Her letter has its `configuration`. */
  photo: await record(withMailbox, (recorder) => recorder.visit('ann', (room) => room.store.set('photo', photo))),
  /** `formHtml` was bound to `form/`. */
  form: await record(withMailbox, async (recorder) => {
    await fillForm(recorder, await recorder.enter('ann'))
    await recorder.network.advance(10_000)
  }),
  /** Ben has saved a `title` while Ann was offline. Hers is later, and its time says that she was apart. */
  offlineTitle: await record(withMailbox, setTitleOffline),
  /** Her page did not know that its line was dead, so only her mark's `since` says that her value is unsent. */
  unsentTitle: await record(withMailbox, async (recorder) => {
    await setTitleApart(recorder, 'silent')
    await recorder.visit('ben', setTitle)
  }),
  /** Ann has returned from `offlineTitle`, and Ben's `set` has ended her `editKey` of `note`. Both her values are listed. */
  listed: await record(withMailbox, async (recorder) => {
    const { trip, network } = recorder
    await setTitleOffline(recorder)
    network.goOnline('ann')
    const [ann, ben] = [await recorder.enter('ann'), await recorder.enter('ben')]
    await trip.done(ann.variable('title').loaded)
    const edit = code.editKey<string>(ann.store, 'note')
    edit.update(() => 'Do not send the invoice')
    await network.settle()
    await trip.done(ben.store.set('note', 'of Ben'))
    await trip.until(() => ann.unmerged.current.length === 2)
    await network.advance(10_000)
  }),
  /** Her browser has `version:ID` and `version:known`. */
  waitingVersion: await record(withMailbox, deleteOffline),
  /** The same, but Ben has since deleted all versions, so their index has a `deletedAt`. */
  outdatedVersion: await record(withMailbox, async (recorder) => {
    await deleteOffline(recorder)
    await recorder.visit('ben', async (room) => {
      const versions = code.keepVersions(room)
      await versions.delete((await versions.list()).map(({ id }) => id))
    })
  }),
})

/** Ann changes the first line of `form/plan` offline, and her page ends after `more`. Ben then changes the last line. */
async function editApart(recorder: Recorder, more?: (room: Room) => Promise<unknown>): Promise<void> {
  const { trip, network } = recorder
  await recorder.visit('ann', (room) => room.store.set('form/plan', 'Rome\nby train\nin May'))
  network.goOffline('ann')
  const room = await recorder.enter('ann')
  await useForm(recorder, room, '<textarea name="plan"></textarea>', { textarea: { value: 'Porto\nby train\nin May' } })
  await network.advance(20_000)
  await more?.(room)
  await recorder.crash()
  const ben = await recorder.enter('ben')
  await trip.done(ben.store.set('form/plan', 'Rome\nby train\nin June'))
  await network.advance(10_000)
  await recorder.crash()
  network.goOnline('ann')
}

/** Ann's page ends as soon as her record of merges is like that. */
async function returnUntil(recorder: Recorder, holds: (merges: Merges) => boolean): Promise<void> {
  const [page, browser] = [recorder.network.page('ann'), recorder.browserOf('ann')]
  page.join('trip', { secret, signaling: '/signal', user: 'ann', ...withMailbox }).catch(() => {})
  for (let ms = 0; !(browser.merges && holds(browser.merges)); ms++) {
    if (ms > 30_000) throw new Error(`never ${holds}`)
    await recorder.network.advance(1)
  }
  page.crash()
}

/** Ben writes into a paragraph offline, and Ann deletes it. */
async function loseParagraph(recorder: Recorder): Promise<void> {
  const { trip, network } = recorder
  async function enter(user: string) {
    const room = await recorder.enter(user)
    const provider = new code.ComityProvider(room, 'notes', new Doc())
    await trip.done(code.keepVersions(room).ready)
    await trip.until(() => provider.synced)
    return provider.doc.getXmlFragment('body')
  }
  const [ann, ben] = [await enter('ann'), await enter('ben')]
  const paragraph = new XmlElement('p')
  paragraph.insert(0, [new XmlText('New')])
  ann.push([paragraph])
  await network.advance(10_000)
  network.goOffline('ben')
  const text = (ben.get(0) as XmlElement).get(0) as XmlText
  for (const words of [', and his', ' words']) {
    await network.advance(5_000)
    text.insert(text.length, words)
  }
  ann.delete(0)
  await network.advance(30_000)
}

/** A guest writes into the document `notes` after its only member has gone. */
async function editAsGuest(recorder: Recorder): Promise<void> {
  const { trip, network } = recorder
  const room = await recorder.enter('ann')
  const [guests, provider] = [code.serveGuests(room), new code.ComityProvider(room, 'notes', new Doc())]
  guests.shareDocument('notes', provider, { mayEdit: () => true })
  provider.doc.getText().insert(0, 'Boots')
  const ticket = await trip.done(guests.invite())
  const texts = new Map<string, string>()
  const platform = { ...platformOf(code, network.page('guest')), storage: () => textStorageOf(texts) }
  const visit = await trip.done(code.visitOn(platform, ticket, { signaling: '/signal', onWaiting() {} }))
  const ofGuest = new code.GuestProvider(visit, 'notes', new Doc())
  await trip.done(ofGuest.loaded)
  await network.advance(10_000)
  await recorder.crash()
  ofGuest.doc.getText().insert(5, ' and a map')
  await network.advance(1_000)
  recorder.guest = { ticket, texts: new Map(texts) }
}

/** From 0.17.0 on. Each room has a mailbox. */
const recordNotes = async () => ({
  /** After `editApart`, her browser has `controls`. A snapshot has replaced her edit's entry, so it also has `edits`. */
  notedEdit: await record({ ...withMailbox, limits: { snapshotEvery: 16 } }, (recorder) =>
    editApart(recorder, async ({ store, settings }) => {
      const { snapshotEvery } = settings.limits
      for (let i = 0; i < snapshotEvery; i++) await recorder.trip.done(store.set('count', i))
    }),
  ),
  /** She has returned from `editApart`, and her ended store with its `edits` is not carried yet. */
  endedEdit: await record(withMailbox, async (recorder) => {
    await editApart(recorder)
    await returnUntil(recorder, ({ ended }) => ended.some(({ edits }) => edits))
  }),
  /** She has returned without her form, so her text is listed with its `base`. */
  listedEdit: await record(withMailbox, async (recorder) => {
    await editApart(recorder)
    await returnUntil(recorder, ({ ended, unmerged }) => ended.length === 0 && unmerged.length > 0)
  }),
  /** Ann's tab has set `unread` and `read` as it closed. Its mark has `at`, `isBlind` and `seen`. */
  lastWrites: await record(withMailbox, async (recorder) => {
    await recorder.visit('ann', (room) => room.store.set('unread', 'old'))
    const { store } = await recorder.enter('ann')
    await recorder.trip.done(store.set('read', 'old'))
    await recorder.network.advance(10_000)
    for (const key of ['unread', 'read']) store.set(key, 'last').catch(() => {})
    recorder.closeTab()
  }),
  /** As `unsentTitle`, with the variable `place` too. The app settles its conflicts, so her mark's `ownRules` has it. */
  ownRules: await record(withMailbox, async (recorder) => {
    const setBoth = (room: Room): Promise<unknown> =>
      Promise.all([setTitle(room), room.variable('place', { conflict: 'last-writer-wins' }).set(`of ${room.user}`)])
    await recorder.visit('cat', setBoth)
    const room = await recorder.enter('ann')
    await recorder.trip.done(room.variables('').loaded)
    await recorder.network.advance(3_000)
    code.doublesOf(recorder.network).setLine('ann', 'silent')
    await recorder.trip.done(setBoth(room))
    await recorder.network.advance(200)
    await recorder.crash()
    await recorder.visit('ben', setBoth)
  }),
  /** The server has lost the room, and Ben has founded it again with his `title`. Ann has brought hers back without reading it. */
  foundedTwice: await record(withMailbox, async (recorder) => {
    const { mailbox, rooms } = code.doublesOf(recorder.network)
    await recorder.visit('ann', (room) => Promise.all([setTitle(room), room.store.set('city', 'Rome')]))
    await recorder.network.advance(60_000)
    mailbox.boxes.clear()
    for (const { registrar } of rooms.values()) registrar.forget()
    await recorder.visit('ben', setTitle)
    await recorder.enter('ann')
    await recorder.network.advance(30_000)
  }),
  /** Ann has won `seat` alone while her uploads stalled. Her browser has the note of that win. */
  unsavedWin: await record(withMailbox, async (recorder) => {
    await recorder.visit('ann', (room) => room.store.set('seat', 'free'))
    const { store } = await recorder.enter('ann', { onWaiting() {} })
    await recorder.network.advance(20_000)
    const { mailbox } = code.doublesOf(recorder.network)
    mailbox.uploadRate = 0.2
    mailbox.passes = ({ call }) => call !== 'put'
    store.compareAndSet('seat', { value: 'free' }, 'of Ann').catch(() => {})
    await recorder.network.advance(300)
  }),
  /** Ben's browser has the records `edits:ID/N`. */
  lostParagraph: await record(withMailbox, loseParagraph),
  /** Ann's deletion of `waitingVersion` is filed an hour late, with its `stateAt`. She has then undone a restore. */
  undoneRestore: await record(withMailbox, async (recorder) => {
    await deleteOffline(recorder)
    await recorder.network.advance(3_600_000)
    recorder.network.goOnline('ann')
    await recorder.visit('ann', async (room) => {
      const versions = code.keepVersions(room)
      await room.store.set('plan', 'first')
      const first = await versions.save('first')
      await room.store.set('plan', 'second')
      await versions.restore(await versions.restore(first))
    })
  }),
  guestEdit: await record(withMailbox, editAsGuest),
})

const recordOldModes = async () => ({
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
})

const recorded = {
  ...(await (release === '0.15.0' ? recordOldModes : recordWork)()),
  ...(hasNotes && (await recordNotes())),
}
// IndexedDB stores a structured clone too, and each later Node reads this form.
writeFileSync(new URL(`histories-${release}.v8.gz`, import.meta.url), gzipSync(serialize(recorded)), { flag: 'wx' })
