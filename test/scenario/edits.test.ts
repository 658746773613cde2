/** Edits in rooms with `defaults`, with a fault at each instant of a round trip (S18). */
import { describe, expect, it, vi } from 'vitest'
import { editKey, type Store } from '../../src/index.js'
import { everyNth, isThorough } from '../thorough.js'
import { abroad, accepted, get, lease, night, ready, set, visit } from './apart.js'
import { Story } from './story.js'

const defaults = { defaults: '2027-02' } as const
/** Times after a change, ms. Ann's round trip takes 80. */
const instants = everyNth([50, 0, 20, 40, 80, 100], 6)

/** Ben leads, and keeps the majority with Cy. */
async function meet(seed: string) {
  const story = new Story(seed, abroad)
  const enter = () => ready(story, visit(story, defaults))
  const [ben, cy, ann] = [await enter(), await enter(), await enter()]
  story.sim.ether.slowDown(story.peerOf(ben), story.peerOf(ann), 40)
  await set(story, ben, 'k', '>')
  const { room } = ann.page
  const shown: unknown[] = []
  room.store.observe('k', { optimistic: true }).subscribe((found) => {
    if (found?.value !== shown.at(-1)) shown.push(found?.value)
  })
  await story.pass(2_000)
  return { story, ann, ben, cy, room, shown }
}

const faults = ['an outage', 'a replaced worker', 'a merge', 'a merge within the lease', 'a merge between two keys']

describe.each(everyNth(faults, 5, 2))('[S18] an edit through %s', (fault) => {
  async function typeThrough(instant: number, keyOfBen: string) {
    const { story, ann, ben, cy, room, shown } = await meet(`${fault} ${instant}`)
    const edit = editKey<string>(room.store, 'k')
    const typed = ['>']
    const type = async (keys: number, pause: number) => {
      for (let key = 0; key < keys && edit.state !== 'lost'; key++) {
        const digit = typed.length % 10
        typed.push(`${typed.at(-1)}${digit}`)
        edit.update((text) => `${text}${digit}`)
        await story.pass(pause)
      }
    }
    await type(3, 200)
    await type(1, instant)
    story.cutOff(ann, [ben, cy])
    if (fault.includes('worker')) ann.putAside()
    await type(5, fault.includes('within') ? 400 : 0.3 * lease)
    if (fault.includes('merge')) await story.settle(room.recover(accepted), 30_000)
    await set(story, ben, keyOfBen, 'of Ben')
    await type(3, 200)
    story.heal()
    if (ann.isAside) ann.comeBack()
    if (fault.includes('between')) await story.pass(5_000)
    await type(60, 10 + instant)
    const isSaved = await story.settle(edit.finish(), 30_000)
    await story.pass(lease)
    expect((await story.settle(room.locks.query())).held).toEqual([])
    return { isSaved, typed, shown, edit, listed: room.unmerged.current, stored: await get(story, ben, 'k') }
  }

  it.each(instants)('shows and stores each key once: %i ms', async (instant) => {
    const { isSaved, typed, shown, stored, listed } = await typeThrough(instant, 'another key')
    expect([isSaved, stored, listed]).toEqual([true, typed.at(-1), []])
    expect(shown).toEqual(typed)
  })

  // At 80 ms her last write is saved, and she learns that together with Ben's change.
  it.each(isThorough ? [...new Set([...instants, 80])] : [80])(
    "is lost to another page's change, and keeps the text: %i ms",
    async (instant) => {
      const { isSaved, typed, stored, edit, listed } = await typeThrough(instant, 'k')
      expect([isSaved, edit.state, stored]).toEqual([false, 'lost', 'of Ben'])
      expect(edit.draft ?? listed[0]?.value).toBe(typed.at(-1))
    },
  )
})

describe('[S18] an edit', () => {
  it("keeps its place before the page's later edit and write while it resumes", async () => {
    const { story, ann, ben, cy, room } = await meet('order')
    const first = editKey<string>(room.store, 'k')
    await story.until(() => first.state === 'held')
    story.cutOff(ann, [ben, cy])
    const calls = [first, editKey<string>(room.store, 'k')].map((edit, i) => {
      edit.update((text) => `${text}${i}`)
      return edit.finish()
    })
    calls.push(room.store.compareAndSet('k', { value: '>01' }, 'last'))
    await story.pass(1.5 * lease)
    story.heal()
    expect(await story.settle(Promise.all(calls), 20_000)).toEqual([true, true, true])
  })

  it('does not wait for a page that has taken its lock in an outage', async () => {
    const { story, ann, ben, cy, room } = await meet('taken')
    const edit = editKey<string>(room.store, 'k')
    await story.until(() => edit.state === 'held')
    story.cutOff(ann, [ben, cy])
    edit.update(() => 'of Ann')
    await story.settle(ben.page.room.locks.acquire('k'), 2 * lease)
    story.heal()
    expect(await story.settle(edit.finish(), 5_000)).toBe(false)
    expect(edit).toMatchObject({ state: 'lost', draft: 'of Ann', error: { name: 'LockLostError' } })
  })

  describe.each(everyNth([{}, { resume: false }], 2))('with %o', (options) => {
    it.each([...instants, 1_000])('is lost if its key is deleted %i ms after a move', async (instant) => {
      const { story, ben, room, shown } = await meet(`deleted ${instant}`)
      const edit = editKey<string>(room.store, 'k', options)
      const move = () => edit.update((box = 'blank') => `${box}.`)
      await story.until(() => edit.state === 'held')
      move()
      await story.pass(instant)
      void ben.page.room.store.delete('k')
      for (let frame = 0; frame < 30; frame++) {
        if (instant < 1_000) move()
        await story.pass(16)
      }
      expect([edit.state, await get(story, ben, 'k'), shown.at(-1)]).toEqual(['lost', undefined, undefined])
      expect(String(edit.error)).toContain('"k" was deleted')
      expect(shown.join()).not.toContain('blank')
      await story.acquire(ben, 'k')
    })

    it.each(instants)('has a draft only if it is not saved, after a theft at %i ms', async (instant) => {
      const { story, ben, room } = await meet(`stolen ${instant}`)
      const edit = editKey<string>(room.store, 'k', options)
      await story.until(() => edit.state === 'held')
      edit.update(() => 'of Ann')
      await story.pass(instant)
      await story.settle(ben.page.room.locks.request('k', { steal: true }, () => {}))
      await story.pass(500)
      const isSaved = (await get(story, ben, 'k')) === 'of Ann'
      expect([edit.state, edit.draft]).toEqual(['lost', isSaved ? undefined : 'of Ann'])
    })
  })
})

describe("[S18] its page's own deletion ends an edit, and the next edit creates the key", () => {
  let messages = 0
  const deletions: Record<string, (store: Store) => Promise<unknown>> = {
    delete: (store) => store.delete('k'),
    transact: (store) => store.transact({ then: [{ set: 'sent', value: ++messages }, { delete: 'k' }] }),
    then: (store) => store.transact({ compare: [{ key: 'k', exists: true }], then: [{ delete: 'k' }] }),
    else: (store) => store.transact({ compare: [{ key: 'k', exists: false }], then: [], else: [{ delete: 'k' }] }),
  }
  /** The pause between two calls, ms. */
  const pauses = [0, 500, 20, 40, 50, 80, 100]

  describe.each(everyNth(Object.entries(deletions), 4, 1))('by %s', (name, remove) => {
    it.each(
      everyNth(
        pauses.flatMap((pause) => [
          [pause, 1],
          [pause, 0],
        ]),
        14,
      ),
    )('%i ms apart, after %i changes', async (pause, changes) => {
      const { story, ben, room } = await meet(`own ${name} ${pause}`)
      const edits = [editKey<string>(room.store, 'k')]
      const type = (letter: string) => () => edits.at(-1)?.update((text = '') => text + letter)
      const clear = () => {
        void remove(room.store)
        edits.at(-1)?.update(() => 'too late')
        edits.push(editKey<string>(room.store, 'k'))
      }
      for (const call of [...(changes ? [type('a')] : []), clear, type('b'), clear, type('c'), type('d')]) {
        call()
        if (pause) await story.pass(pause)
      }
      await story.pass(1_000)
      expect([edits.map(({ state }) => state), await get(story, ben, 'k')]).toEqual([
        ['finished', 'finished', 'held'],
        'cd',
      ])
    })
  })

  it.each(everyNth(['before an outage', 'in an outage', 'before a merge'], 3, 2))('%s', async (when) => {
    const { story, ann, ben, cy, room } = await meet(when)
    const edit = editKey<string>(room.store, 'k')
    // A deletion that has waited past its lock's lease may reject.
    let left = ''
    const clearIf = (now: boolean) => now && void room.store.delete('k').catch(() => (left = 'sent'))
    edit.update(() => 'sent')
    await story.pass(500)
    clearIf(when === 'before an outage')
    await story.pass(500)
    story.cutOff(ann, [ben, cy])
    clearIf(when === 'in an outage')
    await story.pass(1.5 * lease)
    if (when === 'before a merge') await story.settle(room.recover(accepted), 30_000)
    await story.pass(1_000)
    clearIf(when === 'before a merge')
    await set(story, ben, 'another key', 'of Ben')
    story.heal()
    await story.pass(2 * lease)
    const next = editKey<string>(room.store, 'k')
    next.update((text = '') => `${text}next`)
    expect([edit.state, await story.settle(next.finish()), await get(story, ben, 'k')]).toEqual([
      'finished',
      true,
      `${left}next`,
    ])
  })

  it("which is still lost to another page's", async () => {
    const { story, ben, room } = await meet('both')
    void room.store.delete('k')
    const edit = editKey<string>(room.store, 'k')
    edit.update(() => 'again')
    await story.pass(500)
    await story.settle(ben.page.room.store.delete('k'))
    await story.pass(500)
    expect([edit.state, String(edit.error)]).toEqual(['lost', expect.stringContaining('was deleted')])
  })
})

it('many waiting changes of an edit print no warning in Node', async () => {
  const { story, ben, room } = await meet('many')
  const warn = vi.spyOn(process, 'emitWarning')
  const edit = editKey<string>(room.store, 'k')
  for (let i = 0; i < 30; i++) edit.update(() => `${i}`)
  expect([await story.settle(edit.finish()), await get(story, ben, 'k'), warn.mock.calls]).toEqual([true, '29', []])
  warn.mockRestore()
})

describe("[S15] a write in a visit's first seconds outlasts `leave()`", () => {
  const cases = everyNth([0, 500, 1_000, 2_000, 2_900, 3_100], 6).flatMap((at) => [0, 4_000].map((late) => [at, late]))
  it.each(cases)('after %i ms, if signaling answers %i ms later', async (at, late) => {
    const { story, ann, ben, cy } = await meet(`tick ${at}`)
    await night(story, ann, cy, ben)
    if (late) story.sim.registrar?.goDown()
    const { room } = visit(story, defaults, ann).page
    await story.pass(at)
    const edit = editKey<string>(room.store, 'k')
    edit.update((text) => `${text}!`)
    const calls = story.watch(Promise.all([room.store.update('ticked', () => true), room.store.set('seen', true)]))
    const left = room.leave()
    await story.pass(late)
    if (late) story.sim.registrar?.comeUp(false)
    await story.settle(left, 30_000)
    expect([calls.error, edit.state]).toEqual([undefined, 'finished'])
    const next = await ready(story, visit(story, defaults, ann))
    expect([await get(story, next, 'ticked'), await get(story, next, 'k')]).toEqual([true, '>!'])
  })
})

describe('[S15] `leave()` after a minute in which the room has not opened', () => {
  async function waitLong(who: string) {
    const { story, ann, ben, cy } = await meet(who)
    await night(story, ann, cy, ben)
    if (who !== 'a newcomer') story.sim.registrar?.goDown()
    const { room } = visit(story, { ...defaults, create: false }, who === 'a newcomer' ? undefined : ann).page
    const write = story.watch(room.store.set('seen', true))
    await story.pass(60_000)
    return { story, room, write }
  }

  it.each(everyNth(['a newcomer', 'a member without signaling'], 2, 1))('ends at once for %s', async (who) => {
    const { story, room, write } = await waitLong(who)
    await story.settle(room.leave(), 1_500)
    expect(write.error).toMatchObject({ name: 'RoomLeftError', outcomeUnknown: false })
  })

  it('waits for the write if signaling has just come back', async () => {
    const { story, room, write } = await waitLong('a member')
    story.sim.registrar?.comeUp(false)
    await story.pass(2_000)
    expect(write.at).toBe(null)
    await story.settle(room.leave(), 20_000)
    expect(write.error).toBe(undefined)
  })
})
