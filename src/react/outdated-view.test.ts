// @vitest-environment jsdom
import { createElement as h } from 'react'
import { flushSync } from 'react-dom'
import { describe, expect, it } from 'vitest'
import { everyNth } from '../../test/thorough.js'
import type { Room } from '../index.js'
import { planTrip } from '../mailbox/test-trip.js'
import { RoomProvider, useStore, useVariable } from './index.js'
import { render } from './test-render.js'

const ignore = (): void => {}

type UseText = (name: string, options: { initial: string }) => [string, (text: string) => Promise<unknown>, boolean]

describe.each<[string, UseText]>([
  ['useStore', (key, options) => useStore<string>(key, options)],
  ['useVariable', useVariable<string>],
])('a field with %s', (_name, useText) => {
  function showField(room: Room) {
    let state!: ReturnType<typeof useText>
    const Field = (): undefined => {
      state = useText('text', { initial: '' })
    }
    const view = render(h(RoomProvider, { room }, h(Field)))
    room.unmerged.subscribe(ignore)
    const now = (): typeof state => {
      flushSync(ignore)
      return state
    }
    return {
      text: () => now()[0],
      isLoaded: () => now()[2],
      set: (text: string) => now()[1](text),
      listed: () => room.unmerged.current.map(({ value }) => value),
      unmount: () => view.show(null),
    }
  }

  async function planText() {
    const trip = await planTrip('/signal', {}, { onWaiting: ignore })
    async function enter(name: string) {
      const person = await trip.enter(name)
      const field = showField(person.room)
      await trip.until(field.isLoaded)
      return { ...person, ...field, field }
    }
    async function save(name: string, text: string): Promise<void> {
      const person = await enter(name)
      await trip.done(person.field.set(text))
      await person.saved()
      person.unmount()
      await person.crash()
    }
    return { ...trip, enter, save }
  }

  const starts = ['ann', 'ben', 'cat'].flatMap((name) => Array.from({ length: 12 }, (_, i) => [name, 10 * i] as const))
  // Ann has last week's copy, Ben has the latest one, and Cat has none.
  it.each(everyNth(starts, 24))('replaces no text that %s has not seen, %i ms after the start', async (name, ms) => {
    const { network, open, enter, save } = await planText()
    await save('ann', 'Last week.')
    await save('ben', 'A page of text.')
    const field = showField((await open(name)).room)
    await network.advance(ms)
    const seen = field.text()
    void field.set(`${seen}x`)
    void field.set(`${seen}xy`)
    await network.advance(20_000)
    const [text, listed] = seen === 'A page of text.' ? [`${seen}xy`, []] : ['A page of text.', [`${seen}xy`]]
    expect([field.text(), field.listed(), (await enter('zoe')).text()]).toEqual([text, listed, text])
  })

  it("saves what she types into last week's copy if that is still the room's, and into a new key", async () => {
    const { network, open, enter, save } = await planText()
    const first = await open('ann')
    const early = showField(first.room)
    void early.set('New')
    await network.advance(10_000)
    expect([early.text(), early.listed()]).toEqual(['New', []])
    await first.crash()
    await save('ben', 'New')
    const field = showField((await open('ann')).room)
    while (!field.isLoaded()) await network.advance(1)
    for (const letter of ' letters, one by one') {
      void field.set(field.text() + letter)
      await network.advance(30)
    }
    await network.advance(20_000)
    expect([field.listed(), (await enter('zoe')).text()]).toEqual([[], 'New letters, one by one'])
  })

  it('lists nothing of people who are online together, or of a call after the unmount', async () => {
    const { network, done, enter } = await planText()
    const [ann, ben] = [await enter('ann'), await enter('ben')]
    await network.advance(5_000)
    await done(Promise.all([ann.field.set('hers'), ben.field.set('his')]))
    await network.advance(5_000)
    expect(ann.text()).toBe(ben.text())
    ann.unmount()
    await network.advance(30_000)
    await done(ann.field.set('last'))
    await network.advance(5_000)
    expect([ben.text(), ann.listed(), ben.listed()]).toEqual(['last', [], []])
  })
})
