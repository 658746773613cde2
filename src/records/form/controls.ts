/** The controls that show a record: which are secrets, and what they cannot show or parse. */
import { isActive, isChoice, isTyped, labelOf } from '../../forms/controls.js'
import { plain } from '../../forms/dom.js'
import { markAttribute, markStyle } from '../../forms/marks.js'
import { isNamedAsSecret, isSecret } from '../../forms/secrets.js'
import { joinKinds, type Kinds } from '../draft.js'
import { RecordError } from '../errors.js'
import { type Path, pathIn, shapeOf, valueAt } from '../paths.js'
import { isAnswer, isEcho, isYes, shownIn } from '../spelling.js'
import { isGroup, mapFields, type Values } from '../values.js'
import type { Adapter } from './adapter.js'
import { type Control, watchControls } from './page.js'

interface Named {
  readonly path: Path
  readonly controls: Control[]
}

export class Controls {
  readonly #root: ParentNode | undefined
  readonly #takes: Adapter['takes']
  readonly #look: () => void
  readonly #secretNames = new Set<string>()
  /** By path. Undefined after the page has changed. */
  #named: Map<string, Named> | undefined
  #secrets: Control[] = []
  /** The forms in which she has changed the record. */
  readonly #forms = new Set<unknown>()
  #values: Values = {}
  #kinds: Kinds = { prose: [] }
  /** The type of each control that shows its backend's spelling wrongly, by shape. */
  readonly #misread = new Map<string, string>()
  /** Each with the function that ends its mark. */
  readonly #marked = new Map<Control, () => void>()
  readonly #invalid = new Map<Control, () => void>()

  /** `root` is the form. A form library does not tell its element, so the names of the whole page count then. */
  constructor(root: ParentNode | undefined, changed: () => void, signal: AbortSignal, takes?: Adapter['takes']) {
    const hear = (): void => {
      this.#named = undefined
      changed()
    }
    this.#root = root
    this.#takes = takes
    this.#look = root ? watchControls(root, hear, signal) : () => {}
    signal.addEventListener('abort', () => {
      for (const end of [...this.#marked.values(), ...this.#invalid.values()]) end()
    })
  }

  /** Names lead to these values from now on. */
  follow(values: Values): void {
    if (`${Object.keys(values)}` !== `${Object.keys(this.#values)}`) this.#named = undefined
    this.#values = values
  }

  at(path: Path): Control[] {
    return this.#all().get(path.join('.'))?.controls ?? []
  }

  /** The one control that has this text, for a form without names. */
  showing(text: string): Control[] {
    const all = (this.#root ? [...plain(this.#root).querySelectorAll('input,textarea')] : []) as Control[]
    const found = all.filter(({ value, form }) => text && value === text && this.#forms.has(form))
    return found.length === 1 ? found : []
  }

  pathOf(control: Control): Path | undefined {
    return control.name ? pathIn(this.#values, control.name) : undefined
  }

  /** True if the form names its controls, and has none for this field. */
  lacks(field: string): boolean {
    const fields = [...this.#all().values()].map(({ path }) => path[0] ?? '')
    return !fields.includes(field) && fields.some((one) => one in this.#values)
  }

  /** True if that element has the controls of this record. A filter with the same names shows other values. */
  hasForm(form: unknown): boolean {
    const texts = [...this.#all().values()].flatMap(({ path, controls }) => {
      const [control, value] = [controls.find((one) => one.form === form && isTyped(one)), valueAt(this.#values, path)]
      return control && value && typeof value === 'string' && control.type !== 'hidden'
        ? [isEcho(control.value, value)]
        : []
    })
    return this.#forms.has(form) || texts.filter(Boolean).length > texts.length / 2
  }

  /** A secret control without a name, as with `v-model`, is found by its value. A first letter could be any value. */
  kindsOf(values: Values): Kinds {
    this.#all()
    const texts = this.#secrets.flatMap((control) =>
      control.value.length > 2 && !isActive(control) ? control.value : [],
    )
    if (texts.length > 0)
      mapLeaves(values, (value, path) => texts.includes(`${value}`) && this.#add('secrets', shapeOf(path)))
    return this.#kinds
  }

  /** Her input in this control has changed that value. */
  learn(control: Control, path: Path): void {
    const kind = this.#kindOf(control)
    this.#forms.add(control.form)
    if (kind) this.#add(kind, shapeOf(path))
  }

  /** The values as a form library has to get them, so that its controls show them. */
  showable(values: Values): Values {
    if (this.#misread.size === 0) return values
    return mapLeaves(values, (value, path) => shownIn(this.#misread.get(shapeOf(path)) ?? '', value))
  }

  /**
   * Compares the controls with the values that they have got, and marks each one that cannot show its value. Returns true
   * if `showable` now helps one. An app that converts a value for its control keeps getting the backend's spelling.
   */
  check(values: Values, mayConvert: boolean): boolean {
    const [before, blank] = [this.#misread.size, new Map<Control, string>()]
    for (const { path, controls } of this.#all().values()) {
      const [value, control, other] = [valueAt(values, path), ...controls.filter(({ type }) => type !== 'hidden')]
      if (value === undefined || value === null || value === '' || !control || other) continue
      const { type } = control
      const isEmpty = /^(date|time|month|week|number|select-one)/.test(type) && !control.value
      const isWrong = type === 'checkbox' ? isAnswer(value) && control.checked !== isYes(value) : isEmpty
      if (mayConvert && isWrong && shownIn(type, value) !== value && !this.#misread.has(shapeOf(path)))
        this.#misread.set(shapeOf(path), type)
      else if (isEmpty && typeof value !== 'object' && !control.validity.badInput) blank.set(control, `${value}`)
    }
    keepMarks(this.#marked, [...blank.keys()], (control) => [
      markAttribute(control, 'title', () => blank.get(control) ?? ''),
      markAttribute(control, 'data-comity-unshown', () => ''),
      markStyle(control, 'box-shadow', '0 0 0 2px #e08a00'),
    ])
    return this.#misread.size > before
  }

  /** True if the control at this path makes `now` of the saved value by itself, as a date control makes '' of a time. */
  wears(path: Path, old: unknown, now: unknown): boolean {
    const [control] = this.at(path)
    if (!control || control.type === 'checkbox' || isGroup(old) || Array.isArray(old)) return false
    if (control.type === 'file') return !now
    if (control.type === 'radio') return !now && this.at(path).every(({ value }) => value !== `${old}`)
    const probe = control.cloneNode(true) as Control
    probe.value = `${old ?? ''}`
    return probe.value === `${now ?? ''}`
  }

  /** Those entries of a list for which its checkboxes or its select have no option. */
  unoffered(path: Path, list: readonly unknown[]): unknown[] {
    const options = this.at(path).flatMap((control): { value: string }[] =>
      control.type === 'select-multiple'
        ? [...(control as Element as HTMLSelectElement).options]
        : control.type === 'checkbox'
          ? [control]
          : [],
    )
    return options.length > 0 ? list.filter((one) => options.every(({ value }) => value !== `${one}`)) : []
  }

  /** Marks each control whose text the browser cannot parse, as `5-` or half a date, and gives an error for the first. */
  markUnparsed(unnamed: Iterable<Control>): RecordError | undefined {
    const own = [...this.#all().values()].flatMap(({ path, controls }) =>
      (path[0] ?? '') in this.#values ? controls : [],
    )
    const bad = [...own, ...unnamed].filter((control) => control.isConnected && control.validity.badInput)
    keepMarks(this.#invalid, bad, (control) => [
      markAttribute(control, 'aria-invalid', () => 'true'),
      markStyle(control, 'box-shadow', '0 0 0 2px #dc2626'),
    ])
    const [first] = bad
    if (!first) return undefined
    const field = ['values', ...(this.pathOf(first) ?? [])].join('.')
    const kind = first.type === 'number' ? 'a number' : `a whole ${first.type === 'time' ? 'time' : 'date'}`
    return new RecordError('malformed', `${labelOf(first) ?? (first.name || 'A field')} is not ${kind}.`, { field })
  }

  #all(): Map<string, Named> {
    this.#look()
    if (this.#named) return this.#named
    const named = new Map<string, Named>()
    const root = this.#root && plain(this.#root)
    const found = [...((root as HTMLFormElement)?.elements ?? root?.querySelectorAll('input,select,textarea') ?? [])]
    const controls = (found as Control[]).filter(
      (one) => one.type && !/^(button|submit|reset|image|fieldset)$/.test(one.type) && this.#takes?.(one) !== false,
    )
    const names = new Set(controls.map(({ name }) => name))
    const kinds = { prose: new Set<string>(), secrets: new Set<string>(), choices: new Set<string>() }
    this.#secrets = []
    for (const control of controls) {
      const path = pathIn(this.#values, control.name, (name) => names.has(name))
      const [key, kind] = [path.join('.'), this.#kindOf(control)]
      const isLoose = !key || valueAt(this.#values, path) === undefined
      if (kind === 'secrets' && isLoose && !isChoice(control)) this.#secrets.push(control)
      if (!key) continue
      if (kind) kinds[kind].add(shapeOf(path))
      named.set(key, { path, controls: [...(named.get(key)?.controls ?? []), control] })
    }
    this.#kinds = joinKinds(this.#kinds, {
      prose: [...kinds.prose],
      secrets: [...kinds.secrets],
      choices: [...kinds.choices],
    })
    this.#named = named
    return named
  }

  #kindOf(control: Control): keyof Kinds | undefined {
    if (isPrivate(control, this.#secretNames) || isNamedAsSecret(control)) return 'secrets'
    return isChoice(control) ? 'choices' : control.type === 'textarea' ? 'prose' : undefined
  }

  #add(kind: keyof Kinds, shape: string): void {
    if (!this.#kinds[kind]?.includes(shape)) this.#kinds = joinKinds(this.#kinds, { prose: [], [kind]: [shape] })
  }
}

/** True for a control that its type, its `autocomplete` or the app keeps out. `names` collects those of one form. */
export function isPrivate(control: Control, names: Set<string>): boolean {
  const { name } = control
  return isSecret(control, name, name, name ? names : new Set()) || Boolean(control.closest('[data-comity-ignore]'))
}

function keepMarks(
  marks: Map<Control, () => void>,
  controls: readonly Control[],
  mark: (control: Control) => (() => void)[],
): void {
  for (const [control, end] of marks) if (!controls.includes(control) && marks.delete(control)) end()
  for (const control of controls) {
    const ends = marks.has(control) ? undefined : mark(control)
    if (ends) marks.set(control, () => ends.map((end) => end()))
  }
}

function mapLeaves<T>(value: T, map: (value: unknown, path: Path) => unknown, path: Path = []): T {
  if (Array.isArray(value)) return value.map((one, at) => mapLeaves(one, map, [...path, `${at}`])) as T
  return (
    isGroup(value) ? mapFields(value, (one, name) => mapLeaves(one, map, [...path, name])) : map(value, path)
  ) as T
}
