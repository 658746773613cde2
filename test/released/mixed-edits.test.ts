/** Release 0.10.0 records each fenced write as conditional, and today's machine does not (F5). Both share a room. */
import { expect, it } from 'vitest'
import type { Room } from '../../src/client/room.js'
import { editKey } from '../../src/client/store/edit.js'
import { Trace } from '../../src/simulation/doubles/trace.js'
import { World } from '../../src/simulation/doubles/world.js'
import { isInHistory } from './builds.js'
import { loadPeerCode, type MixedPage, MixedRoom, type PeerCode, today } from './mixed-room.js'

const options = { defaults: '2027-01', limits: { snapshotEvery: 100 } } as const

it.runIf(isInHistory('0.10.0'))(
  '[F5][N4] edits merge beside a page of 0.10.0, and snapshots go both ways',
  async () => {
    const older = await loadPeerCode('0.10.0')
    const world = new World('mixed edits', new Trace(null))
    const stage = new MixedRoom(world, 2)
    const pages: MixedPage[] = []
    let opened = 0
    const settle = async <T>(call: Promise<T>): Promise<T> => {
      let isSettled = false
      void Promise.allSettled([call]).then(() => {
        isSettled = true
      })
      expect(await world.run(20_000, () => isSettled)).toBe(true)
      return call
    }
    const open = async (code: PeerCode, user: string): Promise<Room> => {
      const page = stage.open(code, user, `page ${++opened}`, options)
      pages.push(page)
      const room = await settle(page.joined)
      await settle(room.ready)
      await world.run(3_000)
      return room
    }
    const night = async (): Promise<void> => {
      for (const page of pages.splice(0)) {
        page.close()
        await world.run(1_000)
      }
      await world.run(60_000)
    }
    const type = async ({ store }: Room, key: string): Promise<void> => {
      const edit = editKey<number>(store, key)
      edit.update((count = 0) => count + 1)
      expect(await settle(edit.finish())).toBe(true)
    }
    /** Fills the log of this lone leader, so that the next newcomer gets its snapshot. */
    const compact = async (room: Room): Promise<void> => {
      const { lastLogIndex } = await settle(room.metrics())
      await settle(Promise.all(Array.from({ length: 400 }, () => room.store.delete('absent'))))
      await world.run(1_000)
      expect((await settle(room.metrics())).firstLogIndex).toBeGreaterThan(lastLogIndex)
    }
    const seen = async ({ store, unmerged }: Room) => [
      Object.fromEntries((await settle(store.entries())).map(({ key, value }) => [key, value])),
      unmerged.current,
    ]

    const ann = await open(today, 'ann')
    await type(ann, 'a')
    await compact(ann)
    const old = await open(older, 'old')
    await type(ann, 'b')
    pages.shift()?.close()
    await world.run(3_000)
    await compact(old)
    const ben = await open(today, 'ben')
    await type(ben, 'b')
    await night()
    await type(await open(today, 'ann'), 'a')
    await night()

    const rooms = [await open(today, 'ben'), await open(older, 'old'), await open(today, 'ann')]
    for (const room of rooms) expect(await seen(room)).toEqual([{ a: 2, b: 2 }, []])
  },
)
