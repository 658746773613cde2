import * as fc from 'fast-check'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { Awareness } from 'y-protocols/awareness'
import * as Y from 'yjs'
import { defaultTiming } from '../../src/machine/settings.js'
import { settled } from '../../src/simulation/doubles/macrotask.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { changed, cut } from '../damage.js'
import { everyNth, inTurns, isThorough, range } from '../thorough.js'
import { Editor, Keeper, keptRoom, newcomer, peerOf, textWhenSynced } from './editors.js'
import { metricsOf, Story } from './story.js'

async function room(seed: string, browsers: number) {
  const story = new Story(seed, { registrar: true })
  const tabs = (await story.open(...Array.from({ length: browsers }, () => 1))) as [SimTab, SimTab, SimTab]
  return { story, tabs }
}

afterEach(() => void vi.restoreAllMocks())

describe('flush() among pages', () => {
  it.each(everyNth([1, 2, 3, 5], 4, 2))(
    'reaches the last of %i browsers right after a join, as synced does',
    async (count) => {
      const { story, tabs } = await room(`early ${count}`, count)
      const ann = new Editor(tabs.at(-1) as SimTab)
      ann.text.insert(0, 'ann')
      await story.pass(3_000)
      const script = new Editor(await newcomer(story))
      script.text.insert(0, 'x')
      expect(await story.settle(script.provider.flush(), 2_000)).toEqual({ pages: [ann.peerId], keepers: [] })
      expect(ann.text.length).toBe(4)
      await story.settle(script.tab.page.room.leave())
      expect(await textWhenSynced(story, new Editor(await newcomer(story)))).toBe(ann.text.toString())
    },
  )

  it("gives a lock's next holder the last holder's edits, on a slow line too", async () => {
    const { story, tabs } = await room('turns', 3)
    const editors = tabs.map((tab) => new Editor(tab))
    story.sim.ether.narrow(tabs[2].browser.id, 2_000)
    const seen: number[] = []
    const turns = editors.map(async ({ tab, text, provider }) => {
      for (let turn = 0; turn < 4; turn++)
        await tab.page.room.locks.request('section', async () => {
          seen.push(text.length)
          text.insert(0, 'x'.repeat(50_001))
          text.delete(text.length - 1, 1)
          await provider.flush()
        })
    })
    await story.settle(Promise.all(turns), 60_000)
    expect(seen).toEqual(Array.from({ length: 12 }, (_, turn) => turn * 50_000))
  })

  it('brings an earlier deletion, and the edits of a crashed page on which its own build', async () => {
    const { story, tabs } = await room('builds on', 3)
    const [ann, bob, eve] = tabs.map((tab) => new Editor(tab)) as [Editor, Editor, Editor]
    ann.text.insert(0, 'abc')
    await story.settle(ann.provider.flush())
    const third = new Y.Doc()
    Y.applyUpdate(third, Y.encodeStateAsUpdate(ann.doc))
    third.getText('text').insert(3, 'd')
    const message = { type: 'update', data: Y.encodeStateAsUpdate(third), question: 0 }
    await story.settle(eve.tab.page.room.channel('yjs/document/notes').send(message, { to: ann.peerId }))
    ann.text.insert(4, 'e')
    await story.settle(ann.provider.flush(), 1_000)
    expect(bob.text.toString()).toBe('abcde')
    ann.provider.disconnect()
    ann.text.delete(0, 1)
    ann.provider.connect()
    await story.settle(ann.provider.flush(), 1_000)
    expect([bob.text.toString(), eve.text.toString()]).toEqual(['bcde', 'bcde'])
  })

  it.each(everyNth([0, 20, 60, 150, 400], 5, 2))('goes on over a link that breaks after %i ms', async (after) => {
    const { story, tabs } = await room(`break ${after}`, 2)
    const [ann, bob] = [new Editor(tabs[0]), new Editor(tabs[1])]
    await story.pass(3_000)
    story.sim.ether.narrow(tabs[1].browser.id, 2_000)
    ann.text.insert(0, 'x'.repeat(1_000_000))
    const length = ann.provider.flush().then(() => bob.text.length)
    await story.pass(after)
    story.sim.ether.breakLinks(ann.peerId, bob.peerId)
    expect(await story.settle(length, 20_000)).toBe(1_000_000)
  })

  it.runIf(isThorough)('does not wait for a crashed or blocked page beyond its stream', async () => {
    const { story, tabs } = await room('silent', 4)
    const [ann, bob, eve, joe] = tabs.map((tab) => new Editor(tab)) as [Editor, Editor, Editor, Editor]
    await story.pass(3_000)
    bob.tab.freeze(60_000)
    eve.tab.block(60_000)
    ann.text.insert(0, 'a')
    expect(await story.settle(ann.provider.flush(), 15_000)).toEqual({ pages: [joe.peerId], keepers: [] })
  })

  it.runIf(isThorough)('sends a large document once to a page that is still loading it', async () => {
    const { story, tabs } = await room('once', 3)
    const [ann, bob] = [new Editor(tabs[0]), new Editor(tabs[1])]
    ann.doc.getMap('files').set('film', new Uint8Array(3_000_000))
    await story.pass(10_000)
    story.sim.ether.narrow(tabs[2].browser.id, 5_000)
    new Editor(tabs[2])
    await story.pass(200)
    await story.settle(Promise.all([ann.provider.flush(), bob.provider.flush()]), 20_000)
    expect(metricsOf(tabs[2]).bytesReceived).toBeLessThan(4_000_000)
  })

  it.runIf(isThorough)('rejects by name if it cannot go on', async () => {
    const { story, tabs } = await room('rejects', 2)
    const [ann] = [new Editor(tabs[0]), new Editor(tabs[1])]
    await story.pass(1_000)
    await expect(ann.provider.flush({ signal: 1 } as never)).rejects.toThrow(/^options.signal:/)
    const stop = new AbortController()
    const [aborted, parted] = [ann.provider.flush({ signal: stop.signal }), ann.provider.flush()]
    stop.abort('enough')
    await expect(aborted).rejects.toBe('enough')
    ann.provider.disconnect()
    for (const flush of [parted, ann.provider.flush()])
      await expect(flush).rejects.toMatchObject({ code: 'conflict', message: expect.stringContaining('connect()') })
    ann.provider.connect()
    ann.doc.getMap('files').set('film', new Uint8Array(33 * 2 ** 20))
    await expect(story.settle(ann.provider.flush())).rejects.toMatchObject({ limit: 'messageBytes' })
  })
})

describe('leave()', () => {
  it.each(everyNth(['synced', 'loaded', 'made'], 3, 2))(
    'brings the edits of a provider that was destroyed when it was %s',
    async (when) => {
      const { story, tabs } = await room(`leave ${when}`, 1)
      const ann = new Editor(tabs[0])
      const script = new Editor(await newcomer(story))
      if (when === 'loaded') await story.settle(script.provider.loaded)
      if (when === 'synced') await story.until(() => script.provider.synced)
      for (let i = 0; i < 2_000; i++) script.text.insert(i, 'ten signs ')
      script.provider.destroy()
      script.text.delete(0, 20_000)
      await story.settle(script.tab.page.room.leave(), 2_000)
      expect(ann.text.length).toBe(20_000)
      script.tab.crash()
      await story.pass(5_000)
      expect([ann.text.length, script.text.length, ann.errors]).toEqual([20_000, 0, []])
    },
  )

  it.runIf(isThorough)('gives up after 15 s, and says so', async () => {
    const { story, tabs } = await room('bound', 2)
    const [ann] = [new Editor(tabs[0]), new Editor(tabs[1])]
    await story.pass(1_000)
    const warn = vi.spyOn(peerOf(ann.tab), 'warn').mockImplementation(() => {})
    story.sim.ether.narrow(tabs[1].browser.id, 100)
    ann.text.insert(0, 'x'.repeat(5_000_000))
    await story.settle(ann.tab.page.room.leave(), 20_000)
    expect(warn.mock.calls).toEqual([[expect.stringContaining('"notes", whose last edits may not have arrived')]])
  })
})

it('a listener of synced that is added late hears it once, unless it is removed at once', async () => {
  const { story, tabs } = await room('late', 1)
  const { provider } = new Editor(tabs[0])
  await story.until(() => provider.synced)
  const [late, once, removed, sync] = [vi.fn(), vi.fn(), vi.fn(), vi.fn()]
  provider.on('synced', late)
  provider.on('synced', removed)
  provider.off('synced', removed)
  provider.on('sync', sync)
  provider.once('synced', once)
  // Only microtasks run: no virtual time passes.
  await settled()
  const heard = [[{ synced: true }]]
  expect([late, once, removed, sync].map(({ mock }) => mock.calls)).toEqual([heard, heard, [], []])
})

describe('a provider that is made again for the same Doc', () => {
  it.each([
    ['its own awareness', false],
    ['a new given awareness', true],
  ])('shows its cursor and its edits at once, with %s', async (title, isGiven) => {
    const { story, tabs } = await room(title, 2)
    const [first, bob] = [new Editor(tabs[0]), new Editor(tabs[1])]
    const { doc } = first
    const cursor = () => bob.provider.awareness.getStates().get(doc.clientID)?.['cursor']
    bob.provider.awareness.setLocalStateField('cursor', 'of bob')
    for (let at = 0; at < 50; at++) first.provider.awareness.setLocalStateField('cursor', at)
    first.text.insert(0, 'abc')
    await story.until(() => cursor() === 49)
    first.provider.destroy()
    first.text.delete(0, 1)
    const second = new Editor(tabs[0], { doc, ...(isGiven && { awareness: new Awareness(doc) }) })
    second.provider.awareness.setLocalStateField('cursor', 'again')
    const events: unknown[] = []
    second.provider.on('synced', (event) => events.push(event))
    await story.pass(500)
    expect([cursor(), bob.text.toString(), events]).toEqual(['again', 'bc', [{ synced: true }]])
    expect(second.provider.awareness.getStates().get(bob.doc.clientID)).toEqual({ cursor: 'of bob' })
  })
})

describe('a keeper', () => {
  it('has the text for a newcomer when it is synced, and holds it only while a page has it open', async () => {
    const { story, keeper, tabs } = await keptRoom('next day', 2)
    for (const tab of tabs) {
      const { text } = new Editor(tab)
      await story.pass(500)
      text.insert(text.length, tab === tabs[0] ? 'one ' : 'two')
    }
    await story.pass(200)
    expect(keeper.documents.openCount).toBe(1)
    for (const tab of tabs) {
      tab.close()
      await story.pass(1_000)
    }
    expect([keeper.documents.openCount, keeper.disk.stored.get('notes')?.length]).toEqual([0, 1])
    keeper.tab.crash()
    keeper.restart()
    await story.pass(5_000)
    expect(await textWhenSynced(story, new Editor(await newcomer(story)))).toBe('one two')
  })

  it.each(everyNth([0, 10, 20, 30, 45, 60, 80, 100, 130, 160, 200], 11, 4))(
    'that crashes %i ms into a flush has the edit when it resolves',
    async (after) => {
      const { story, keeper, tabs } = await keptRoom(`crash ${after}`, 1)
      const ann = new Editor(tabs[0])
      ann.text.insert(0, 'kept')
      const stored = ann.provider.flush().then(({ keepers }) => [keepers.length, keeper.disk.textOf('notes')])
      await story.pass(after)
      keeper.tab.crash()
      await story.pass(20_000)
      keeper.restart()
      expect(await story.settle(stored, 20_000)).toEqual([1, 'kept'])
    },
  )

  it.runIf(isThorough)('without a quorum still has the text for a newcomer that joins with until: local', async () => {
    const { story, tabs } = await keptRoom('all at once', 2)
    const ann = new Editor(tabs[0])
    ann.text.insert(0, 'last night')
    await story.settle(ann.provider.flush())
    for (const tab of tabs) tab.crash()
    await story.pass(60_000)
    const tab = story.sim.openTab(story.sim.createBrowser())
    await story.until(() => tab.page.peerId !== '')
    const cat = new Editor(tab)
    await story.until(() => cat.text.length > 0, 2_000)
    await story.until(() => cat.provider.synced)
    cat.text.insert(0, 'of ')
    expect([(await story.settle(cat.provider.flush())).keepers.length, tab.page.room.status]).toEqual([1, 'no-quorum'])
  })

  it.each(
    everyNth(
      [
        ['has crashed', (tab: SimTab) => tab.crash()],
        ['stands still', (tab: SimTab) => tab.freeze(3_600_000)],
      ],
      2,
    ),
  )('that %s holds up two browsers once', async (title, stop) => {
    const { story, keeper, tabs } = await keptRoom(title, 2)
    const [ann, bob] = [new Editor(tabs[0]), new Editor(tabs[1])]
    await story.pass(1_000)
    stop(keeper.tab)
    for (const within of [30_000, 1_000]) {
      ann.text.insert(0, 'a')
      expect(await story.settle(ann.provider.flush(), within)).toEqual({ pages: [bob.peerId], keepers: [] })
    }
    await textWhenSynced(story, new Editor(tabs[0], { name: 'other' }))
  })

  it.runIf(isThorough)('that stands still holds up a single browser until it goes on', async () => {
    const { story, keeper, tabs } = await keptRoom('single', 1)
    const ann = new Editor(tabs[0])
    await story.pass(30_000)
    keeper.tab.freeze(60_000)
    ann.text.insert(0, 'a')
    expect((await story.settle(ann.provider.flush(), 90_000)).keepers).toHaveLength(1)
  })

  it('that is out of reach does not hold up leave()', async () => {
    const { story, keeper, tabs } = await keptRoom('offline', 1)
    keeper.tab.crash()
    // The page may miss its quorum before it notices that the link is broken.
    const { links } = story.hostOf(tabs[0]).network
    await story.until(() => tabs[0].page.room.status === 'no-quorum' && links.size === 0, 20_000)
    const ann = new Editor(tabs[0])
    await story.until(() => ann.provider.synced, 1_000)
    ann.text.insert(0, 'a')
    const left = tabs[0].page.room.leave()
    expect(await story.settle(ann.provider.flush(), 1_000)).toEqual({ pages: [], keepers: [] })
    await story.settle(left, 1_000)
  })

  it.each(everyNth([0, 1_000, 4_000], 3))(
    'that crashed %i ms ago with the document open holds up leave() for at most a lease after its link broke',
    async (ago) => {
      const { story, keeper, tabs } = await keptRoom(`crashed ${ago}`, 1)
      const ann = new Editor(tabs[0])
      await story.settle(ann.provider.flush())
      keeper.tab.crash()
      await story.pass(ago)
      ann.text.insert(0, 'a')
      const { links } = story.hostOf(tabs[0]).network
      const left = tabs[0].page.room.leave()
      const flushed = ann.provider.flush()
      await story.until(() => links.size === 0)
      await story.settle(left, defaultTiming.lease + 1_000)
      expect(await flushed).toEqual({ pages: [], keepers: [] })
    },
  )

  it.each(everyNth([0, 20, 100, 400], 4, 1))(
    'whose link broke %i ms before leave() still gets the last edit',
    async (ago) => {
      const { story, keeper, tabs } = await keptRoom(`broken ${ago}`, 1)
      const ann = new Editor(tabs[0])
      await story.settle(ann.provider.flush())
      story.sim.ether.block(ann.peerId, keeper.tab.page.peerId, true)
      await story.pass(ago)
      ann.text.insert(0, 'last')
      const stored = tabs[0].page.room.leave().then(() => keeper.disk.textOf('notes'))
      await story.pass(5_000)
      story.heal()
      expect(await story.settle(stored)).toBe('last')
    },
  )

  it.runIf(isThorough).each(inTurns([0], range(60), 9))(
    'has each edit that a flush has confirmed, through broken links, crashes and new providers, seed %i',
    async (seed) => {
      const { story, keeper, tabs } = await keptRoom(`storm ${seed}`, 1 + (seed % 3))
      const prng = story.sim.world.prng.fork('storm')
      const editors = tabs.map((tab) => new Editor(tab))
      const flushes: Promise<void>[] = []
      const missed: string[] = []
      let confirmed = 0
      for (let step = 0; step < 100; step++) {
        const at = prng.pick([...editors.keys()])
        const { tab, doc, provider, text } = editors[at] as Editor
        const word = `[${step}]`
        text.insert(0, `${word}-`)
        const isReplaced = prng.chance(0.2)
        if (isReplaced) provider.destroy()
        const flushed = provider.flush()
        text.delete(word.length, 1)
        flushes.push(
          flushed.then(
            ({ keepers }) => {
              confirmed += keepers.length
              if (keepers.length > 0 && !keeper.disk.textOf('notes').includes(word)) missed.push(word)
            },
            // The bound of a destroyed provider.
            ({ message }) => void expect(message).toContain('no confirmation came'),
          ),
        )
        if (isReplaced) editors[at] = new Editor(tab, { doc })
        if (prng.chance(0.15)) story.sim.ether.breakLinks(tab.page.peerId, prng.pick([keeper.tab, ...tabs]).page.peerId)
        if (prng.chance(0.04)) {
          keeper.tab.crash()
          await story.pass(prng.pick([100, 3_000]))
          keeper.restart()
        }
        await story.pass(prng.pick([1, 20, 200, 1_000]))
      }
      await story.settle(Promise.all(flushes), 60_000)
      await story.settle(Promise.all(editors.map(({ provider }) => provider.flush())), 60_000)
      const texts = new Set([keeper.disk.textOf('notes'), ...editors.map(({ text }) => text.toString())])
      expect([missed, confirmed > 50, texts.size]).toEqual([[], true, 1])
      expect([...texts][0]).toMatch(/^(\[\d+\]){100}$/)
    },
  )

  it('shares a document with a second keeper, and both close it', async () => {
    const { story, keeper, tabs } = await keptRoom('two', 1)
    const second = new Keeper(story)
    await story.pass(3_000)
    const ann = new Editor(tabs[0])
    ann.text.insert(0, 'twice')
    expect((await story.settle(ann.provider.flush())).keepers).toHaveLength(2)
    ann.provider.destroy()
    await story.pass(1_000)
    for (const one of [keeper, second])
      expect([one.disk.textOf('notes'), one.documents.openCount]).toEqual(['twice', 0])
  })

  it('without yjs holds up nothing', async () => {
    const { story, keeper, tabs } = await keptRoom('no yjs', 1)
    keeper.yjs = null
    const ann = new Editor(tabs[0])
    await textWhenSynced(story, ann)
    expect([await story.settle(ann.provider.flush(), 1_000), ann.errors]).toEqual([{ pages: [], keepers: [] }, []])
  })

  it.each(
    everyNth(
      [
        ['a document above its limit', { name: 'LimitExceededError', limit: 'documentBytes' }],
        ['a write on a full disk', { name: 'StorageError', reason: 'quota' }],
      ],
      2,
      1,
    ),
  )('refuses %s by name, and stores it by itself once it can', async (title, error) => {
    const { story, keeper, tabs } = await keptRoom(title, 2)
    keeper.limits.documentBytes = 10_000
    const [ann, bob, other] = [new Editor(tabs[0]), new Editor(tabs[1]), new Editor(tabs[0], { name: 'other' })]
    ann.text.insert(0, 'fits')
    await story.settle(ann.provider.flush())
    keeper.disk.isFull = 'reason' in error
    ann.text.insert(4, 'x'.repeat(keeper.disk.isFull ? 1_000 : 20_000))
    await expect(story.settle(ann.provider.flush(), 2_000)).rejects.toMatchObject(error)
    const twin = new Editor(tabs[0])
    await story.pass(60_000)
    expect([ann.errors, bob.errors, twin.errors]).toMatchObject([[error], [error], [error]])
    expect([bob.text.length, ann.provider.synced, keeper.disk.textOf('notes')]).toEqual([ann.text.length, true, 'fits'])
    keeper.disk.isFull = false
    other.text.insert(0, 'goes on')
    expect((await story.settle(other.provider.flush(), 2_000)).keepers).toHaveLength(1)
    ann.text.delete(5, ann.text.length - 5)
    await story.until(() => keeper.disk.textOf('notes') === 'fitsx', 120_000)
    expect((await story.settle(ann.provider.flush(), 2_000)).keepers).toHaveLength(1)
    expect(keeper.lines).toHaveLength(1)
  })

  it('tries a refused document again for a flush, however long it was refused', async () => {
    const { story, keeper, tabs } = await keptRoom('trimmed', 1)
    keeper.limits.documentBytes = 1_000
    const ann = new Editor(tabs[0])
    ann.text.insert(0, 'x'.repeat(2_000))
    await story.pass(100_000)
    ann.text.delete(0, 1_999)
    await story.settle(ann.provider.flush(), 1_000)
    expect(keeper.disk.textOf('notes')).toBe('x')
  })

  it.runIf(isThorough)('refuses the names beyond its limit, and goes on with the others', async () => {
    const { story, keeper, tabs } = await keptRoom('names', 3)
    keeper.limits.documents = 100
    const ann = new Editor(tabs[0])
    ann.text.insert(0, 'a')
    await story.settle(ann.provider.flush())
    for (const tab of tabs.slice(1))
      for (let i = 0; i < 1_000; i++) tab.page.room.channel(`yjs/document/${tab.name}${i}`).listen(() => {})
    await story.pass(3_000)
    const late = new Editor(tabs[0], { name: 'late' })
    await expect(story.settle(late.provider.flush())).rejects.toMatchObject({ limit: 'documents', value: 100 })
    ann.text.insert(0, 'b')
    await story.settle(ann.provider.flush(), 2_000)
    expect([keeper.disk.textOf('notes'), keeper.documents.openCount, keeper.disk.count]).toEqual(['ba', 100, 1])
    for (const tab of tabs.slice(1)) tab.close()
    await story.pass(20_000)
    expect((await story.settle(late.provider.flush())).keepers).toHaveLength(1)
  })

  it.runIf(isThorough)('outlives cut and changed updates and requests, and stores what can be read again', async () => {
    const { story, keeper, tabs } = await keptRoom('damage', 2)
    const ann = new Editor(tabs[0], { name: 'sound' })
    const valid = fc.string({ minLength: 1 }).map((text) => {
      const doc = new Y.Doc()
      doc.clientID = text.length
      doc.getMap('other').set(text, [text, 1])
      doc.getText('text').insert(0, text)
      doc.getText('text').insert(1, text)
      doc.getText('text').delete(0, 1)
      return Y.encodeStateAsUpdate(doc)
    })
    const { room } = tabs[1].page
    const to = keeper.tab.page.peerId
    const drawn = await fc.sample(fc.array(fc.oneof(cut(valid), changed(valid)), { minLength: 8 }), { numRuns: 30 })
    for (const [i, updates] of drawn.entries()) {
      const channel = room.channel(`yjs/document/${i}`)
      const stop = channel.listen(() => {})
      for (const data of updates) {
        await story.pass(100)
        for (const type of ['update', 'ask', 'hash', 'flush']) void channel.send({ type, data, question: 0 }, { to })
      }
      await story.pass(100)
      stop()
    }
    for (const request of [
      null,
      7,
      { type: 'open' },
      { type: 'import', answerTo: 'x', document: { name: 'x', updates: [7] } },
    ])
      void room.channel('yjs/keeper').send(request)
    ann.text.insert(0, 'goes on')
    await story.settle(ann.provider.flush(), 2_000)
    await story.pass(1_000)
    expect([keeper.disk.textOf('sound'), keeper.documents.openCount, ann.errors]).toEqual(['goes on', 1, []])
    expect(keeper.lines.filter((line) => line.includes('damaged')).length).toBeGreaterThan(50)
  })

  it('tells of a stored update that Yjs cannot read, and keeps the others', async () => {
    const { story, keeper, tabs } = await keptRoom('stored damage', 1)
    const doc = new Y.Doc()
    doc.getText('text').insert(0, 'rest')
    keeper.disk.stored.set('notes', [Y.encodeStateAsUpdate(doc), Uint8Array.of(9, 9, 9)])
    const ann = new Editor(tabs[0])
    expect(await textWhenSynced(story, ann)).toBe('rest')
    expect(ann.errors).toMatchObject([{ name: 'StorageError', message: expect.stringContaining('was damaged') }])
    await story.settle(ann.provider.flush())
    expect(keeper.disk.textOf('notes')).toBe('rest')
  })
})
