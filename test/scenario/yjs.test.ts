import * as fc from 'fast-check'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { Awareness } from 'y-protocols/awareness'
import * as Y from 'yjs'
import { encodeBackup } from '../../src/host/backup/format.js'
import { type ComityError, LimitExceededError, type Room, RoomLeftError } from '../../src/index.js'
import { messageBytesMax } from '../../src/shared/channel.js'
import { encodeValue } from '../../src/shared/value.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { createRepeatingNetwork } from '../../src/testing/test-repeating.js'
import { ComityProvider, type ProviderOptions } from '../../src/yjs/index.js'
import { changed, cut } from '../damage.js'
import { everyNth, inTurns, isThorough, range } from '../thorough.js'
import { metricsOf, Story } from './story.js'

/** A page with a document. */
class Editor {
  readonly tab: SimTab
  readonly doc = new Y.Doc()
  readonly text = this.doc.getText('text')
  readonly provider: ComityProvider
  readonly errors: ComityError[] = []

  constructor(tab: SimTab, options?: ProviderOptions) {
    this.tab = tab
    this.provider = new ComityProvider(tab.page.room, 'notes', this.doc, options)
    this.provider.on('error', (error) => this.errors.push(error))
    onTestFinished(() => this.doc.destroy())
  }

  get peerId(): string {
    return this.tab.page.peerId
  }

  cursorOf({ doc }: Editor): unknown {
    return this.provider.awareness.getStates().get(doc.clientID)?.['cursor']
  }
}

async function threeBrowsers(seed: string) {
  const story = new Story(seed, { registrar: true })
  const tabs = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  return { story, tabs }
}

async function threeEditors(seed: string) {
  const { story, tabs } = await threeBrowsers(seed)
  const editors = tabs.map((tab) => new Editor(tab)) as [Editor, Editor, Editor]
  await story.pass(3_000)
  const [ann, bob, eve] = editors
  return { story, editors, ann, bob, eve }
}

const areEqual = (editors: readonly Editor[]) => new Set(editors.map(({ text }) => text.toString())).size === 1

afterEach(() => void vi.unstubAllGlobals())

describe('a backup', () => {
  const withDocument = (value: unknown) =>
    encodeBackup({
      revision: 1,
      keys: [['key', encodeValue(1)]],
      counters: [],
      variables: [],
      documents: [['notes', encodeValue(value)]],
    })

  it('has the open documents, and is merged into open and later ones', async () => {
    await using network = createRepeatingNetwork()
    const open = (room: Room, name: string) => {
      const provider = new ComityProvider(room, name, new Y.Doc())
      onTestFinished(() => provider.doc.destroy())
      return provider.doc.getText('text')
    }
    const [old, next, other] = [
      await network.page().join('old'),
      await network.page().join('new'),
      await network.page().join('new'),
    ]
    open(old, 'one').insert(0, 'first')
    open(old, 'two').insert(0, 'second')
    const [one, theirs] = [open(next, 'one'), open(other, 'one')]
    expect(await next.import(await old.export())).toEqual({ written: 2, skipped: [] })
    expect(one.toString()).toBe('first')

    const third = await network.page().join('third')
    await third.import(await next.export())
    const later = open(third, 'two')
    await network.settle()
    expect([theirs.toString(), later.toString()]).toEqual(['first', 'second'])
  })

  it('waits for the document that another page is sending', async () => {
    await using network = createRepeatingNetwork({ latency: 20 })
    const [ann, bob] = [await network.page().join('room'), await network.page().join('room')]
    const [written, empty, restored] = [new Y.Doc(), new Y.Doc(), new Y.Doc()]
    for (const doc of [written, empty, restored]) onTestFinished(() => doc.destroy())
    written.getText('text').insert(0, 'x'.repeat(2_000_000))
    new ComityProvider(ann, 'notes', written)
    await network.settle()
    new ComityProvider(bob, 'notes', empty)
    const backup = await bob.export()
    const third = await network.page().join('third')
    new ComityProvider(third, 'notes', restored)
    await third.import(backup)
    expect(restored.getText('text').length).toBe(2_000_000)
  })

  it.each([[[Uint8Array.of(9, 9)]], [['text']], [7]])('with the document %j is refused whole', async (value) => {
    await using network = createRepeatingNetwork()
    const room = await network.page().join('room')
    const { doc } = new ComityProvider(room, 'notes', new Y.Doc())
    onTestFinished(() => doc.destroy())
    await expect(room.import(withDocument(value))).rejects.toMatchObject({ code: 'invalid-export', reason: 'damaged' })
    expect(await room.store.entries('')).toEqual([])
  })
})

describe('a Yjs document', () => {
  it('merges what was written apart, and tells when it is connected and synced', async () => {
    const { story, tabs } = await threeBrowsers('apart')
    const [ann, bob] = [new Editor(tabs[0]), new Editor(tabs[1], { connect: false })]
    const events: unknown[] = []
    bob.provider.on('status', ({ status }) => events.push(status))
    bob.provider.on('sync', (synced) => events.push([synced, bob.text.length]))
    ann.text.insert(0, 'ann')
    bob.text.insert(0, 'bob')
    await story.pass(1_000)
    expect([ann.provider.synced, bob.provider.synced, ann.text.length]).toEqual([true, false, 3])
    bob.provider.connect()
    await story.until(() => areEqual([ann, bob]) && bob.provider.synced, 500)
    bob.provider.disconnect()
    expect(events).toEqual(['connected', [true, 6], 'disconnected', [false, 6]])
  })

  it.each(everyNth(['insertion', 'deletion'], 2, 1))(
    'spreads the last %s of a dying page from the one page that has it',
    async (edit) => {
      const { story, ann, bob, eve } = await threeEditors(edit)
      ann.text.insert(0, 'abc')
      await story.pass(5_000)
      story.cutOff(ann.tab, [eve.tab])
      if (edit === 'deletion') ann.text.delete(0, 1)
      else ann.text.insert(0, 'x')
      await story.until(() => areEqual([ann, bob]))
      ann.tab.crash()
      expect(eve.text.toString()).toBe('abc')
      // Eve may ask Ann first, whose stream has to end before.
      await story.until(() => areEqual([ann, bob, eve]), 12_000)
    },
  )

  it.runIf(isThorough).each(inTurns([0], range(20), 7))('becomes equal after links broke, seed %i', async (seed) => {
    const { story, editors } = await threeEditors(`storm ${seed}`)
    const prng = story.sim.world.prng.fork('storm')
    for (let step = 0; step < 150; step++) {
      const [one, other] = [prng.pick(editors), prng.pick(editors)]
      if (one.text.length > 0 && prng.chance(0.3)) one.text.delete(0, 1)
      else one.text.insert(0, `${step} `)
      if (prng.chance(0.1)) story.sim.ether.breakLinks(one.peerId, other.peerId)
      if (prng.chance(0.05)) one.provider.disconnect()
      else if (prng.chance(0.3)) one.provider.connect()
      await story.pass(prng.pick([1, 20, 200]))
    }
    for (const { provider } of editors) provider.connect()
    await story.until(() => areEqual(editors) && editors.every(({ provider }) => provider.synced), 20_000)
    expect(editors.flatMap(({ errors }) => errors)).toEqual([])
  })

  it.runIf(isThorough).each(everyNth(['direct', 'carried'], 2, 1))(
    'of 10 MB comes once, %s and over a cut, while locks and cursors go on',
    async (way) => {
      const { story, tabs } = await threeBrowsers(`large ${way}`)
      const [eveTab, annTab, bobTab] = tabs
      const owners = [new Editor(annTab), ...(way === 'direct' ? [new Editor(eveTab)] : [])]
      const [ann] = owners as [Editor]
      if (way === 'carried') story.sim.ether.estrange(annTab.browser.id, bobTab.browser.id)
      ann.doc.getMap('files').set('film', new Uint8Array(10_000_000))
      await story.pass(10_000)
      const lock = await story.acquire(bobTab, 'held')
      const terms = () => tabs.map((tab) => metricsOf(tab).term)
      const before = terms()
      story.sim.ether.narrow(bobTab.browser.id, 20_000)
      const bob = new Editor(bobTab)
      await story.until(() => metricsOf(bobTab).bytesReceived > 3_000_000)
      ann.provider.awareness.setLocalStateField('cursor', 7)
      await story.until(() => bob.cursorOf(ann) === 7, 300)
      expect(bob.provider.synced).toBe(false)
      story.sim.ether.breakLinks((way === 'carried' ? eveTab : annTab).page.peerId, bob.peerId)
      await story.until(() => bob.provider.synced && bob.doc.getMap('files').has('film'), 30_000)
      await story.pass(5_000)
      expect(metricsOf(bobTab).bytesReceived).toBeLessThan(15_000_000)
      expect(lock.state).toBe('held')
      // The cut may part Bob from the leader, which is a reason for an election that the document is not.
      if (way === 'direct') expect(terms()).toEqual(before)
    },
  )

  it.runIf(isThorough)('merges the updates for a page that lags', async () => {
    const { story, editors, ann, bob } = await threeEditors('lag')
    const updated = vi.fn()
    bob.doc.on('update', updated)
    bob.tab.block(3_000)
    for (let i = 0; i < 5_000; i++) ann.text.insert(i, 'k')
    await story.until(() => areEqual(editors))
    expect(updated.mock.calls.length).toBeLessThan(20)
    expect(ann.errors).toEqual([])
  })

  it.runIf(isThorough)('waits while its page has too many unsettled messages', async () => {
    const { story, editors, ann, bob } = await threeEditors('full')
    bob.tab.page.room.channel('other').listen(() => {})
    await story.pass(500)
    for (let i = 0; i < 4_096; i++) void ann.tab.page.room.channel('other').send(i)
    ann.text.insert(0, 'late')
    await story.until(() => areEqual(editors), 1_900)
    expect(ann.errors).toEqual([])
  })

  it('is shared by two providers of one page, with their cursors', async () => {
    const { story, editors, ann, bob } = await threeEditors('siblings')
    ann.text.insert(0, 'a')
    for (const { provider } of editors) provider.awareness.setLocalStateField('cursor', 1)
    await story.pass(3_000)
    const twin = new Editor(ann.tab)
    twin.text.insert(0, 'b')
    twin.provider.awareness.setLocalStateField('cursor', 2)
    await story.pass(3_000)
    twin.text.insert(0, 'c')
    expect([ann.text.length, areEqual([ann, twin]), bob.text.length]).toEqual([3, true, 2])
    expect([twin.cursorOf(ann), twin.cursorOf(bob), ann.cursorOf(twin), bob.cursorOf(twin)]).toEqual([1, 1, 2, 2])
    twin.provider.destroy()
    await story.pass(500)
    expect([ann.cursorOf(twin), bob.cursorOf(twin), bob.cursorOf(ann), bob.text.length]).toEqual([
      undefined,
      undefined,
      1,
      3,
    ])
  })

  it('has a provider that ends with its room, and leaves a given awareness alone', async () => {
    const { story, tabs } = await threeBrowsers('ends')
    const { room } = tabs[0].page
    const doc = new Y.Doc()
    onTestFinished(() => doc.destroy())
    const awareness = new Awareness(doc)
    const provider = new ComityProvider(room, 'notes', doc, { awareness })
    await story.until(() => provider.synced)
    await story.settle(room.leave())
    provider.connect()
    doc.getText().insert(0, 'after')
    expect([provider.synced, awareness.getLocalState()]).toEqual([false, {}])
    expect(() => new ComityProvider(room, 'notes', doc)).toThrow(RoomLeftError)
  })
})

it('a provider works in a test network, through a partition', async () => {
  const network = createRepeatingNetwork({ seed: 'yjs' })
  onTestFinished(() => network.close())
  const [ann, bob] = [new Y.Doc(), new Y.Doc()]
  for (const [browser, doc] of Object.entries({ ann, bob }))
    await new ComityProvider(await network.page(browser).join('room'), 'notes', doc).loaded
  network.partition(['ann'], ['bob'])
  ann.getText().insert(0, 'a')
  bob.getText().insert(0, 'b')
  await network.advance(15_000)
  expect([ann.getText().length, bob.getText().length]).toEqual([1, 1])
  network.heal()
  await network.settle()
  expect([ann.getText().length, bob.getText().length]).toEqual([2, 2])
  for (const doc of [ann, bob]) doc.destroy()
})

describe('awareness', () => {
  it('is sent at most every 50 ms, ends with its stream, and comes back with the next one', async () => {
    const { story, ann, bob } = await threeEditors('awareness')
    const changes = vi.fn()
    bob.provider.awareness.on('change', changes)
    for (let cursor = 1; cursor <= 100; cursor++) {
      ann.provider.awareness.setLocalStateField('cursor', cursor)
      await story.pass(5)
    }
    await story.until(() => bob.cursorOf(ann) === 100, 200)
    expect(changes.mock.calls.length).toBeLessThanOrEqual(12)
    ann.tab.putAside()
    await story.until(() => bob.cursorOf(ann) === undefined, 500)
    ann.tab.comeBack()
    await story.until(() => bob.cursorOf(ann) === 100)
    bob.provider.disconnect()
    expect(bob.cursorOf(ann)).toBeUndefined()
    bob.provider.connect()
    await story.until(() => bob.cursorOf(ann) === 100, 500)
  })
})

describe('bad input', () => {
  it('a damaged message is a ChannelError, changes nothing, and the document goes on', async () => {
    const { story, editors, ann, bob } = await threeEditors('damaged')
    const other = new Y.Doc()
    other.getText('text').insert(0, 'never shown')
    const half = Y.encodeStateAsUpdate(other).slice(0, -1)
    const { room } = ann.tab.page
    const to = bob.peerId
    const messages = [
      null,
      'text',
      { type: 'update', data: half, question: 0 },
      { type: 'ask', data: Uint8Array.of(9), question: 1 },
    ]
    for (const message of messages) void room.channel('yjs/document/notes').send(message, { to })
    for (const update of [null, 'text', Uint8Array.of(1, 1, 1, 1, 123)])
      void room.channel('yjs/awareness/notes').send(update, { to })
    ann.text.insert(0, 'goes on')
    await story.pass(500)
    expect(bob.errors).toMatchObject(Array(7).fill({ name: 'ChannelError', reason: 'damaged', peerId: ann.peerId }))
    expect(editors.map(({ text }) => text.toString())).toEqual(Array(3).fill('goes on'))
  })

  it.runIf(isThorough)('cut and changed updates raise nothing but ChannelErrors', async () => {
    const { story, ann, bob } = await threeEditors('changed')
    const valid = fc.string({ minLength: 1 }).map((text) => {
      const doc = new Y.Doc()
      doc.clientID = text.length
      doc.getMap('other').set(text, [text, 1])
      return Y.encodeStateAsUpdate(doc)
    })
    const channel = ann.tab.page.room.channel('yjs/document/notes')
    for (const data of await fc.sample(fc.oneof(cut(valid), changed(valid)), { numRuns: 300 }))
      void channel.send({ type: 'update', data, question: 0 }, { to: bob.peerId })
    ann.text.insert(0, 'goes on')
    await story.until(() => areEqual([ann, bob]))
    expect(bob.errors.length).toBeGreaterThan(100)
    expect(new Set(bob.errors.map(({ name }) => name))).toEqual(new Set(['ChannelError']))
  })

  it('an observer that throws is reported as it is, and the sync ends', async () => {
    const { story, tabs } = await threeBrowsers('observer')
    new Editor(tabs[0]).text.insert(0, 'text')
    const [reportError, error] = [vi.fn(), new Error('broken')]
    vi.stubGlobal('reportError', reportError)
    await story.pass(500)
    const bob = new Editor(tabs[1])
    bob.text.observe(() => {
      throw error
    })
    await story.until(() => bob.provider.synced)
    expect([bob.text.toString(), bob.errors, reportError.mock.calls]).toEqual(['text', [], [[error]]])
  })

  it('a document above the limit is a LimitExceededError at both pages', async () => {
    const { story, tabs } = await threeBrowsers('too large')
    const ann = new Editor(tabs[0])
    ann.doc.getMap('files').set('film', new Uint8Array(messageBytesMax))
    await story.pass(3_000)
    const bob = new Editor(tabs[1])
    await story.until(() => bob.errors.length > 0, 1_000)
    expect([...ann.errors, ...bob.errors]).toMatchObject(
      Array(2).fill({ name: 'LimitExceededError', limit: 'messageBytes' }),
    )
    expect(bob.provider.synced).toBe(false)
  })

  it('wrong arguments are refused by name', async () => {
    const story = new Story('arguments')
    const [{ page }] = (await story.open(1)) as [SimTab]
    const doc = new Y.Doc()
    expect(() => new ComityProvider({} as never, 'notes', doc)).toThrow(/^room:/)
    expect(() => new ComityProvider(page.room, doc as never, doc)).toThrow(/^name:/)
    expect(() => new ComityProvider(page.room, 'n'.repeat(201), doc)).toThrow(LimitExceededError)
    expect(() => new ComityProvider(page.room, 'notes', {} as never)).toThrow(/^doc:/)
    expect(() => new ComityProvider(page.room, 'notes', doc, { awareness: {} as never })).toThrow(/^options.awareness:/)
    expect(() => new ComityProvider(page.room, 'notes', doc, { persist: 'no' as never })).toThrow(/^options.persist:/)
  })
})
