/** What becomes of the writes of a history that ends. `src/host/carry` tests each rule by itself. */
import { describe, expect, it, vi } from 'vitest'
import { type LateCode, lateCode } from '../../src/host/late-code.js'
import { storeBytesMax } from '../../src/machine/store/limits.js'
import { Late } from '../../src/shared/late.js'
import type { Surgery } from '../../src/simulation/doubles/stage.js'
import type { SimulationOptions } from '../../src/simulation/simulation.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { isThorough } from '../thorough.js'
import { abroad, allInOne, get, night, ready, resetsOf, set, storeOf, visit } from './apart.js'
import { Story } from './story.js'

/** Two foundings of one room that cannot meet yet. That of `a` is the older one. */
async function twoRooms(seed: string, options: Partial<SimulationOptions> = {}) {
  const story = new Story(seed, { ...abroad, ...options })
  const a = await ready(story, visit(story))
  await set(story, a, 'title', 'of a')
  await story.pass(2_000)
  story.sim.registrar?.forget()
  story.sim.ether.estrange('a', 'b')
  const b = await ready(story, visit(story))
  const connect = () => story.sim.ether.reconcile('a', 'b')
  const meet = (...more: SimTab[]) => {
    connect()
    return allInOne(story, [a, b, ...more])
  }
  return { story, a, b, connect, meet }
}

describe('[N4] a carry', () => {
  it('comes before the next calls of its page, which never sees its own key vanish', async () => {
    const { story, a, b, meet } = await twoRooms('own writes')
    await set(story, b, 'draft', 'one')
    const { room } = b.page
    const seen: unknown[] = []
    room.store.observe('draft').subscribe((found) => seen.push(found?.value))
    await story.pass(100)
    room.addEventListener('reset', async () => {
      await room.store.set('draft', `${(await room.store.get('draft'))?.value} two`)
    })
    await meet()
    await story.until(() => seen.includes('one two'))
    expect(seen).not.toContain(undefined)
    expect([await get(story, a, 'draft'), room.unmerged.current]).toEqual(['one two', []])
  })

  it('waits for the lock of a fenced write, also over a reload', async () => {
    const { story, a, b, meet } = await twoRooms('locked')
    await story.settle(b.page.room.locks.request('p1', (fence) => b.page.room.store.set('p1', 'of b', { fence })))
    const lock = await story.acquire(a, 'p1')
    await meet()
    b.reload()
    await ready(story, b)
    expect(b.page.room.unmerged.current).toMatchObject([{ key: 'p1', reason: 'pending' }])
    expect(await get(story, a, 'p1')).toBeUndefined()
    await story.settle(lock.release())
    await story.until(() => b.page.room.unmerged.current.length === 0)
    expect(await get(story, a, 'p1')).toBe('of b')
  })

  it('goes on after a crash in the middle, and writes each key once', async () => {
    const { story, a, b, connect, meet } = await twoRooms('interrupted')
    for (let i = 0; i < 20; i++) await set(story, b, `page ${i}`, `${i}`.padEnd(50_000))
    const { store } = story.hostOf(a).host.machine
    connect()
    await story.until(() => store.items.size > 1)
    b.crash()
    await set(story, a, 'page 0', 'edited')
    expect(store.items.size).toBeLessThan(21)
    b.reload()
    await meet()
    expect(await get(story, a, 'page 19')).toBe('19'.padEnd(50_000))
    expect([store.items.size, story.sim.log.changes.all.length]).toEqual([21, 22])
    expect([await get(story, b, 'page 0'), b.page.room.unmerged.current]).toEqual(['edited', []])
    expect(b.browser.merges?.ended).toEqual([])
  })

  it('stops the peer with its log intact if the disk cannot take the store', async () => {
    const { story, a, b, connect, meet } = await twoRooms('full disk')
    await set(story, b, 'note', 'of b')
    const refusing = vi.spyOn(b.browser, 'merges', 'set').mockImplementation(() => {
      throw new DOMException('full', 'QuotaExceededError')
    })
    connect()
    await story.until(() => b.page.room.status === 'failed')
    expect(b.page.room.error).toMatchObject({ name: 'StorageError', reason: 'quota' })
    refusing.mockRestore()
    b.reload()
    await meet()
    expect(await get(story, a, 'note')).toBe('of b')
  })

  it("says `loading` while the worker's second script is missing, and loses nothing over a reload", async () => {
    let deliver: (() => void) | undefined
    const late: Surgery['late'] = ({ browserId }, thread) => {
      const code: Late<LateCode> = new Late(() => {
        deliver = () => thread.post(0, 'second script', () => code.arrive(lateCode))
      })
      return browserId === 'b' ? code : undefined
    }
    const { story, a, b, connect, meet } = await twoRooms('late script', { surgery: { late } })
    await set(story, b, 'note', 'of b')
    expect(deliver).toBeUndefined()
    connect()
    await story.pass(5_000)
    // Without the code of a merge, the page goes on in its own history.
    expect([b.page.room.status, await get(story, b, 'note')]).toEqual(['ready', 'of b'])
    deliver?.()
    await story.pass(30_000)
    const reasons: string[] = []
    b.browser.joinOptions = { onWaiting: ({ reason }) => reasons.push(reason) }
    b.reload()
    await story.pass(30_000)
    expect([reasons, b.page.room.status, await get(story, a, 'note')]).toEqual([['loading'], 'joining', undefined])
    deliver?.()
    await meet()
    expect(await get(story, a, 'note')).toBe('of b')
  })

  it('a follower whose history ends asks for its second script, and then follows', async () => {
    let isLate = false
    const late: Surgery['late'] = (_self, thread) => {
      const code: Late<LateCode> = new Late(() =>
        thread.post(3_000, 'second script', () => code.value ?? code.arrive(lateCode)),
      )
      return isLate ? code : undefined
    }
    const { story, a, b, meet } = await twoRooms('late follower', { surgery: { late } })
    isLate = true
    const follower = story.sim.openTab(b.browser)
    await set(story, follower, 'note', 'of the follower')
    isLate = false
    await meet()
    await allInOne(story, [a, b, follower])
    for (const tab of [a, follower]) expect(await get(story, tab, 'note')).toBe('of the follower')
  })

  it('lists what a full store cannot take', async () => {
    const { story, a, b, meet } = await twoRooms('full')
    const part = new Uint8Array(60_000)
    for (let i = 0; i < Math.floor(storeBytesMax / 60_050); i++)
      await story.settle(a.page.room.store.set(`k${i}`, part))
    await set(story, b, 'fits', 'of b')
    await story.settle(b.page.room.store.set('too much', part))
    await meet()
    expect(await get(story, a, 'fits')).toBe('of b')
    expect(b.page.room.unmerged.current).toMatchObject([{ key: 'too much', reason: 'limit' }])
  })

  it.runIf(isThorough)('[F5] carries keys into a store that then has more than 4,096', async () => {
    const { story, a, b, meet } = await twoRooms('large')
    const fill = Array.from({ length: 3_999 }, (_, i) => ({ set: `k${i}`, value: i }))
    while (fill.length > 0) await story.settle(a.page.room.store.transact({ then: fill.splice(0, 128) }))
    await story.settle(Promise.all(Array.from({ length: 1_000 }, (_, i) => b.page.room.store.set(`b${i}`, i))))
    await meet()
    const stored = await story.settle(b.page.room.store.entries())
    expect([stored.length, b.page.room.unmerged.current.length]).toEqual([5_000, 0])
  })

  it('finds the log of a closed tab that no page claims', async () => {
    const { story, a, b, connect } = await twoRooms('stray')
    await set(story, b, 'note', 'of b')
    // A second tab that never hears the first one enters the other room.
    b.page.worker?.thread.die()
    b.browser.roomId = null
    connect()
    const second = visit(story, { create: false }, b)
    await allInOne(story, [a, second])
    b.crash()
    await story.until(() => story.hostOf(a).host.machine.store.items.has('note'), 20_000)
  })
})

describe('[N4] a page that works offline', () => {
  it.runIf(isThorough)('deletes 1,100 keys that it has carried before: none is back, unless it is listed', async () => {
    const story = new Story('many deletions', abroad)
    const [a, b] = [await ready(story, visit(story)), await ready(story, visit(story, { partition: 'continue' }))]
    const keys = Array.from({ length: 1_100 }, (_, i) => `k${i}`)
    const offline = async (work: (key: string) => Promise<unknown>, meanwhile: readonly string[]) => {
      b.close()
      await story.pass(2_000)
      story.sim.ether.estrange('a', 'b')
      b.reload()
      await ready(story, b)
      await story.settle(Promise.all(keys.map(work)))
      for (const key of meanwhile) await set(story, a, key, 'of a')
      story.sim.ether.reconcile('a', 'b')
      await allInOne(story, [a, b])
    }
    await set(story, a, 'title', 'of a')
    await offline((key) => b.page.room.store.set(key, 'of b'), ['note'])
    expect(Object.keys(await storeOf(story, a))).toHaveLength(1_102)
    await offline((key) => b.page.room.store.delete(key), ['k0', 'new'])
    const back = Object.keys(await storeOf(story, a)).filter((key) => keys.includes(key))
    const listed = b.page.room.unmerged.current
    expect(listed.map(({ kind, key }) => `${kind} ${key}`).sort()).toEqual(back.map((key) => `deletion ${key}`).sort())
    expect(listed.filter(({ reason }) => reason === 'changed')).toMatchObject([{ key: 'k0' }])
  })
})

describe('[N5] room.unmerged', () => {
  it('has a conflict once for all tabs, over a night, until one tab dismisses it', async () => {
    const { story, a, b, meet } = await twoRooms('conflict')
    const second = await ready(story, visit(story, {}, b))
    await set(story, b, 'title', 'of b')
    const resets = resetsOf(b)
    await meet(second)
    expect(resets[0]?.lost.store).toMatchObject([{ key: 'title' }])
    const listed = second.page.room.unmerged.current
    expect(listed).toEqual([{ id: expect.any(String), kind: 'key', key: 'title', value: 'of b', reason: 'changed' }])
    await story.pass(4_000)
    expect([b.page.warnings, second.page.warnings]).toEqual([[expect.stringContaining('room.unmerged')], []])
    await night(story, b, second, a)
    const [one, other] = [visit(story, {}, b).page.room, visit(story, {}, b).page.room]
    await story.settle(other.unmerged.loaded)
    expect(other.unmerged.current).toEqual(listed)
    await expect(one.dismiss('id' as never)).rejects.toThrow(TypeError)
    await story.settle(one.dismiss([...listed.map(({ id }) => id), 'unknown']))
    expect(one.unmerged.current).toEqual([])
    await story.until(() => other.unmerged.current.length === 0, 100)
  })
})
