/** What a release has stored of work that was under way (`record-waiting.ts`), in today's code. */
import { readFileSync } from 'node:fs'
import { deserialize } from 'node:v8'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { Room } from '../../src/client/room.js'
import type { EndedStore, Merges } from '../../src/contract/merges.js'
import { observeSaving } from '../../src/mailbox/index.js'
import { replicate } from '../../src/reducer/index.js'
import type { SimBrowser } from '../../src/simulation/doubles/browser.js'
import { doublesOf } from '../../src/testing/doubles.js'
import { todaysPages } from './mailbox-code.js'
import type { RecordedWaiting } from './record-waiting.js'
import { type Copies, match, shortRules, Trip } from './stored-mailbox.js'

describe.each(['0.14.0', '0.15.0', '0.16.0'])('%s has left', (release) => {
  const file = new URL(`waiting-${release}.v8.gz`, import.meta.url)
  const { secret, tunnel, refused, forked }: RecordedWaiting = structuredClone(
    deserialize(gunzipSync(readFileSync(file))),
  )

  function plan(copies: Copies) {
    const trip = new Trip(todaysPages, copies, { secret })
    onTestFinished(() => trip.network.close())
    const lastBrowser = () => doublesOf(trip.network).seats().at(-1)?.browser as SimBrowser
    const storeOf = async ({ store }: Room) =>
      Object.fromEntries((await trip.done(store.entries(''))).map(({ key, value }) => [key, value]))

    /** Ann visits the room once. `change` then gives her browser what the release has stored, and she returns. */
    async function returnAfter(change: (browser: SimBrowser) => unknown): Promise<Room> {
      const first = await trip.enter('ann')
      const browser = lastBrowser()
      await first.end()
      await change(browser)
      return (await trip.enter('ann')).room
    }
    return { trip, lastBrowser, storeOf, returnAfter }
  }

  describe('a mark with `waiting`', () => {
    const addMark = ({ marks }: SimBrowser) => marks.stored.set('unsent:askable:ended', tunnel.mark)
    const listed = ({ unmerged }: Room) => unmerged.current.map(({ key, value, reason }) => [key, value, reason]).sort()
    const copied = { note: 'new', list: 'old 1 2', text: 'ab' }

    it('[X10] whose writes the next visit copies', async () => {
      const { trip, lastBrowser, storeOf, returnAfter } = plan(tunnel.copies)
      const room = await returnAfter(addMark)
      await trip.until(() => observeSaving(room).current.state === 'saved')
      expect([await storeOf(room), listed(room)]).toEqual([
        { ...copied, city: 'of Ann', hotel: 'of Ann', fenced: 1 },
        [],
      ])
      expect([...lastBrowser().marks.stored.keys()]).not.toContain('unsent:askable:ended')
    })

    it('[X10] whose transaction and fenced write are listed after another change, and whose updates count once', async () => {
      const { trip, storeOf, returnAfter } = plan(tunnel.copies)
      const room = await returnAfter(async (browser) => {
        const ben = await trip.enter('ben')
        await trip.done(ben.room.store.set('city', 'of Ben'))
        await trip.done(ben.room.store.set('list', 'old 1'))
        await ben.end()
        addMark(browser)
      })
      await trip.until(() => observeSaving(room).current.error?.code === 'conflict')
      expect(await storeOf(room)).toEqual({ ...copied, city: 'of Ben' })
      expect(listed(room)).toEqual([
        ['city', 'of Ann', 'changed'],
        ['fenced', 1, 'conditional'],
        ['hotel', 'of Ann', 'conditional'],
      ])
    })

    it.runIf(release !== '0.14.0')(
      '[X10] whose `after` keeps a sent write from coming back after its undoing',
      async () => {
        const { trip, storeOf, returnAfter } = plan(tunnel.copies)
        const room = await returnAfter(async (browser) => {
          const ben = await trip.enter('ben')
          for (const value of ['new', 'old']) await trip.done(ben.room.store.set('note', value))
          await ben.end()
          addMark(browser)
        })
        await trip.until(() => observeSaving(room).current.error?.code === 'conflict')
        expect(await storeOf(room)).toMatchObject({ ...copied, note: 'old' })
        expect(listed(room)).toContainEqual(['note', 'new', 'changed'])
      },
    )

    it('[S19] whose vote and withdrawal count', async () => {
      const { trip, returnAfter } = plan(tunnel.copies)
      async function arrivedAt(room: Room, name: string): Promise<unknown[]> {
        const view = room.barrier(name, match).observe()
        await trip.done(view.loaded)
        await trip.network.settle()
        return view.current.parties.filter(({ state }) => state === 'arrived').map(({ user }) => user)
      }
      const room = await returnAfter(async (browser) => {
        const ben = await trip.enter('ben')
        expect([await arrivedAt(ben.room, 'match'), await arrivedAt(ben.room, 'undone')]).toEqual([[], ['ann']])
        await ben.end()
        addMark(browser)
      })
      expect([await arrivedAt(room, 'match'), await arrivedAt(room, 'undone')]).toEqual([['ann'], []])
      const ben = await trip.enter('ben')
      const { values } = await trip.done(ben.room.barrier('match', match).wait({ value: 'paper' }))
      expect(Object.fromEntries(values)).toEqual({ ann: 'rock', ben: 'paper' })
    })
  })

  it('[X8] a stored move with `isDropped`, which is no unsent work and stays in `dropped`', async () => {
    expect(Object.values(refused.texts)).toEqual([expect.stringContaining('"isDropped":true')])
    const { trip, returnAfter } = plan(refused.copies)
    const room = await returnAfter(({ textStorage }) => {
      for (const [key, text] of Object.entries(refused.texts)) textStorage.stored.set(key, text)
    })
    await trip.until(() => observeSaving(room).current.state === 'saved')
    expect(await trip.done(trip.network.page('ann').hasUnsentWork('trip', { secret }))).toBe(false)
    const game = replicate(room, 'chess', shortRules)
    await trip.until(() => game.dropped.length > 0)
    // The record names an earlier history, which may have taken the move.
    expect(game.dropped).toMatchObject([{ action: 'e5', reason: 'unknown' }])
    expect(game.current).toEqual(['e4', 'd5'])
  })

  it('[X3][N4] a letter with `numbers`, which the carrier keeps with the ended store', async () => {
    const { trip, lastBrowser, storeOf } = plan({ ...forked.ofBen, ...forked.ofAnn })
    const { room } = await trip.open('eve')
    // An ended store stays in the record only until it is carried.
    const ended: EndedStore[] = []
    let merges: Merges | undefined
    Object.defineProperty(lastBrowser(), 'merges', {
      get: () => merges,
      set(next: Merges) {
        merges = next
        ended.push(...next.ended)
      },
    })
    await trip.until(() => room.status === 'ready')
    expect([await storeOf(room), room.unmerged.current]).toEqual([{ note: 'second', city: 'Rome', more: 19 }, []])
    // The session of her second write, and its number there.
    const call = release === '0.16.0' ? [7, 2] : [9, 3]
    expect(ended[0]?.numbers).toEqual(new Map([['note', [...call, true]]]))
  })
})
