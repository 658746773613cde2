// @vitest-environment jsdom
/** One table for `editKey` and `useEdit` without options: a person's text is stored or listed, also after a fault or a colleague's write. */
import { createElement as h } from 'react'
import { describe, expect, it } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import { type Edit, editKey, type Room } from '../index.js'
import { planWitnessedTrip } from '../mailbox/test-trip.js'
import { type EditView, RoomProvider, useEdit } from './index.js'
import { render } from './test-render.js'

/** The obvious code of a field for the key `k`. */
interface Field {
  readonly value: unknown
  readonly state: string | undefined
  set(value: unknown): void
  finish(): Promise<boolean> | undefined
}

const fields: Record<string, (room: Room) => Field> = {
  editKey({ store }) {
    const view = store.observe('k', { optimistic: true })
    view.subscribe(() => {})
    let edit: Edit<unknown> | undefined
    let isOpen = false
    return {
      get value() {
        return view.current?.value ?? ''
      },
      get state() {
        return edit?.state
      },
      set(value) {
        if (!isOpen) edit = editKey<unknown>(store, 'k')
        isOpen = true
        edit?.update(() => value)
      },
      finish() {
        isOpen = false
        return edit?.finish()
      },
    }
  },
  useEdit(room) {
    const field = {} as EditView<unknown>
    const Field = () => void Object.assign(field, useEdit<unknown>('k', { initial: '' }))
    render(h(RoomProvider, { room }, h(Field)))
    return field
  },
}

/** Times after her last letter, ms. A round trip takes 20 to 40. */
const instants = everyNth([15, 0, 1_000, 5, 10, 20, 25, 30, 35, 45], isThorough ? 8 : 10)

describe.each(everyNth(Object.entries(fields), 2, 1))('[S18][N5] %s', (_, fieldOf) => {
  /** With a mailbox an outage has a draft. Without one, Ben and Cy keep the majority, and her changes wait. */
  async function open(hasMailbox = true) {
    const trip = await planWitnessedTrip()
    const { enter, network, until, done } = trip
    const join = async (user: string) => {
      if (hasMailbox) return (await enter(user)).room
      const room = await done(network.page(user).join('plain', { user, onWaiting() {} }))
      await done(room.ready)
      return room
    }
    const [ben, , ann] = [await join('ben'), hasMailbox || (await join('cy')), await join('ann')]
    await until(() => ann.members.current.every(({ role }) => role === 'voter'))
    const field = fieldOf(ann)
    const reset = async (value: string | object = 'Note:') => {
      await done(ann.dismiss(ann.unmerged.current.map(({ id }) => id)))
      await done(ben.store.set('k', value))
      await network.advance(3_000)
      expect(field.value).toEqual(value)
    }
    /** Stops when the edit has failed. Resolves with the text that she has seen after her last letter. */
    const type = async (text: string, pause: number) => {
      let typed = field.value
      for (const [index, letter] of [...text].entries()) {
        if (index > 0 && field.state === 'lost') break
        typed = field.value + letter
        field.set(typed)
        await network.advance(pause || 1)
      }
      return typed
    }
    /** Her `finish()`, the stored value, and her list. */
    const outcome = async () => {
      const isSaved = await done(Promise.resolve(field.finish()))
      await network.advance(3_000)
      expect((await done(ben.locks.query())).held).toEqual([])
      return [isSaved, (await done(ben.store.get('k')))?.value, ann.unmerged.current.map(({ value }) => value)]
    }
    await reset()
    return { ...trip, ann, ben, field, reset, type, outcome }
  }

  describe.each(everyNth([true, false], 2))('in 20 s offline, with a mailbox: %s', (hasMailbox) => {
    const sentence = ' Do not send the invoice'
    async function typeOffline(instant: number, keyOfBen: string) {
      const { ben, network, type, outcome, done } = await open(hasMailbox)
      await type(sentence.slice(0, 3), 200)
      await type(sentence.slice(3, 4), instant)
      network.goOffline('ann')
      await type(sentence.slice(4), 1_000)
      await done(ben.store.set(keyOfBen, 'of Ben'))
      await network.advance(3_000)
      network.goOnline('ann')
      await network.advance(20_000)
      return outcome()
    }

    it.each(everyNth(instants, 3))('saves her whole sentence: %i ms', async (instant) => {
      expect(await typeOffline(instant, 'another key')).toEqual([true, `Note:${sentence}`, []])
    })

    it.each(everyNth(instants, 3))('lists it once if Ben has changed the key: %i ms', async (instant) => {
      expect(await typeOffline(instant, 'k')).toEqual([false, 'of Ben', [`Note:${sentence}`]])
    })
  })

  it.each(everyNth(['of Ben', undefined], 2))('is lost, and lists her text, if Ben makes the value %s', async (his) => {
    const { ben, network, field, reset, type, outcome } = await open()
    for (const instant of instants)
      for (const more of ['', 'efghijklmnop']) {
        await type(' abc', 200)
        let typed = await type('d', instant)
        void (his ? ben.store.set('k', his) : ben.store.delete('k'))
        if (more) typed = await type(more, 7)
        else await network.advance(200)
        expect([...(await outcome()), field.state], `${instant} ms, ${more}`).toEqual([false, his, [typed], 'lost'])
        await reset()
      }
  })

  it('asks nothing if Ben has only added to her saved text', async () => {
    const { ben, field, type, outcome, until } = await open()
    await type(' abc', 200)
    void ben.store.update('k', (text) => `${text}, and Ben`)
    await until(() => field.value === 'Note: abc, and Ben')
    expect(await outcome()).toEqual([false, 'Note: abc, and Ben', []])
  })

  it('goes on after each kind of write by its own page', async () => {
    const { ann, network, reset, type, outcome } = await open()
    const { store } = ann
    const writes = [
      () => store.set('k', 'NOTE: A'),
      () => store.update<string>('k', (text = '') => text.toUpperCase()),
      () => store.compareAndSet('k', { value: 'Note: a' }, 'NOTE: A'),
    ]
    for (const write of writes)
      for (const instant of instants) {
        await type(' ', 200)
        await type('a', instant)
        void write()
        await network.advance(write === writes[2] ? 200 : instant || 1)
        await type('bc', 10)
        expect(await outcome(), `${write} ${instant} ms`).toEqual([true, 'NOTE: Abc', []])
        await reset()
      }
  })

  it('ends when its own page deletes the key, and the rest of a drag does not bring that back', async () => {
    const { ann, network, field, reset, outcome } = await open()
    for (const instant of instants) {
      await reset({ x: 0 })
      field.set({ x: 1 })
      await network.advance(instant)
      void ann.store.delete('k')
      for (let x = 2; x < 20; x++) {
        field.set({ x })
        await network.advance(16)
      }
      await network.advance(500)
      expect([field.state, (await outcome()).slice(1)], `${instant} ms`).toEqual(['finished', [undefined, []]])
    }
  })
})

describe('[S18] `useEdit` in a native field', () => {
  async function open() {
    const { enter, network, until, done } = await planWitnessedTrip()
    const { room } = await enter('ann')
    function Field({ name }: { name: string }) {
      const { value, set } = useEdit(name, { initial: { text: '' } })
      const onChange = ({ target }: { target: HTMLInputElement }) => set({ text: target.value })
      return h('input', { name, value: value.text, onChange })
    }
    const names = ['street', 'town', 'zip']
    const { element } = render(h(RoomProvider, { room }, ...names.map((name) => h(Field, { name }))))
    const inputs = [...element.querySelectorAll('input')]
    await until(() => names.every((name) => room.store.observe(name, { optimistic: true }).isLoaded))
    const fill = (input: HTMLInputElement | undefined, text: string) => {
      Reflect.set(HTMLInputElement.prototype, 'value', text, input)
      input?.dispatchEvent(new Event('input', { bubbles: true }))
    }
    const state = async () => {
      await network.advance(1_000)
      const [entries, { held }] = [await done(room.store.entries()), await done(room.locks.query())]
      return [entries.map(({ value }) => value), held.map(({ name }) => name)]
    }
    inputs[0]?.focus()
    return { room, inputs, fill, state }
  }

  it('saves autofill, and keeps only the lock of the field with the focus', async () => {
    const { inputs, fill, state } = await open()
    for (const input of inputs) fill(input, input.name)
    expect(await state()).toEqual([[{ text: 'street' }, { text: 'town' }, { text: 'zip' }], ['street']])
  })

  it("takes the next letter after its page's own deletion, also for a record", async () => {
    const { room, inputs, fill, state } = await open()
    fill(inputs[0], 'sent')
    void room.store.delete('street')
    fill(inputs[0], 'next')
    expect(await state()).toEqual([[{ text: 'next' }], ['street']])
  })
})
