/** People at bound forms in one room with a mailbox, in `comity/testing` and jsdom. */
import { onTestFinished, vi } from 'vitest'
import { Bar } from '../app/bar/bar.js'
import { checkOptions } from '../app/options.js'
import { openWindow } from '../app/test-window.js'
import type { JoinOptions } from '../client/options.js'
import type { Room } from '../index.js'
import { planWitnessedTrip } from '../mailbox/test-trip.js'
import type { NetworkOptions } from '../testing/index.js'
import { bind } from './index.js'

export const finding = `<textarea name="notes" aria-label="Notes"></textarea><input name="phone" aria-label="Phone">
<fieldset name="finding"><legend>Roof</legend>
<label>Text <textarea name="text"></textarea></label>
<label>Severity <select name="severity"><option value="1">Low</option><option value="2">Medium</option><option value="3">High</option></select></label>
<label>Fixed <input name="isFixed" type="checkbox"></label>
<label>From <input name="from" type="number"></label><label>To <input name="to" type="number"></label></fieldset>`

const page = globalThis.document

/** Binds a new form to the prefix `f/`. Its calls act as a person does, and return false if the control is blocked. */
export function formOf(room: Room, html = finding) {
  const form = page.body.appendChild(page.createElement('form'))
  form.innerHTML = html
  const end = bind(form, room, 'f/')
  const remove = (): void => {
    end()
    form.remove()
  }
  onTestFinished(remove)
  const control = (name: string) => form.querySelector(`[name="${name}"]`) as HTMLInputElement
  const isOpen = (name: string) => !control(name).matches('[readonly],[aria-disabled]')
  function change(name: string, to: (old: string) => string, ...events: Event[]): boolean {
    if (!isOpen(name)) return false
    control(name).focus()
    control(name).value = to(control(name).value)
    for (const event of events) control(name).dispatchEvent(event)
    return true
  }
  return {
    control,
    isOpen,
    remove,
    type: (name: string, to: (old: string) => string) =>
      change(name, to, new InputEvent('input', { bubbles: true, inputType: 'insertText' })),
    choose: (name: string, value: string) =>
      change(name, () => value, ...['input', 'change'].map((type) => new Event(type, { bubbles: true }))),
  }
}

/** The room has these values under `f/`. */
export async function planForms(values: object, options: NetworkOptions = {}, usual: JoinOptions = {}) {
  onTestFinished(() => void vi.unstubAllGlobals())
  const trip = await planWitnessedTrip(options)
  const { network, until } = trip

  async function sitDown(name: string, html?: string) {
    const person = await trip.enter(name, usual)
    const form = formOf(person.room, html)
    await network.advance(100)
    await until(() => form.isOpen('notes'))
    return { ...person, ...form }
  }

  /** The bar of that room. One bar at a time has the globals. */
  async function barOf(room: Room) {
    const window = openWindow('/', () => network.advance(2_000))
    const end = new AbortController()
    onTestFinished(() => end.abort())
    const bar = new Bar(room.name, checkOptions({ server: false, secret: 'of the app' }), undefined, end.signal)
    bar.follow(room)
    bar.open({ room, address: '', changePerson: async () => true })
    await until(() => window.texts('.notice').length > 0)
    const lines = (at: number) => {
      const value = window.bar()?.querySelectorAll('dd')[at]
      return value?.children.length ? [...value.children].map((line) => line.textContent) : [value?.textContent]
    }
    return { ...window, sides: () => ({ current: lines(0), unsaved: lines(1) }) }
  }

  const ann = await sitDown('ann')
  for (const [key, value] of Object.entries(values)) await ann.set(`f/${key}`, value)
  await ann.saved()
  return { ...trip, ann, sitDown, barOf }
}
