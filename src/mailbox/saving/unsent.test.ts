import { describe, expect, it } from 'vitest'
import { Doc, UndoManager } from 'yjs'
import { everyNth, isThorough } from '../../../test/thorough.js'
import { forget, UnsentWorkError } from '../../index.js'
import { doublesOf } from '../../testing/doubles.js'
import type { MemoryPage } from '../../testing/page.js'
import { ComityProvider } from '../../yjs/index.js'
import { hasUnsentWork, mailbox, observeSaving } from '../index.js'
import { planTrip, TestStorage } from '../test-trip.js'

const password = 'hunter2-hunter2'

/** A trip whose browsers store their documents. */
async function plan(storage = new TestStorage()) {
  const trip = await planTrip(storage)
  const { network, secret, until, done } = trip
  type Person = Awaited<ReturnType<typeof trip.open>>
  doublesOf(network).keepsDocuments = true
  const reach = ({ room }: Person, state: string) => until(() => observeSaving(room).current.state === state)
  const isUnsent = (name: string) => done(network.page(name).hasUnsentWork('trip', { secret }))
  async function open({ room }: Person, name = 'notes', doc = new Doc()) {
    const provider = new ComityProvider(room, name, doc)
    await until(() => provider.synced)
    return provider
  }
  /** A whole visit, which ends with a kill after `saved`. */
  async function visit<T>(name: string, work: (person: Person) => T | Promise<T>): Promise<T> {
    const person = await trip.enter(name)
    const result = await work(person)
    let isSaved = false
    observeSaving(person.room).subscribe(({ state }) => {
      isSaved ||= state === 'saved'
    })
    await until(() => isSaved)
    await person.crash()
    return result
  }
  const read = (name: string, document = 'notes') =>
    visit(name, async (one) => `${(await open(one, document)).doc.getText()}`)
  const exported = (name: string) =>
    visit(name, async ({ room }) => new TextDecoder().decode(await done(room.export())))
  /** Takes Ann's browser offline, or back. The test's storage is not behind her line, so it fails for all meanwhile. */
  function setOnline(isOnline: boolean): void {
    network[isOnline ? 'goOnline' : 'goOffline']('ann')
    storage.before = () => isOnline || Promise.reject(new Error('offline'))
  }
  const boxBytes = () => [...storage.copies.values()].reduce((sum, { length }) => sum + length, 0)
  return { ...trip, storage, setOnline, reach, isUnsent, openNotes: open, visit, read, exported, boxBytes }
}

function noise(bytes: number): Uint8Array {
  const all = new Uint8Array(bytes)
  for (let at = 0; at < bytes; at += 65_536) crypto.getRandomValues(all.subarray(at, at + 65_536))
  return all
}

describe('[X8] deleted content stays out of the box', () => {
  it.each([...(isThorough ? ['online'] : []), 'offline', 'with an UndoManager'])(
    'she deletes a password and 1 MB %s',
    async (how) => {
      const { visit, enter, openNotes, reach, setOnline, exported, read, boxBytes } = await plan()
      const ann = await enter('ann')
      const { doc } = await openNotes(ann)
      if (how === 'with an UndoManager') new UndoManager([doc.getText(), doc.getMap('images')])
      doc.getText().insert(0, `Boots ${password}`)
      await reach(ann, 'saved')
      setOnline(how !== 'offline')
      doc.getMap('images').set('beach', noise(1_000_000))
      doc.getMap('images').delete('beach')
      doc.getText().delete(5, 1 + password.length)
      await reach(ann, how === 'offline' ? 'local' : 'saved')
      await ann.crash()
      setOnline(true)
      await visit('ann', ({ set }) => set('city', 'Porto'))
      expect(boxBytes()).toBeLessThan(5_000)
      expect((await exported('ben')).includes(password)).toBe(false)
      expect(await read('cat')).toBe('Boots')
    },
  )

  it('an open page without the document does not bring it back from an earlier copy', async () => {
    const { visit, enter, openNotes, reach, network, exported } = await plan()
    await visit('ann', async (ann) => (await openNotes(ann)).doc.getText().insert(0, password))
    const ben = await enter('ben')
    await visit('ann', async (ann) => (await openNotes(ann)).doc.getText().delete(0, password.length))
    await network.advance(15_000)
    await ben.set('city', 'Porto')
    await reach(ben, 'saved')
    await ben.crash()
    expect((await exported('cat')).includes(password)).toBe(false)
  })

  it('a document with gc: false keeps its history, also from the disk', async () => {
    const { visit, enter, openNotes, reach, setOnline, exported } = await plan()
    const ann = await enter('ann')
    const { doc } = await openNotes(ann, 'notes', new Doc({ gc: false }))
    setOnline(false)
    doc.getText().insert(0, 'first draft')
    doc.getText().delete(0, 11)
    await reach(ann, 'local')
    await ann.crash()
    setOnline(true)
    await visit('ann', () => {})
    expect(await exported('ben')).toContain('first draft')
  })
})

describe('[X8] the work of earlier visits', () => {
  it.each(everyNth(['alone', 'beside a page that sends'], 2, 1))(
    'has gone out when she returns %s, and sees saved',
    async (how) => {
      const { visit, enter, openNotes, reach, setOnline, read, storage, until } = await plan()
      await visit('ann', ({ set }) => set('city', 'Porto'))
      setOnline(false)
      const offline = await enter('ann')
      await offline.set('day', 'Monday')
      ;(await openNotes(offline)).doc.getText().insert(0, 'Boots')
      await reach(offline, 'local')
      await offline.crash()
      setOnline(true)
      const ben = how === 'alone' ? null : await enter('ben')
      const ann = await enter('ann')
      let atSaved: typeof storage.copies | undefined
      observeSaving(ann.room).subscribe(({ state }) => {
        if (state === 'saved') atSaved ??= new Map(storage.copies)
      })
      await until(() => atSaved)
      for (const one of [ann, ben]) await one?.crash()
      storage.copies = atSaved ?? new Map()
      expect([await visit('cat', ({ store }) => store()), await read('dan')]).toEqual([
        { city: 'Porto', day: 'Monday' },
        'Boots',
      ])
    },
  )

  it('a tab sends the work of another that has died, and is not saved before', async () => {
    const { enter, openNotes, reach, storage, read, isUnsent, network } = await plan()
    const [first, second] = [await enter('ann'), await enter('ann')]
    const { doc } = await openNotes(second)
    await reach(first, 'saved')
    storage.before = (call) => call === 'put' && new Promise(() => {})
    doc.getText().insert(0, 'Boots')
    await network.advance(100)
    expect(observeSaving(first.room).current.state).toBe('saving')
    second.page.crash()
    storage.before = () => {}
    await reach(first, 'saved')
    await first.crash()
    expect([await isUnsent('ann'), await read('ben')]).toEqual([false, 'Boots'])
  })

  it('the edits of a disconnected provider are local, and go out after its end', async () => {
    const { enter, openNotes, reach, read, network } = await plan()
    const ann = await enter('ann')
    const provider = await openNotes(ann)
    provider.disconnect()
    provider.doc.getText().insert(0, 'Boots')
    await network.settle()
    expect(observeSaving(ann.room).current).toMatchObject({ state: 'local', error: { code: 'conflict' } })
    provider.destroy()
    await reach(ann, 'saved')
    await ann.crash()
    expect(await read('ben')).toBe('Boots')
  })

  it('a room that was stored without marks counts as unsent, with all its documents', async () => {
    const { enter, visit, openNotes, network, isUnsent, read } = await plan()
    expect(await isUnsent('ann')).toBe(false)
    const ann = await enter('ann', { mailbox: undefined })
    ;(await openNotes(ann)).doc.getText().insert(0, 'Boots')
    await network.settle()
    await ann.crash()
    expect(await isUnsent('ann')).toBe(true)
    await visit('ann', () => {})
    expect([await isUnsent('ann'), await read('ben')]).toEqual([false, 'Boots'])
  })
})

describe('[X8] the stored mark', () => {
  it('keeps forget from deleting unsent work, until that has gone out', async () => {
    const { enter, visit, network, setOnline, secret, done, isUnsent, reach } = await plan()
    const ann = await enter('ann')
    // A room that has never been saved counts as unsent without any mark.
    await reach(ann, 'saved')
    ann.page.install()
    setOnline(false)
    await ann.set('city', 'Porto')
    await done(ann.room.leave())
    const refusal = await done(forget('trip', { secret, ifSaved: true }).catch((error) => error))
    expect(refusal).toBeInstanceOf(UnsentWorkError)
    expect([refusal.name, await done(hasUnsentWork('trip', { secret }))]).toEqual(['UnsentWorkError', true])
    setOnline(true)
    const back = await enter('ann')
    // The peer that leaves sends this write, and `forget` looks after that.
    await back.set('day', 'Monday')
    void back.room.leave()
    await network.advance(1)
    await done(back.page.forget('trip', { secret, ifSaved: true }))
    expect([await isUnsent('ann'), await visit('ben', ({ store }) => store())]).toEqual([
      false,
      { city: 'Porto', day: 'Monday' },
    ])
    await expect(hasUnsentWork('trip', { secret: 'cut' })).rejects.toMatchObject({ name: 'RoomAuthError' })
    await expect(hasUnsentWork(7 as never)).rejects.toThrow(TypeError)
  })

  it('is clear after saved in a visit that has begun during a forget', async () => {
    const { enter, reach, secret, done, isUnsent, until, storage } = await plan()
    const ann = await enter('ann')
    await reach(ann, 'saved')
    await done(ann.room.leave())
    void ann.page.forget('trip', { secret, ifSaved: true })
    const options = { defaults: '2027-02', secret, signaling: '/signal', mailbox: mailbox(storage) } as const
    const room = await done(ann.page.join('trip', options))
    await until(() => observeSaving(room).current.state === 'saved')
    expect(await isUnsent('ann')).toBe(false)
  })

  it('is never clear wrongly, at whichever instant of a busy time the browser is killed', async () => {
    const { enter, visit, openNotes, reach, network, isUnsent } = await plan()
    const seen = new Set<boolean>()
    for (const after of [0, 1, 3, 6, 12, 100, 300, 310, 330, 360, 1_000, 2_290, 2_320, 2_400]) {
      const ann = await enter('ann')
      const { doc } = await openNotes(ann)
      await reach(ann, 'saved')
      await network.advance(2_000)
      const work = (key: string): void => {
        doc.getText().insert(0, `${key} `)
        void ann.room.store.set(key, 1).catch(() => {})
      }
      work(`a${after}`)
      await network.advance(Math.min(after, 305))
      if (after > 305) work(`b${after}`)
      await network.advance(Math.max(0, after - 305))
      await ann.crash()
      const isMarked = await isUnsent('ann')
      seen.add(isMarked)
      if (isMarked) continue
      const look = async (one: Omit<typeof ann, 'took'>) => [
        await one.store(),
        `${(await openNotes(one)).doc.getText()}`,
      ]
      const inBox = await visit(`newcomer ${after}`, look)
      expect(await visit('ann', look)).toEqual(inBox)
    }
    expect([...seen].sort()).toEqual([false, true])
  })
})

describe('[X8] a page that has missed a visit', () => {
  /** Ann has no link to Ben, while he comes, writes and leaves. */
  async function missVisit() {
    const trip = await plan()
    const ann = await trip.enter('ann')
    await ann.set('city', 'Porto')
    await trip.reach(ann, 'saved')
    trip.network.partition(['ann'])
    await trip.visit('ben', async (ben) => {
      ;(await trip.openNotes(ben)).doc.getText().insert(0, 'Boots')
      await ben.set('note', 'of Ben')
    })
    trip.network.heal()
    await trip.network.advance(3_000)
    return { ...trip, ann }
  }

  it('reads the box before it exports', async () => {
    const { ann, done } = await missVisit()
    const text = new TextDecoder().decode(await done(ann.room.export()))
    expect([text.includes('of Ben'), text.includes('Boots')]).toEqual([true, true])
  })

  it('reads the box before a provider is synced', async () => {
    const { ann, storage, until, network } = await missVisit()
    storage.before = () =>
      new Promise((resolve) => void doublesOf(network).world.after(500, 'slow box', () => resolve(0)))
    const provider = new ComityProvider(ann.room, 'notes', new Doc())
    await until(() => provider.synced)
    expect(`${provider.doc.getText()}`).toBe('Boots')
  })

  it('reads the box when it is shown', async () => {
    const { ann, network } = await missVisit()
    for (const visible of [false, true]) (ann.page as MemoryPage).setCondition({ visible, phone: false, frozen: false })
    await network.advance(5_000)
    expect(await ann.store()).toEqual({ city: 'Porto', note: 'of Ben' })
  })

  it('exports and syncs without a server', async () => {
    const { enter, openNotes, network, storage, done, until } = await plan()
    const [ann, ben] = [await enter('ann'), await enter('ben')]
    ;(await openNotes(ann)).doc.getText().insert(0, 'Boots')
    await network.settle()
    storage.before = () => new Promise(() => {})
    network.stopServer()
    await network.advance(100)
    const provider = new ComityProvider(ben.room, 'notes', new Doc())
    expect(await until(() => provider.synced)).toBeLessThan(1_000)
    expect(new TextDecoder().decode(await done(ben.room.export()))).toContain('Boots')
  })

  it('the provider of a new device without a server waits for the room', async () => {
    const { visit, open, openNotes, network, until, storage } = await plan()
    await visit('ann', async (ann) => (await openNotes(ann)).doc.getText().insert(0, 'Boots'))
    network.stopServer()
    storage.before = () => Promise.reject(new Error('down'))
    const provider = new ComityProvider((await open('ben', { create: false })).room, 'notes', new Doc())
    await network.advance(20_000)
    expect(provider.synced).toBe(false)
    storage.before = () => {}
    network.startServer()
    await until(() => provider.synced)
    expect(`${provider.doc.getText()}`).toBe('Boots')
  })
})
