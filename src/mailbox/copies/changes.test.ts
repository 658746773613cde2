import { randomBytes } from 'node:crypto'
import { describe, expect, it, onTestFinished } from 'vitest'
import { Doc } from 'yjs'
import { everyNth, isThorough } from '../../../test/thorough.js'
import { replicate } from '../../reducer/index.js'
import { roomKeysOf } from '../../shared/secret.js'
import { ComityProvider } from '../../yjs/index.js'
import { mailbox } from '../index.js'
import { planTrip, TestStorage } from '../test-trip.js'
import { sizes } from './listing.js'
import { keysOf, unseal } from './seal.js'

const photo = (bytes: number) => new Uint8Array(randomBytes(bytes))
const hex = (bytes: unknown) => Buffer.from(bytes as Uint8Array).toString('hex')

async function withChanges() {
  const storage = new TestStorage()
  const trip = await planTrip(storage)
  const { key } = await keysOf('trip', (await roomKeysOf('trip', trip.secret))?.linkKey)
  const versions = () => [...new Set([...storage.copies.values()].map(([version]) => version))]
  /** Whether any stored copy has these bytes, also one that no reader needs. */
  async function holds(bytes: Uint8Array | string): Promise<boolean> {
    const all = await Promise.all([...storage.copies.values()].map((copy) => unseal(copy, key)))
    const text = JSON.stringify(all, (_key, value) => (ArrayBuffer.isView(value) ? hex(value) : value))
    return text.includes(hex(typeof bytes === 'string' ? Buffer.from(bytes) : bytes.subarray(0, 20)))
  }
  /** The bytes that cross the line meanwhile. */
  async function traffic(work: () => Promise<unknown>) {
    const { up, down } = storage.bytes
    await work()
    return { up: storage.bytes.up - up, down: storage.bytes.down - down }
  }
  return { ...trip, storage, versions, holds, traffic }
}

/** Ann has saved a photo of 60 KB. */
async function largeRoom() {
  const [trip, first] = [await withChanges(), photo(60_000)]
  await trip.visit('ann', ({ set }) => set('photo', first))
  return { ...trip, first }
}

describe('[X11] a room with changes', () => {
  it('keeps version 1 while it is small', async () => {
    const { visit, versions, storage } = await withChanges()
    await visit('ann', ({ set }) => set('photo', photo(1_500)))
    expect([versions(), storage.copies.size]).toEqual([[1], 1])
  })

  it('sends and loads a small change in 2 KB, and a page without the option takes part', async () => {
    const { visit, enter, storage, versions, traffic, first } = await largeRoom()
    await visit('ben', async () => {})
    expect((await traffic(() => visit('ann', ({ set }) => set('city', 'Porto')))).up).toBeLessThan(2_000)
    expect((await traffic(() => visit('ben', ({ set }) => set('day', 'Monday')))).down).toBeLessThan(2_000)
    const cat = await enter('cat', { mailbox: mailbox(storage, { changes: false }) })
    await cat.set('car', 'red')
    await cat.saved()
    await cat.crash()
    const { photo, ...rest } = await visit('dan', ({ store }) => store())
    expect([rest, hex(photo) === hex(first), versions()]).toEqual([
      { city: 'Porto', day: 'Monday', car: 'red' },
      true,
      [2],
    ])
  })

  it('keeps few copies for a typist, whose last change outlives a tab that closes after 1 s', async () => {
    const { enter, visit, storage, network } = await largeRoom()
    const ann = await enter('ann')
    let most = 0
    for (let i = 0; i < 40; i++) {
      await network.advance(1_100)
      await ann.set(`line/${i}`, photo(400))
      most = Math.max(most, storage.copies.size)
    }
    // After this a copy has just gone out, so the next one is due in 2 s.
    await ann.saved()
    await ann.set('last', 1)
    await network.advance(1_000)
    expect(ann.room.unsaved.current).toBe(1)
    ann.page.close()
    await ann.crash()
    expect([Object.keys(await visit('ben', ({ store }) => store())).length, most <= 10]).toEqual([42, true])
  })

  it('splits a change above the limit of a copy', async () => {
    const usual = sizes.copy
    sizes.copy = 80_000
    onTestFinished(() => {
      sizes.copy = usual
    })
    const { visit, storage, done } = await withChanges()
    const photos = Array.from({ length: 10 }, () => photo(20_000))
    for (const from of [0, 5])
      await visit('ann', ({ room }) =>
        done(Promise.all(photos.slice(from, from + 5).map((one, i) => room.store.set(`${from + i}`, one)))),
      )
    expect(Math.max(...[...storage.copies.values()].map(({ length }) => length))).toBeLessThanOrEqual(80_000)
    expect(Object.values(await visit('ben', ({ store }) => store())).map(hex)).toEqual(photos.map(hex))
  })

  it('a newcomer reports a torn base, and a member with a cache sends it again', async () => {
    const { visit, open, storage, network, first } = await largeRoom()
    await visit('ann', ({ set }) => set('city', 'Porto'))
    for (const [id, bytes] of storage.copies) if (bytes.length > 60_000) storage.copies.set(id, bytes.slice(0, -9))
    const ben = await open('ben')
    await network.advance(5_000)
    expect(ben.status.current).toMatchObject({ state: 'refused', error: { reason: 'damaged' } })
    await ben.crash()
    await visit('ann', () => network.advance(10_000))
    await visit('cat', async ({ store, status }) => {
      const { photo, city } = await store()
      expect([hex(photo) === hex(first), city, status.current.error]).toEqual([true, 'Porto', undefined])
    })
  })

  it('a member restores a box that has lost a base', async () => {
    const { visit, storage, first } = await largeRoom()
    await visit('ann', ({ set }) => set('city', 'Porto'))
    for (const [id, bytes] of storage.copies) if (bytes.length > 60_000) storage.copies.delete(id)
    expect(await visit('ann', async ({ status }) => status.current.error)).toBeDefined()
    const { photo, city } = await visit('ben', ({ store }) => store())
    expect([hex(photo) === hex(first), city]).toEqual([true, 'Porto'])
  })

  it('drops deleted content when the room has halved, or at the first write after a week', async () => {
    const { visit, holds, network, first, done } = await largeRoom()
    const [second, password] = [photo(34_000), photo(20)]
    const work = (act: Parameters<typeof visit>[1]) =>
      visit('ann', (ann) => act(ann).then(() => network.advance(10_000)))
    await work(({ set }) => set('second', second).then(() => set('password', password)))
    await work(({ room }) => done(room.store.delete('photo')))
    expect([await holds(first), await holds(second)]).toEqual([false, true])
    await work(({ room }) => done(room.store.delete('password')))
    expect(await holds(password)).toBe(true)
    for (let day = 0; day < 7; day++) await network.advance(86_400_000)
    await work(({ set }) => set('city', 'Porto'))
    expect([await holds(password), await holds(second)]).toEqual([false, true])
  })

  it.each(everyNth(['a key', 'a text'], 2))(
    'drops %s at the first visit after a week, also if people only read',
    async (what) => {
      const { visit, holds, network, first, done, traffic } = await largeRoom()
      const password = photo(20)
      type Person = Parameters<Parameters<typeof visit>[1]>[0]
      async function write({ room, set, saved }: Person, value?: Uint8Array): Promise<void> {
        if (what === 'a key') await (value ? set('password', value) : done(room.store.delete('password')))
        else {
          const { doc, loaded } = new ComityProvider(room, 'notes', new Doc())
          await done(loaded)
          doc.getMap().set('password', value)
        }
        // Another copy can rest on this one.
        if (value) await set('notes', photo(5_000))
        await saved()
      }
      async function readAfter(days: number, name: string): Promise<number> {
        for (let day = 0; day < days; day++) await network.advance(86_400_000)
        return (await traffic(() => visit(name, () => network.advance(10_000)))).up
      }
      await visit('ann', (ann) => write(ann, password))
      await visit('ann', write)
      expect([await readAfter(6, 'ben'), await holds(password)]).toEqual([0, true])
      await readAfter(2, 'ben')
      expect([await holds(password), await holds(first)]).toEqual([false, true])
      expect([await readAfter(8, 'ben'), await readAfter(0, 'cat')]).toEqual([0, 0])
    },
  )

  it('a later reader ends a rewrite whose page has closed', async () => {
    const { visit, enter, holds, network, first, done, storage, until } = await largeRoom()
    await visit('ann', ({ set }) => Promise.all([set('second', photo(50_000)), set('third', photo(50_000))]))
    await visit('ann', ({ room }) => done(room.store.delete('photo')))
    for (let day = 0; day < 8; day++) await network.advance(86_400_000)
    const { put } = storage.calls
    const ben = await enter('ben')
    await until(() => storage.calls.put > put)
    await ben.crash()
    expect(await holds(first)).toBe(true)
    await visit('cat', () => network.advance(10_000))
    expect(await holds(first)).toBe(false)
  })
})

describe('[X11] people in documents of their own', () => {
  it.runIf(isThorough)("share the sender's copies, which have each one's last letters", async () => {
    const { enter, visit, storage, network, done } = await withChanges()
    const names = ['ann', 'ben', 'cat', 'dan']
    const people = []
    for (const name of names) {
      const person = await enter(name)
      people.push({ ...person, text: new ComityProvider(person.room, name, new Doc()).doc.getText() })
    }
    await network.settle()
    const { put } = storage.calls
    for (let i = 0; i < 20; i++) {
      for (const { text } of people) text.insert(text.length, `${i % 10}`)
      await network.advance(i === 19 ? 1_000 : 500)
    }
    for (const { page } of people.slice(1)) page.crash()
    await people[0]?.saved()
    expect([storage.calls.put - put <= 8, storage.copies.size]).toEqual([true, 1])
    await people[0]?.crash()
    await visit('eve', async ({ room }) => {
      const providers = names.map((name) => new ComityProvider(room, name, new Doc()))
      await done(Promise.all(providers.map(({ loaded }) => loaded)))
      expect(providers.map(({ doc }) => doc.getText().toString())).toEqual(names.map(() => '0123456789'.repeat(2)))
    })
  })
})

it.runIf(isThorough)(
  "[X4] a game's clock alone sends nothing for 20 s, and goes out when its page leaves",
  async () => {
    const storage = new TestStorage()
    const { enter, visit, network, done } = await planTrip(storage)
    const rules = { initial: 0, reduce: (moves: number, _move: string) => moves + 1 }
    const ann = await enter('ann', { linger: 0 })
    const game = replicate(ann.room, 'chess', rules)
    await done(game.dispatch('e4'))
    await network.settle()
    const { put } = storage.calls
    for (let i = 0; i < 40; i++, await network.advance(500)) game.now()
    expect(storage.calls.put).toBe(put)
    // A grant changes no key either, and its token must not be given again.
    await done(ann.room.locks.request('board', () => {}))
    await network.advance(3_000)
    expect(storage.calls.put).toBeGreaterThan(put)
    for (let i = 0; i < 40; i++, await network.advance(500)) game.now()
    const time = game.now()
    await done(ann.room.leave())
    await ann.crash()
    await visit('ben', async ({ room }) => {
      const next = replicate(room, 'chess', rules)
      await done(next.loaded)
      expect(next.now()).toBeGreaterThan(time - 5_000)
    })
  },
)
