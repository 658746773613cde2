/** The form of `forms.ts`. Vue and React keep its values in their state, and render again at each change of the store. */
import { createElement, type ReactNode, useState, useSyncExternalStore } from 'react'
import { createRoot } from 'react-dom/client'
import { createApp, h, onMounted, reactive, shallowRef, type VNode, vModelDynamic, withDirectives } from 'vue'
import { bind } from '../../../src/forms/index.js'
import type { Room } from '../../../src/index.js'

type Props = Record<string, unknown>
type State = Record<string, unknown>

export interface App {
  state(): State
  /** Sets only the app's own state. */
  set(name: string, value: unknown): void
}

/** How a framework makes an element, and a control whose value is at `slot` of its state. */
interface Maker<N> {
  element(tag: string, props: Props, children?: (N | string)[]): N
  control(tag: string, props: Props, slot: string, children?: N[]): N
}

/** No lock ends by itself in the middle of a test on a slow machine. `src/forms/bind.test.ts` has the default. */
const options = { idle: 600_000 }

const initial = (): State => ({
  ...{ title: 'Untitled', notes: '', day: '', depth: '', level: '5', tint: '#000000', code: '' },
  ...{ done: false, tools: [], areas: [], grade: 'good', status: 'open' },
})
/** The app's handler turns a code into capitals. */
const tidy = (slot: string, value: unknown): unknown => (slot === 'code' ? `${value}`.toUpperCase() : value)
const cardsOf = (room: Room, name: string) => room.store.observe<string[]>(`${name}-cards`, { optimistic: true })
const allOf = (room: Room, name: string) => room.store.observeAll(`${name}/`, { optimistic: true })

function layout<N>({ element, control }: Maker<N>, room: Room, name: string, cards: readonly string[]): N[] {
  const label = (text: string, child: N): N => element('label', { key: text }, [text, child])
  const input = (name: string, type: string, more: Props = {}): N =>
    label(`${more['value'] ?? name}`, control('input', { name, type, ...more }, name))
  const select = (name: string, values: string[], more: Props = {}): N => {
    const children = values.map((value) => element('option', { value, key: value }, [value]))
    return label(name, control('select', { name, ...more }, name, children))
  }
  const unshared = (text: string, props: Props): N => label(text, element('input', props))
  const card = (id: string): N =>
    element('fieldset', { name: id, key: id }, [
      element('legend', {}, [`Card ${id}`]),
      label('text', control('input', { name: 'text' }, `${id}.text`)),
      label('urgent', control('input', { name: 'urgent', type: 'checkbox' }, `${id}.urgent`)),
      element('button', { name: 'remove', type: 'button', onClick: () => room.store.delete(`${name}/${id}`) }, [
        'Remove',
      ]),
    ])
  return [
    ...[input('title', 'text'), label('notes', control('textarea', { name: 'notes' }, 'notes'))],
    ...[input('day', 'date'), input('depth', 'number', { step: 'any' }), input('level', 'range')],
    ...[input('tint', 'color'), input('code', 'text'), input('done', 'checkbox')],
    ...['saw', 'drill'].map((value) => input('tools', 'checkbox', { value })),
    ...['good', 'bad'].map((value) => input('grade', 'radio', { value })),
    ...[select('status', ['open', 'paid']), select('areas', ['roof', 'cellar'], { multiple: true })],
    ...[unshared('pin', { name: 'pin', type: 'password' }), unshared('unnamed', {})],
    unshared('card', { name: 'card', autoComplete: 'cc-number' }),
    unshared('search', { name: 'search', 'data-comity-ignore': '' }),
    unshared('photo', { name: 'photo', type: 'file' }),
    element('input', { name: 'token', type: 'hidden', key: 'token' }),
    element('div', { key: 'cards' }, cards.map(card)),
  ]
}

const formProps = (name: string): Props => ({ id: name, 'aria-label': name })

/** The state after an event of this control. */
function changed(state: State, slot: string, target: EventTarget | null): State {
  const { type, value, checked, selectedOptions } = target as HTMLInputElement &
    Pick<HTMLSelectElement, 'selectedOptions'>
  const old = state[slot]
  if (type === 'select-multiple') return { ...state, [slot]: [...selectedOptions].map(({ value }) => value) }
  if (type !== 'checkbox') return { ...state, [slot]: tidy(slot, value) }
  if (!Array.isArray(old)) return { ...state, [slot]: checked }
  return { ...state, [slot]: [...old.filter((one) => one !== value), ...(checked ? [value] : [])] }
}

function shownProps({ type, value }: Props, own: unknown): Props {
  if (type === 'radio') return { checked: own === value }
  return type === 'checkbox' ? { checked: Array.isArray(own) ? own.includes(value) : !!own } : { value: own ?? '' }
}

function plain(target: Element, room: Room, name: string): App {
  let state = initial()
  const element: Maker<HTMLElement>['element'] = (tag, { key, onClick, ...attributes }, children = []) => {
    const made = document.createElement(tag)
    for (const [name, value] of Object.entries(attributes)) if (value !== false) made.setAttribute(name, `${value}`)
    made.addEventListener('click', onClick as EventListener)
    made.append(...children)
    return made
  }
  const control: Maker<HTMLElement>['control'] = (tag, props, slot, children) => {
    const made = element(tag, { ...props, ...shownProps(props, state[slot]) }, children) as HTMLInputElement
    made.addEventListener('input', () => {
      state = changed(state, slot, made)
      if (slot === 'code') made.value = `${state[slot]}`
    })
    return made
  }
  const form = element('form', formProps(name), layout({ element, control }, room, name, [])) as HTMLFormElement
  target.append(form)
  bind(form, room, `${name}/`, options)
  cardsOf(room, name).subscribe((found) => {
    const make = (id: string) => layout({ element, control }, room, name, [id]).at(-1)?.firstChild as Element
    const cards = (found?.value ?? []).map((id) => form.querySelector(`[name=${id}]`) ?? make(id))
    form.lastElementChild?.replaceChildren(...cards)
  })
  return { state: () => state, set: (slot, value) => Object.assign(form[slot] as Element, { value }) }
}

function vue(target: Element, room: Room, name: string): App {
  const state = reactive(initial())
  const set = (slot: string, value: unknown) => Object.assign(state, { [slot]: tidy(slot, value) })
  const element: Maker<VNode>['element'] = (tag, props, children) => h(tag, props, children)
  // This is what the compiler makes of `v-model`.
  const control: Maker<VNode>['control'] = (tag, props, slot, children) =>
    withDirectives(h(tag, { ...props, 'onUpdate:modelValue': (value: unknown) => set(slot, value) }, children), [
      [vModelDynamic, state[slot]],
    ])
  const setup = () => {
    const [form, cards, all] = [shallowRef<HTMLElement>(), shallowRef<readonly string[]>([]), shallowRef<unknown>()]
    cardsOf(room, name).subscribe((found) => Object.assign(cards, { value: found?.value ?? [] }))
    allOf(room, name).subscribe((value) => Object.assign(all, { value }))
    onMounted(() => bind(form.value as HTMLElement, room, `${name}/`, options))
    const props = () => ({ ...formProps(name), ref: form, 'data-loaded': !!all.value })
    return () => h('form', props(), layout({ element, control }, room, name, cards.value))
  }
  createApp({ setup }).mount(target)
  return { state: () => JSON.parse(JSON.stringify(state)), set }
}

function react(target: Element, room: Room, name: string): App {
  const app = {} as App
  const [cards, all] = [cardsOf(room, name), allOf(room, name)]
  const element: Maker<ReactNode>['element'] = (tag, props, children = []) => createElement(tag, props, ...children)
  function Form(): ReactNode {
    const [state, setState] = useState(initial)
    const ids = useSyncExternalStore(cards.subscribe, () => cards.current)?.value ?? []
    useSyncExternalStore(all.subscribe, () => all.current)
    app.state = () => state
    app.set = (slot, value) => setState({ ...state, [slot]: value })
    const control: Maker<ReactNode>['control'] = (tag, props, slot, children) => {
      const onChange = ({ target }: Event) => setState(changed(state, slot, target))
      return element(tag, { ...props, ...shownProps(props, state[slot]), onChange }, children)
    }
    // A new function at each render.
    const ref = (form: HTMLElement) => bind(form, room, `${name}/`, options)
    return element('form', { ...formProps(name), ref }, layout({ element, control }, room, name, ids))
  }
  createRoot(target).render(createElement(Form))
  return app
}

export const frameworks = { plain, vue, react }
