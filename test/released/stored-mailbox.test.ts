/** The sealed copies of a release (`record-mailbox.ts`), opened by new browsers with today's code. */
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it, onTestFinished } from 'vitest'
import { Doc } from 'yjs'
import type { Room } from '../../src/client/room.js'
import { todaysPages } from './mailbox-code.js'
import { type Copies, type RecordedMailbox, rules, Trip } from './stored-mailbox.js'

const { ComityProvider, observeMailbox, replicate } = todaysPages

function tripWith(copies: Copies, secret?: string): Trip {
  const trip = new Trip(todaysPages, copies, { secret })
  onTestFinished(() => trip.network.close())
  return trip
}

/** The app's own keys, without those of its game. */
async function storeOf(trip: Trip, room: Room) {
  const entries = await trip.done(room.store.entries(''))
  return Object.fromEntries(
    entries.filter(({ key }) => !key.startsWith('reducer/')).map(({ key, value }) => [key, value]),
  )
}

describe.each(['0.11.0', '0.12.0', '0.15.0'])('the mailbox of %s', (release) => {
  const file = new URL(`mailbox-${release}.json.gz`, import.meta.url)
  const recorded: RecordedMailbox = JSON.parse(gunzipSync(readFileSync(file)).toString())

  it.each(['private', 'open'] as const)('[X1] gives a newcomer the whole %s room, and takes its work', async (kind) => {
    const trip = tripWith(recorded[kind], kind === 'private' ? recorded.secret : undefined)
    // The second visitor reads the copy with which the first has replaced the recorded one.
    for (const [i, user] of ['eve', 'fay'].entries()) {
      const { room, end } = await trip.enter(user)
      const [provider, game] = [new ComityProvider(room, 'notes', new Doc()), replicate(room, 'chess', rules)]
      const variables = ['title', 'packed/ann', 'packed/ben'].map((name) => room.variable(name))
      await trip.done(Promise.all([provider, game, ...variables].map(({ loaded }) => loaded)))
      expect(await storeOf(trip, room)).toEqual({
        'seat/ann': { row: 1 },
        'seat/ben': { row: 2 },
        photo: new Uint8Array([0, 10, 255]),
      })
      expect(variables.map(({ current }) => current)).toEqual(['Trip of ben', true, true])
      expect(game.current).toEqual(['move of ann', 'move of ben'])
      expect(provider.doc.getText().toString()).toBe('Bring boots and a map')
      expect(await trip.done(room.counter('tickets').add(1))).toBe(21 + i)
      expect(await trip.done(room.locks.request('plan', ({ token }) => token))).toBeGreaterThan(recorded.tokens[kind])
      expect([room.unmerged.current, observeMailbox(room).current.error]).toEqual([[], undefined])
      await end()
      provider.destroy()
      expect(Object.keys(trip.copies).filter((id) => id in recorded[kind])).toEqual([])
    }
  })

  /** What a newcomer has when the room is at rest. */
  async function visit(copies: Copies) {
    const trip = tripWith(copies)
    const { room, end } = await trip.enter('eve')
    const game = replicate(room, 'chess', rules)
    await trip.done(Promise.all([game.loaded, room.unmerged.loaded]))
    await trip.network.settle()
    const { city, ...keys } = await storeOf(trip, room)
    expect([keys, [...game.current].sort()]).toEqual([{ ben: 1, cat: 1 }, ['first', 'move of ben', 'move of cat']])
    const listed = room.unmerged.current.map(({ value }) => value)
    await end()
    expect(Object.keys(trip.copies).filter((id) => id in copies)).toEqual([])
    return { city, listed }
  }

  it('[X3] has two histories, which a newcomer merges', async () => {
    expect(Object.keys(recorded.parted)).toHaveLength(2)
    const { city, listed } = await visit(recorded.parted)
    expect([city, ...listed].sort()).toEqual(['city of ben', 'city of cat'])
  })

  it('[N4] has receipts, so a carried copy that turns up again lists no conflict twice', async () => {
    const { city } = await visit(recorded.carried)
    expect(city).toMatch(/^city of /)
    expect(await visit({ ...recorded.parted, ...recorded.carried })).toEqual({ city, listed: [] })
  })
})
