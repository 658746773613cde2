/** A release's sealed copies with lasting votes (`record-lasting.ts`), opened by new browsers with today's code. */
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it, onTestFinished } from 'vitest'
import { type Content, keysOf, unseal } from '../../src/mailbox/copies/seal.js'
import { roomKeysOf } from '../../src/shared/secret.js'
import { todaysPages } from './mailbox-code.js'
import { type Copies, match, type RecordedLasting, Trip } from './stored-mailbox.js'

describe.each(['0.13.0'])('the box of %s', (release) => {
  const file = new URL(`lasting-${release}.json.gz`, import.meta.url)
  const { secret, seed, voted, apart, ofOlder }: RecordedLasting = JSON.parse(gunzipSync(readFileSync(file)).toString())

  async function enter(copies: Copies, user: string) {
    const trip = new Trip(todaysPages, copies, { secret })
    onTestFinished(() => trip.network.close())
    const { room, end } = await trip.enter(user)
    const barrier = room.barrier<string>('match', match)
    const view = barrier.observe()
    await trip.done(Promise.all([view.loaded, room.unmerged.loaded]))
    await trip.network.settle()
    const entries = await trip.done(room.store.entries(''))
    const store = Object.fromEntries(entries.map(({ key, value }) => [key, value]))
    return { trip, room, end, barrier, view, store }
  }

  /** The content of a box's only copy. */
  async function open(copies: Copies): Promise<Content> {
    const { key } = await keysOf('trip', (await roomKeysOf('trip', secret))?.linkKey)
    const [text = '', ...others] = Object.values(copies)
    expect(others).toEqual([])
    return (await unseal(new Uint8Array(Buffer.from(text, 'base64')), key)) as Content
  }

  it('[S19] has a result and a vote, with which a newcomer passes the next phase', async () => {
    const { trip, room, barrier, view, store } = await enter(voted, 'ben')
    expect([store, room.unmerged.current]).toEqual([{ title: 'Match', seat: 'ann' }, []])
    expect(view.current).toMatchObject({
      phase: 2,
      parties: [{ user: 'ann', state: 'arrived' }],
      last: { seed, values: new Map(Object.entries({ ann: 'rock', ben: 'paper' })) },
    })
    const { phase, values } = await trip.done(barrier.wait({ value: 'paper' }))
    expect([phase, Object.fromEntries(values)]).toEqual([2, { ann: 'scissors', ben: 'paper' }])
  })

  it('[S19][X3] has one vote in each of two histories, and their merge passes the phase', async () => {
    const { phase, last } = (await enter({ ...voted, ...apart }, 'eve')).view.current
    expect([phase, Object.fromEntries(last?.values ?? [])]).toEqual([3, { ann: 'scissors', ben: 'rock' }])
  })

  it("[X7] has a stamp that ends with !8, so it leads a later copy of 0.12.0. Today's stamp ends so too", async () => {
    const [own, its] = [await open(voted), await open(ofOlder)]
    expect(its.generation).toBeGreaterThan(own.generation)
    const { trip, room, end, store } = await enter({ ...ofOlder, ...voted }, 'eve')
    expect(store).toEqual({ title: 'Match', seat: 'ann', more: 19 })
    expect(room.unmerged.current).toMatchObject([{ key: 'seat', value: 'cat' }])
    await end()
    for (const { stamp } of [own, await open(trip.copies)]) expect(stamp).toMatch(/,!8$/)
  })
})
