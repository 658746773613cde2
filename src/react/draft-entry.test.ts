// @vitest-environment jsdom
/** Where the text of a `useEdit` field is kept when it meets another person's, in rooms with the four options. */
import { createElement as h } from 'react'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import { editKey } from '../index.js'
import { observeSaving } from '../mailbox/index.js'
import { planWitnessedTrip } from '../mailbox/test-trip.js'
import { BrowserMerges } from '../tabs/merges.js'
import { type EditView, RoomProvider, useEdit } from './index.js'
import { render } from './test-render.js'

const sentence = ' Do not send the invoice'

/** Ann has a field with a saved text, and Ben is online. */
async function open(idle?: number) {
  const trip = await planWitnessedTrip()
  const { enter, network, until, done } = trip
  const [ben, ann] = [await enter('ben'), await enter('ann')]
  await until(() => ann.room.members.current.every(({ role }) => role === 'voter'))
  await ben.set('k', 'Note:')
  const field = {} as EditView<string>
  const Field = () => void Object.assign(field, useEdit<string>('k', { initial: '', idle }))
  const view = render(h(RoomProvider, { room: ann.room }, h(Field)))
  await until(() => field.value === 'Note:')
  const type = async (text: string, pause = 200) => {
    for (const letter of text) {
      if (!field.holder) field.set(field.value + letter)
      await network.advance(pause)
    }
  }
  const listed = ({ room } = ann) => room.unmerged.current.map(({ value }) => value)
  const reload = async () => {
    await ann.crash()
    const next = await enter('ann')
    await done(next.room.unmerged.loaded)
    return next
  }
  /** Ben's write crosses her first letter. */
  const collide = async (his: string, hers: string) => {
    void ben.room.store.set('k', his)
    await type(hers)
    await until(() => field.value === his)
  }
  return { ...trip, ann, ben, field, view, type, listed, reload, collide }
}

describe('[S18][N5] a text that `useEdit` cannot save', () => {
  it('is one entry after a sleep, which outlives a reload', async () => {
    const { ann, ben, doubles, network, field, type, listed, reload, warnings, until } = await open()
    doubles.setAsleep('ann', true)
    await ben.set('k', 'of Ben')
    await network.advance(60_000)
    doubles.setAsleep('ann', false)
    await type(sentence)
    await until(() => field.value === 'of Ben')
    expect(field.draft).toBe(`Note:${sentence}`)
    await network.advance(4_000)
    expect(warnings.filter((text) => text.includes('unmerged'))).toHaveLength(1)
    const [entry] = ann.room.unmerged.current
    expect(listed()).toEqual([field.draft])
    const next = await reload()
    expect(next.room.unmerged.current).toEqual([{ ...entry, kind: 'key', key: 'k', reason: 'changed' }])
    expect(await next.store()).toEqual({ k: 'of Ben' })
  })

  const tunnels = [
    ['types on', undefined],
    ['stops before its end', undefined],
    ['types on', 150],
  ] as const
  it.each(everyNth(tunnels, 3))('is one entry after a tunnel, if she %s, with idle: %s', async (how, idle) => {
    const { ann, ben, network, field, type, listed, reload, until } = await open(idle)
    const lengths = new Set<number>()
    ann.room.unmerged.subscribe(({ length }) => lengths.add(length))
    network.goOffline('ann')
    await type(sentence)
    await ben.set('k', 'of Ben')
    await ben.saved()
    network.goOnline('ann')
    const more = how === 'types on' ? ', whatever he says on the phone or writes in his mail' : ''
    await type(more)
    await until(() => field.value === 'of Ben')
    expect([listed(), Math.max(...lengths)]).toEqual([[`Note:${sentence}${more}`], 1])
    const next = await reload()
    expect([listed(next), await next.store()]).toEqual([[`Note:${sentence}${more}`], { k: 'of Ben' }])
  })

  it('counts in `room.unsaved` until it is listed, and outlasts `leave()`', async () => {
    const { ann, ben, field, view, type, listed, enter, done } = await open()
    void ben.room.store.set('k', 'of Ben')
    await type(' one')
    await ann.saved()
    field.set(`${field.value} two`)
    expect(observeSaving(ann.room).current.state).toBe('saving')
    field.set(`${field.value} two three`)
    view.show(null)
    await done(ann.room.leave())
    expect(listed(await enter('ann'))).toEqual(['Note: one two three'])
  })

  it('is not saved while the disk refuses it, and is listed afterwards', async () => {
    const { ann, ben, network, type, listed, until } = await open()
    const full = vi.spyOn(BrowserMerges.prototype, 'dismiss').mockRejectedValue(new Error('the disk is full'))
    onTestFinished(() => full.mockRestore())
    void ben.room.store.set('k', 'of Ben')
    await type(' one')
    await network.advance(8_000)
    expect([observeSaving(ann.room).current.state, listed()]).toEqual(['saving', []])
    full.mockRestore()
    await until(() => ann.room.unsaved.current === 0)
    expect(listed()).toEqual(['Note: one'])
  })

  it('stays beside a later one, until an edit has saved it or the app dismisses it', async () => {
    const { ann, field, type, listed, collide, done, until } = await open()
    await collide('of Ben', ' one')
    await collide('of Ben again', ' two')
    await type('!')
    expect([await done(field.finish()), field.draft]).toEqual([true, undefined])
    expect(listed()).toEqual(['Note: one', 'of Ben two'])
    field.set('Note: one')
    await until(() => field.value === 'Note: one')
    await type('?')
    expect(listed()).toHaveLength(2)
    await done(field.finish())
    await until(() => listed().length === 1)
    expect([listed(), await ann.store()]).toEqual([['of Ben two'], { k: 'Note: one?' }])
    await done(ann.room.dismiss(ann.room.unmerged.current.map(({ id }) => id)))
    await until(() => observeSaving(ann.room).current.state === 'saved')
    expect(listed()).toEqual([])
  })

  it.runIf(isThorough)("leaves an earlier merge's entry of its key alone", async () => {
    const { ben, network, field, type, listed, collide, until, done } = await open()
    network.goOffline('ann')
    await type(' one')
    await done(field.finish())
    await ben.set('k', 'of Ben')
    await ben.saved()
    network.goOnline('ann')
    await until(() => field.value === 'of Ben' && listed().length === 1)
    await network.advance(3_000)
    await collide('of Ben again', ' two')
    expect(listed()).toEqual(['Note: one', 'of Ben two'])
  })

  it.each([
    ['a letter', '!', []],
    ['a paste', sentence, [`Note:${sentence}`]],
  ])("is listed only if it is more than a slip: %s crosses Ben's request for the lock", async (_, text, expected) => {
    const { ben, network, field, listed } = await open()
    editKey<string>(ben.room.store, 'k').update(() => 'of Ben')
    field.set(field.value + text)
    await network.advance(1_000)
    expect(field).toMatchObject({ state: 'refused', holder: 'ben', value: 'of Ben', draft: `Note:${text}` })
    expect(listed()).toEqual(expected)
  })

  it("stays when she types on and saves, also if Ben's lock has refused it at once", async () => {
    const { ann, ben, network, field, type, listed, collide, until, done } = await open()
    await collide('of Ben', ' one')
    for (const paste of [sentence, `${sentence} yet`]) {
      const his = editKey<string>(ben.room.store, 'k')
      his.update((text) => `${text}!`)
      field.set(field.value + paste)
      await network.advance(1_000)
      await done(his.finish())
      await until(() => field.holder === null)
    }
    expect(listed()).toHaveLength(3)
    await type('?')
    expect([await done(field.finish()), field.draft]).toEqual([true, undefined])
    await ann.saved()
    expect(listed()).toEqual(['Note: one', `of Ben${sentence}`, `of Ben!${sentence} yet`])
    await done(ann.room.dismiss(ann.room.unmerged.current.map(({ id }) => id)))
    await until(() => observeSaving(ann.room).current.state === 'saved')
  })

  it.runIf(isThorough)("stays if she has put a listed text back, and Ben's lock has refused that", async () => {
    const { ann, ben, network, field, type, listed, collide, until, done } = await open()
    await collide('of Ben', sentence)
    const his = editKey<string>(ben.room.store, 'k')
    his.update((text) => `${text}!`)
    field.set(`Note:${sentence}`)
    await network.advance(1_000)
    await done(his.finish())
    await until(() => field.holder === null)
    await type('?')
    await done(field.finish())
    await ann.saved()
    expect(listed()).toEqual([`Note:${sentence}`])
  })
})

it.each(everyNth(['offline', 'silent'] as const, 2))(
  '[X10] she can type while her line is %s, though Ben had the lock',
  async (line) => {
    const { ann, ben, doubles, network, field, type, listed, until } = await open()
    editKey<string>(ben.room.store, 'k', { resume: true }).update(() => 'of Ben')
    await until(() => field.holder === 'ben' && field.value === 'of Ben')
    doubles.setLine('ann', line)
    await until(() => field.holder === null, 15_000)
    await type(sentence, 500)
    await network.advance(3_000)
    expect(field).toMatchObject({ value: `of Ben${sentence}`, holder: null, draft: undefined })
    await until(() => observeSaving(ann.room).current.state === 'local')
    expect([field.state, listed()]).toEqual(['unsure', []])
    doubles.setLine('ann', 'up')
    await until(() => field.holder === 'ben' && listed().length > 0)
    expect(listed()).toEqual([`of Ben${sentence}`])
  },
)

it.each(everyNth(['returns', 'leaves'], 2, 1))(
  "[X10] her text is listed if she %s before Ben's last known lease ends",
  async (how) => {
    const { ann, ben, network, field, type, listed, enter, until, done } = await open()
    editKey<string>(ben.room.store, 'k', { resume: true }).update(() => 'of Ben')
    await until(() => field.holder === 'ben' && field.value === 'of Ben')
    network.goOffline('ann')
    await until(() => field.holder === null)
    await type(' and Ann')
    expect([field.state, observeSaving(ann.room).current.state]).toEqual(['asking', 'saving'])
    if (how === 'leaves') await done(ann.room.leave())
    network.goOnline('ann')
    const next = how === 'leaves' ? await enter('ann') : ann
    await until(() => listed(next).length > 0)
    expect([listed(next), await next.store()]).toEqual([['of Ben and Ann'], { k: 'of Ben' }])
  },
)
