import { randomBytes } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { Doc } from 'yjs'
import { everyNth, range } from '../../../test/thorough.js'
import { ComityProvider } from '../../yjs/index.js'
import { mailbox } from '../index.js'
import { planWitnessedTrip } from '../test-trip.js'

/** The photo takes 10 s on the line. */
const [photoBytes, bytesPerMs] = [200_000, 20]
const photo = new Uint8Array(randomBytes(photoBytes))
const isPhoto = (bytes: unknown) => Buffer.from(photo).equals(bytes as Uint8Array)
const quarters = range(4)

async function onSlowLine() {
  const trip = await planWitnessedTrip()
  /** The bytes of each large `put` so far. */
  const large: number[] = []
  trip.doubles.mailbox.uploadRate = (_, bytes) => {
    if (bytes > photoBytes / 2) large.push(bytes)
    return bytesPerMs
  }
  type Person = Awaited<ReturnType<typeof trip.enter>>
  /** Resolves with the lock's token, and the ms that it took. */
  async function lock({ room }: Person): Promise<[token: number, took: number]> {
    let token = 0
    void room.locks.request('door', (hold) => {
      token = hold?.token ?? 0
    })
    const took = await trip.until(() => token > 0)
    return [token, took]
  }
  async function album({ room }: Person) {
    const provider = new ComityProvider(room, 'album', new Doc())
    await trip.done(provider.loaded)
    return provider.doc.getMap()
  }
  /** A value has at most 64 KiB, so the bytes get four keys. */
  const keep = ({ room }: Person, name: string, bytes = photo) =>
    trip.done(
      Promise.all(quarters.map((i) => room.store.set(`${name}/${i}`, bytes.slice(i * 50_000, (i + 1) * 50_000)))),
    )
  /** What the store of a newcomer has. */
  async function saved(): Promise<[hasPhoto: boolean, others: Record<string, unknown>]> {
    const all = await (await trip.enter('zoe')).store()
    const others = Object.entries(all).filter(([key]) => !key.startsWith('photo/'))
    return [isPhoto(Buffer.concat(quarters.map((i) => all[`photo/${i}`] as Uint8Array))), Object.fromEntries(others)]
  }
  return { ...trip, large, lock, album, keep, saved }
}

describe("[X4] [X13] a lone page's lock beside a large upload", () => {
  const cases = [0, 5_000].flatMap((notes) => range(45, 0, 250).map((after) => [notes, after] as const))

  it.each(everyNth(cases, 49))(
    'in a room of %i bytes passes the photo of a document %i ms later',
    async (notes, after) => {
      const { enter, network, large, lock, album } = await onSlowLine()
      const ann = await enter('ann')
      const photos = await album(ann)
      await ann.set('notes', new Uint8Array(randomBytes(notes)))
      await ann.saved()
      photos.set('beach', photo)
      await network.advance(after)
      const [token, took] = await lock(ann)
      expect(took).toBeLessThan(3_000)
      if (after < 8_000) expect(ann.status.current.state).toBe('sending')
      await ann.saved()
      await ann.crash()
      const ben = await enter('ben')
      expect([isPhoto((await album(ben)).get('beach')), large.length, ben.status.current.error]).toEqual([
        true,
        1,
        undefined,
      ])
      expect((await lock(ben))[0]).toBeGreaterThan(token)
    },
  )

  it('is in the box with the saved documents, if the page ends before its photo is', async () => {
    const { enter, network, lock, album, done } = await onSlowLine()
    const ann = await enter('ann')
    const photos = await album(ann)
    photos.set('title', 'Porto')
    await ann.saved()
    photos.set('beach', photo)
    await network.advance(1_000)
    const unsaved = new Set<number>()
    ann.room.unsaved.subscribe((count) => void unsaved.add(count))
    const [[token], ticket] = [await lock(ann), await done(ann.room.counter('tickets').add(1))]
    await network.advance(1_000)
    expect([unsaved.has(0), ann.status.current.state]).toEqual([false, 'sending'])
    await ann.crash()
    const ben = await enter('ben')
    expect([[...(await album(ben)).keys()], await done(ben.room.counter('tickets').add(1))]).toEqual([
      ['title'],
      ticket + 1,
    ])
    expect((await lock(ben))[0]).toBeGreaterThan(token)
  })

  it('waits for a photo in the store, which its copy needs', async () => {
    const { enter, network, lock, large, keep, saved } = await onSlowLine()
    const ann = await enter('ann')
    await keep(ann, 'photo')
    await network.advance(1_000)
    await lock(ann)
    await ann.crash()
    expect([await saved(), large.length]).toEqual([[true, {}], 1])
  })

  it.each(everyNth(range(45, 0, 250), 45, 10))(
    'and a write pass the rewrite of a saved photo after %i ms',
    async (after) => {
      const { enter, network, large, lock, done, until, doubles, keep, saved } = await onSlowLine()
      const other = new Uint8Array(randomBytes(photoBytes))
      const ann = await enter('ann')
      void ann.room.store.set('other/4', new Uint8Array(randomBytes(20_000)))
      await keep(ann, 'photo')
      await keep(ann, 'other', other)
      await ann.saved()
      large.length = 0
      await done(Promise.all(range(5).map((i) => ann.room.store.delete(`other/${i}`))))
      await until(() => large.length > 0)
      await network.advance(after)
      expect((await lock(ann))[1]).toBeLessThan(3_000)
      await ann.set('city', 'Porto')
      expect(await ann.saved()).toBeLessThan(3_000)
      await network.advance(20_000)
      await ann.crash()
      const stored = [...doubles.mailbox.boxes.values()].flatMap((box) => [...box.values()])
      expect([large.length, Buffer.concat(stored).length < 1.1 * photoBytes]).toEqual([1, true])
      expect(await saved()).toEqual([true, { city: 'Porto' }])
    },
  )
})

describe('[X4] a large copy whose upload breaks', () => {
  const cases = [true, false].flatMap((changes) =>
    [1_000, 40_000].flatMap((gap) => range(10, 1_000, 1_000).map((after) => [gap, after, changes] as const)),
  )

  it.each(everyNth(cases, 21, 13))(
    'for %i ms after %i ms goes on as the same bytes (changes: %s)',
    async (gap, after, changes) => {
      const { enter, network, doubles, until, keep, saved } = await onSlowLine()
      const ann = await enter('ann', changes ? {} : { mailbox: mailbox('/signal', { changes }) })
      await ann.saved()
      const [begins, arrivals]: [number[], number[]] = [[], []]
      doubles.mailbox.uploadRate = (_, bytes) => begins.push(bytes) && bytesPerMs
      doubles.mailbox.onput = (_, { length }) => arrivals.push(length)
      await keep(ann, 'photo')
      await network.advance(after)
      network.goOffline('ann')
      // A new seal would have this, and so be longer.
      await ann.set('notes', new Uint8Array(randomBytes(1_000)))
      await network.advance(gap)
      network.goOnline('ann')
      await until(() => arrivals.length > 0)
      expect(arrivals[0]).toBe(begins[0])
      await ann.saved()
      await ann.crash()
      expect(await saved()).toEqual([true, { notes: expect.any(Uint8Array) }])
    },
  )

  it('reports a box that fails after the gap, and pauses between its tries', async () => {
    const { enter, network, doubles, keep, large } = await onSlowLine()
    const ann = await enter('ann')
    await keep(ann, 'photo')
    await network.advance(2_000)
    network.goOffline('ann')
    await network.advance(20_000)
    doubles.mailbox.uploadRate = (_, bytes) => large.push(bytes) && 1_000
    doubles.mailbox.passes = ({ call }) => call !== 'put'
    network.goOnline('ann')
    await network.advance(20_000)
    expect([ann.status.current.state, large.length < 10]).toEqual(['unreachable', true])
  })

  it('is given up for the work that another page has saved meanwhile', async () => {
    const { enter, visit, network, doubles, keep, saved } = await onSlowLine()
    const ann = await enter('ann')
    await ann.set('city', 'Faro')
    await ann.saved()
    await keep(ann, 'photo')
    await network.advance(2_000)
    network.goOffline('ann')
    await network.advance(40_000)
    await visit('ben', ({ set }) => set('city', 'Porto'))
    doubles.mailbox.uploadRate = Number.POSITIVE_INFINITY
    network.goOnline('ann')
    await network.advance(5_000)
    await ann.saved()
    await ann.crash()
    expect(await saved()).toEqual([true, { city: 'Porto' }])
  })
})
