/** The values of a `<form>`, by the names of its controls. A name such as `address.street` is a path. */
import type { FormAdapter } from './types.js'
import { copyOf, type Values } from './values.js'

/** Also stands for a select and a textarea. */
type Control = HTMLInputElement
type Lock = 'readOnly' | 'disabled'

export interface PlainForm extends FormAdapter<Values> {
  setReadOnly(isReadOnly: boolean): void
}

export function plainForm(form: HTMLFormElement, reset: () => void, signal: AbortSignal): PlainForm {
  let given: Values = {}
  /** What the form was given, with her changes since. */
  let values: Values = {}
  let [isFilled, isReadOnly] = [false, false]
  /** What each name's controls showed last. Until that changes, the field keeps its exact value. */
  const written = new Map<string, string>()
  const filled = new Set<string>()
  const known = new WeakSet<Control>()
  const locked = new Map<Control, Lock>()
  // A control that is named "elements" hides that member.
  const all = (): Control[] => [...Reflect.get(Object.getPrototypeOf(form), 'elements', form)]

  function groups(): Map<string, Control[]> {
    const byName = new Map<string, Control[]>()
    for (const control of all().filter(isField))
      byName.set(control.name, [...(byName.get(control.name) ?? []), control])
    return byName
  }

  function write(name: string, controls: readonly Control[]): void {
    const value = valueAt(values, name)
    // A control that no record has, such as a hidden token, is the app's own.
    const isOwn = value === undefined && !filled.has(name) && controls[0]?.type === 'hidden'
    if (!isOwn) filled.add(name)
    for (const control of controls) {
      known.add(control)
      if (!isOwn && (control.type !== 'hidden' || controls.length === 1)) show(control, value)
    }
    written.set(name, JSON.stringify(read(controls, valueAt(given, name))))
  }

  function lock(): void {
    if (!isReadOnly) {
      for (const [control, how] of locked) control[how] = false
      locked.clear()
      return
    }
    for (const control of all()) {
      if (!/^(input|select|textarea|button)$/.test(control.localName) || control.type === 'hidden') continue
      const how = /^(select|checkbox|radio|range|color|file|button|submit|reset|image)/.test(control.type)
        ? 'disabled'
        : 'readOnly'
      if (control[how] || control.closest('[data-comity-ignore]')) continue
      control[how] = true
      locked.set(control, how)
    }
  }

  // Controls and options that the app adds later get their values too.
  const watcher = new MutationObserver((records) => {
    const isNew = (control: Control): boolean =>
      !known.has(control) || (isSelect(control) && records.some(({ target }) => control.contains(target)))
    for (const [name, controls] of isFilled ? groups() : []) if (controls.some(isNew)) write(name, controls)
    lock()
  })

  function get(): Values {
    for (const [name, controls] of groups()) {
      if (isFilled && !controls.every((control) => known.has(control))) continue
      const value = read(controls, valueAt(given, name))
      const text = JSON.stringify(value)
      if (text !== written.get(name)) place(values, name, value)
      written.set(name, text)
    }
    return values
  }

  watcher.observe(form, { childList: true, subtree: true })
  signal.addEventListener('abort', () => {
    watcher.disconnect()
    isReadOnly = false
    lock()
  })
  return {
    get,
    set(next) {
      given = next
      values = copyOf(next, 'the form')
      isFilled = true
      for (const [name, controls] of groups()) write(name, controls)
    },
    subscribe(listener) {
      const discard = (event: Event): void => {
        if (event.defaultPrevented) return
        event.preventDefault()
        reset()
      }
      // A control outside the form can belong to it by its attribute `form`.
      const hear = (event: Event): void => void ((event.target as Control).form === form && listener())
      const follow = (how: 'addEventListener' | 'removeEventListener'): void => {
        for (const type of ['input', 'change']) for (const target of [form, form.ownerDocument]) target[how](type, hear)
        form[how]('reset', discard)
      }
      follow('addEventListener')
      return () => follow('removeEventListener')
    },
    setReadOnly(next) {
      if (next === isReadOnly) return
      isReadOnly = next
      lock()
    },
  }
}

/** A secret must not get into a draft. */
function isField(control: Control): boolean {
  if (!control.name || !/^(input|select|textarea)$/.test(control.localName)) return false
  if (/^(password|file|button|submit|reset|image)$/.test(control.type)) return false
  const isSecret = /\b(cc-|one-time-code|\w+-password)/i.test(control.getAttribute('autocomplete') ?? '')
  return !isSecret && !control.closest('[data-comity-ignore]')
}

function isSelect(control: Element): control is HTMLSelectElement {
  return control.localName === 'select'
}

function pathOf(name: string): string[] {
  return name.split(/[.[\]]/).filter(Boolean)
}

function valueAt(values: Values, name: string): unknown {
  if (Object.hasOwn(values, name)) return values[name]
  return pathOf(name).reduce<unknown>(
    (group, key) => (Object.hasOwn(Object(group), key) ? (group as Values)[key] : undefined),
    values,
  )
}

function place(values: Values, name: string, value: unknown): void {
  const path = Object.hasOwn(values, name) ? [name] : pathOf(name)
  let group = values as Record<string, unknown>
  for (const [at, key] of path.entries()) {
    const next = path[at + 1]
    if (next === undefined) group[key] = value
    else if (!Object.hasOwn(group, key) || !group[key]) group[key] = /^\d+$/.test(next) ? [] : {}
    group = group[key] as Record<string, unknown>
  }
}

function show(control: Control, value: unknown): void {
  const texts = [value ?? []].flat().map(String)
  const node: Element = control
  if (isSelect(node) && node.multiple) for (const option of node.options) option.selected = texts.includes(option.value)
  else if (control.type === 'radio') control.checked = texts.includes(control.value)
  else if (control.type === 'checkbox')
    control.checked = Array.isArray(value) ? texts.includes(control.value) : Boolean(value)
  // An equal text keeps its caret.
  else if (control.value !== `${value ?? ''}`) control.value = `${value ?? ''}`
}

/** The result has the type of `saved` where it can. */
function read(controls: readonly Control[], saved: unknown): unknown {
  const first = controls.find(({ type }) => type !== 'hidden') ?? (controls[0] as Control)
  const sample = [saved].flat()[0]
  const isNumber = typeof sample === 'number' || /^(number|range)$/.test(first.type)
  const typed = (text: string): unknown => {
    if (typeof sample === 'boolean' && /^(true|false)$/.test(text)) return text === 'true'
    if (!isNumber || Number.isNaN(Number(text))) return text
    return text.trim() ? Number(text) : null
  }
  const node: Element = first
  if (isSelect(node) && node.multiple)
    return [...node.options].flatMap(({ selected, value }) => (selected ? [typed(value)] : []))
  if (!/^(radio|checkbox)$/.test(first.type)) return typed(first.value)
  const boxes = controls.filter(({ type }) => type === first.type)
  const checked = boxes.flatMap(({ checked, value }) => (checked ? [typed(value)] : []))
  if (first.type === 'radio') return checked[0] ?? null
  if (boxes.length > 1 || Array.isArray(saved)) return checked
  return isNumber ? Number(first.checked) : first.checked
}
