// @vitest-environment jsdom
/** What becomes of the letters in a `useEdit` field, in rooms with `defaults`. */
import { createElement as h } from 'react'
import { describe, expect, it, onTestFinished } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import { editKey } from '../index.js'
import { planWitnessedTrip } from '../mailbox/test-trip.js'
import { createRepeatingNetwork } from '../testing/test-repeating.js'
import { type EditView, RoomProvider, useEdit } from './index.js'
import { render } from './test-render.js'

const sentence = 'Do not, whatever he says, send the invoice'
const options = { defaults: '2027-02', onWaiting() {} } as const

/** Ann has the field. Ben and a third browser keep the majority without her. */
async function open(idle?: number) {
  const network = createRepeatingNetwork({ latency: 20 })
  onTestFinished(network.close)
  const enter = async (user: string) => {
    const page = network.page(user)
    const room = await page.join('r', { ...options, user })
    await network.advance(4_000)
    return { page, room }
  }
  const { room: ben } = await enter('Ben')
  await enter('Cy')
  const { room, page } = await enter('Ann')
  const field = {} as EditView<string>
  const holders = new Set<unknown>()
  const Field = () => void holders.add(Object.assign(field, useEdit<string>('k', { initial: '', idle })).holder)
  const view = render(h(RoomProvider, { room }, h(Field)))
  const run = async <T>(call: Promise<T>) => (await Promise.all([call, network.advance(1_000)]))[0]
  const type = async (text: string, pause = 400) => {
    for (const letter of text) {
      if (!field.holder) field.set(field.value + letter)
      await network.advance(pause)
    }
  }
  await network.advance(500)
  const stored = async () => (await run(ben.store.get('k')))?.value
  return { network, page, room, ben, field, holders, view, run, type, stored }
}

const faults = ['an outage', 'a merge', 'an outage before the first letter']

describe.each(everyNth(faults, 3, 1))('[S18] typing through %s', (fault) => {
  const turn = faults.indexOf(fault)

  async function typeThrough(ofBen?: string, idle?: number) {
    const desk = await open(idle)
    const { network, room, ben, type, run } = desk
    if (fault.includes('before')) network.partition(['Ann'])
    await type(sentence.slice(0, 3))
    network.partition(['Ann'])
    await type(sentence.slice(3, 18), 1_000)
    if (fault === 'a merge') void room.recover({ acceptDataLoss: true })
    await run(ofBen ? ben.store.set('k', ofBen) : ben.store.set('another key', 1))
    await type(sentence.slice(18, 26))
    network.heal()
    await type(sentence.slice(26))
    return desk
  }

  it.each(everyNth([undefined, 700], 2, turn))('keeps each letter, with idle: %s', async (idle) => {
    const { field, holders, run, stored } = await typeThrough(undefined, idle)
    expect([await run(field.finish()), await stored(), field.draft]).toEqual([true, sentence, undefined])
    expect([...holders]).toEqual([null])
  })

  it.each(everyNth([undefined, 700], 2, turn + 1))(
    "leaves another page's text, and keeps the draft, with idle: %s",
    async (idle) => {
      const { field, run, type, stored } = await typeThrough('of Ben', idle)
      expect([await run(field.finish()), await stored(), field.value]).toEqual([false, 'of Ben', 'of Ben'])
      expect(field.draft).toBe(sentence)
      await type('!')
      expect([await run(field.finish()), await stored(), field.draft]).toEqual([true, 'of Ben!', undefined])
    },
  )
})

it.runIf(isThorough)('takes keys again after a pause, and a draft outlasts `idle`', async () => {
  const { network, ben, field, run, type, stored } = await open(1_000)
  await type('a')
  network.partition(['Ann'])
  await type('b', 15_000)
  await run(ben.store.set('k', 'of Ben'))
  network.heal()
  await network.advance(6_000)
  await type('!', 2_000)
  expect([await stored(), field.state, field.draft]).toEqual(['of Ben!', 'finished', 'ab'])
  await run(field.finish())
  expect(field.draft).toBeUndefined()
})

it.each(everyNth(['a sleep', 'a sleep and a change', 'a revocation'], 3, 1))(
  'a saved text is no draft after %s',
  async (fault) => {
    const { network, page, ben, field, run, type, stored } = await open()
    await type('saved')
    if (fault === 'a revocation') void ben.locks.revoke('k', { grace: 100 })
    else page.freeze(15_000)
    await network.advance(13_000)
    const text = fault.includes('change') ? 'of Ben' : 'saved'
    await run(ben.store.set('k', text))
    await network.advance(8_000)
    expect(field).toMatchObject({ value: text, draft: undefined, state: fault === 'a sleep' ? 'held' : 'lost' })
    await type('!')
    expect([await run(field.finish()), await stored()]).toEqual([true, `${text}!`])
  },
)

it('does not bring a deleted key back before `finish`', async () => {
  const { room, ben, field, run, type, stored } = await open()
  await type('box')
  await run(ben.store.delete('k'))
  await type('es', 3_000)
  expect([field.state, await run(field.finish()), await stored()]).toEqual(['lost', false, undefined])
  expect([field.value, field.draft]).toEqual(['', 'boxes'])
  await run(room.unmerged.loaded)
  expect(room.unmerged.current).toMatchObject([{ value: 'boxes' }])
  await type('new')
  expect(await stored()).toBe('new')
})

it.runIf(isThorough)('lists a deleted text beside the one that she begins after a pause', async () => {
  const { room, ben, field, run, type } = await open()
  await type('box', 3_000)
  await run(ben.store.delete('k'))
  await type('es')
  await run(room.unmerged.loaded)
  expect([field.draft, room.unmerged.current.map(({ value }) => value)]).toEqual(['es', ['box', 'es']])
})

it.each(everyNth([10, 400, 0, 30, 50], 5))(
  'takes the next message after Enter, with keys %i ms apart',
  async (pause) => {
    const { network, room, field, run, type, stored } = await open()
    for (const message of ['one', 'two', 'three']) {
      await type(message, pause || 1)
      expect(field.value).toBe(message)
      void room.store.delete('k')
      await network.advance(pause)
    }
    await type('four')
    expect([await run(field.finish()), await stored(), field.draft]).toEqual([true, 'four', undefined])
  },
)

it('saves what is typed right after the holder that refused it has left', async () => {
  const { network, ben, field, run, type, stored } = await open()
  const his = editKey<string>(ben.store, 'k')
  his.update(() => 'of Ben')
  await type('a', 300)
  expect(field).toMatchObject({ state: 'refused', holder: 'Ben', value: 'of Ben', draft: 'a' })
  void his.finish()
  await network.advance(300)
  await type('!')
  expect([await run(field.finish()), await stored()]).toEqual([true, 'of Ben!'])
})

describe.each(everyNth(['a write', 'a deletion', 'many writes'], 3, 2))('letters that cross %s', (crossing) => {
  const letters = 'abcdefghijklmnopqrstuvwxyz'
  /** The time from Ben's call to Ann's first letter, ms. A round trip takes 40, and her letters are 10 apart. */
  const instants = everyNth([5, -45, -25, -15, -5, 0, 15, 25, 45, 85], 5)

  it.each(everyNth(['a value', 'a function'], 2))('are saved or in `draft`, if `set` gets %s', async (form) => {
    const { network, ben, field, run, stored } = await open()
    const write = (text: string) => void (crossing === 'a deletion' ? ben.store.delete('k') : ben.store.set('k', text))
    const type = (letter: string) => {
      field.set(form === 'a value' ? field.value + letter : (text) => text + letter)
      if (crossing === 'many writes' && field.state === 'refused') write(`BEN ${at} ${letters.indexOf(letter)}`)
    }
    // The lock does not keep out a plain write, so Ben's may replace letters that were saved before it.
    let saved = ''
    void (async () => {
      for await (const change of ben.store.watch('k')) if (change.type === 'set') saved += change.value
    })()
    let at = 0
    for (at of instants) {
      await run(ben.store.set('k', `${at}>`))
      saved = ''
      const calls = [...letters].map((letter, i) => ({ time: at + 10 * i, call: () => type(letter) }))
      calls.push({ time: 0, call: () => write(`BEN ${at}`) })
      for (const [i, { time, call }] of calls.sort((a, b) => a.time - b.time).entries()) {
        call()
        await network.advance((calls[i + 1]?.time ?? time) - time || 1)
      }
      const [isSaved, text = ''] = [await run(field.finish()), await stored()]
      const kept = isSaved ? saved : field.draft
      expect(
        [...letters].filter((letter) => !kept?.includes(letter)),
        `at ${at} ms`,
      ).toEqual([])
      expect(field.value).toBe(text)
      if (!isSaved) expect(text).not.toMatch(/[a-z]/)
    }
  })
})

it("shows the other page's text after a pause, and then saves again", async () => {
  const { network, ben, field, run, type, stored } = await open()
  void ben.store.set('k', 'of Ben')
  await type('mine')
  expect(field).toMatchObject({ state: 'refused', value: 'mine', draft: 'mine' })
  await network.advance(2_000)
  expect(field).toMatchObject({ value: 'of Ben', draft: 'mine' })
  await type('!')
  expect([await run(field.finish()), await stored(), field.draft]).toEqual([true, 'of Ben!', undefined])
})

it('frees the lock `idle` ms after the last key, and begins again at the next', async () => {
  const { network, ben, field, run, type, stored } = await open(5_000)
  await type('lunch', 2_000)
  expect(field.state).toBe('held')
  await network.advance(3_500)
  expect([field.state, (await run(ben.locks.query())).held]).toEqual(['finished', []])
  await type('!')
  expect([field.state, await stored()]).toEqual(['held', 'lunch!'])
})

it.each([
  ['5s', /^TypeError: options.idle/],
  [0, /^RangeError: options.idle/],
])('names a wrong `idle` of %s', async (idle, message) => {
  expect((await open(idle as number)).view.element.textContent).toMatch(message)
})

it('[X9] a lid that is shut for 7 s loses no letter, while the other page goes on', async () => {
  const { enter, doubles, network, done, until } = await planWitnessedTrip()
  const [{ room }, ben] = [await enter('ann'), await enter('ben')]
  await until(() => room.members.current.every(({ role }) => role === 'voter'))
  const field = {} as EditView<string>
  const Field = () => void Object.assign(field, useEdit<string>('k', { initial: '' }))
  render(h(RoomProvider, { room }, h(Field)))
  await network.advance(500)
  for (const letter of 'shut the lid') {
    field.set(field.value + letter)
    await network.advance(5)
    if (letter === 'e') {
      doubles.setAsleep('ann', true)
      await Promise.all([ben.room.store.set('day', 1), network.advance(7_000)])
      doubles.setAsleep('ann', false)
    }
    await network.advance(200)
  }
  expect([await done(field.finish()), field.draft]).toEqual([true, undefined])
  expect(await ben.store()).toEqual({ day: 1, k: 'shut the lid' })
})
