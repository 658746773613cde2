/** The POST of an open form: it gets the merged values when the browser reads the form, and the draft notes that it has left. */
import { touchedIn } from '../records/draft.js'
import { listen } from '../records/form/page.js'
import type { Parts } from '../records/record.js'
import { differences, only, pick, type Values } from '../records/values.js'
import { applied } from '../records/walk.js'
import { targetOf } from './address.js'
import type { PageBackend } from './backend.js'
import { type Filling, fill } from './fill.js'
import type { Posts } from './posts.js'
import { type Reading, withoutTicked } from './read.js'
import type { RenderedForm } from './rendered-form.js'

/** What all forms of a page share. */
export interface PageParts extends Parts {
  readonly backend: PageBackend
  readonly posts: Posts
}

export interface Content {
  /** The page that was loaded last. Without one the form posts as it is. */
  readonly page?: Reading | undefined
  readonly values?: Values | undefined
  /** Her input, in the fields that she has changed. */
  readonly mine?: Values | undefined
}

export interface Listeners {
  /** `isOut` has changed. */
  changed(): void
  /** Puts what the form shows into the draft. */
  take(): void
  /** The submit was prevented, since an editor has given a text only now, and the record has another one than it knows. */
  unmerged(button: HTMLButtonElement | null): void
}

export class Outgoing {
  /** True from a POST until its answer. */
  isOut = false
  readonly #id: string
  readonly #form: RenderedForm
  readonly #parts: PageParts
  readonly #listeners: Listeners
  #waiting = new AbortController()

  constructor(id: string, form: RenderedForm, parts: PageParts, listeners: Listeners, signal: AbortSignal) {
    this.#id = id
    this.#form = form
    this.#parts = parts
    this.#listeners = listeners
    // The app may have prevented the submit.
    listen(form.element, 'input', ({ isTrusted }) => isTrusted && this.#waiting.abort(), signal)
    signal.addEventListener('abort', () => this.#waiting.abort())
  }

  /** Call it before the app hears of the submit. */
  expect(button: HTMLButtonElement | null, { page, values = {}, mine = {} }: Content = {}): void {
    const [form, waiting] = [this.#form, new AbortController()]
    const before = form.read().values
    /** Set when the form is first read for the POST. A library may read it again. */
    let filling: Omit<Filling, 'page'> | undefined

    /** What the app's listeners have put into the form during its submit. */
    function lateIn({ values: now }: Reading): Values {
      const isNew = (field: string): boolean => !form.covered.isEditor(field) || !form.covered.hasHad(field, now[field])
      return only(now, differences(before, now).filter(isNew))
    }
    const check = (event: Event): void => {
      const isStale = (field: string): boolean =>
        form.covered.isEditor(field) && !form.covered.hasHad(field, page?.values[field])
      if (!page || event.defaultPrevented || !Object.keys(lateIn(form.read())).some(isStale)) return
      event.preventDefault()
      waiting.abort()
      setTimeout(() => this.#listeners.unmerged(button))
    }
    const leave = (): Omit<Filling, 'page'> => {
      const open = form.read(true)
      const late = lateIn(open)
      const all = applied(values, withoutTicked(only(before, Object.keys(late))), withoutTicked(late))
      const { stamps, own, hasGaps } = form
      setTimeout(() => waiting.abort())
      this.#note(button, { page, values: all, mine: { ...mine, ...late } }, late)
      return { open, values: all, stamps, own, hasGaps }
    }
    const correct = (data: FormData): void => {
      filling ??= leave()
      if (page) fill(data, { ...filling, page })
    }
    listen(form.element, 'submit', check, waiting.signal, false)
    listen(form.element, 'formdata', (event) => correct((event as FormDataEvent).formData), waiting.signal, false)
    // Version 2 of htmx reads the controls itself.
    listen(
      form.element,
      'htmx:configRequest',
      (event) => correct((event as CustomEvent).detail.formData),
      waiting.signal,
    )
  }

  #note(button: HTMLButtonElement | null, { page, values = {}, mine = {} }: Content, late: Values): void {
    const { backend, drafts, posts, surroundings } = this.#parts
    const [id, fields, postedAt] = [this.#id, Object.keys(mine), surroundings.clock.now().wall]
    const before = drafts.get(id)
    // What the app has set during the submit would otherwise count as her typing since the POST.
    this.#listeners.take()
    drafts.update(id, (draft) => {
      const over = pick(page?.values ?? draft.base, fields)
      return {
        ...draft,
        values: {
          ...draft.values,
          ...(before && only(before.values, touchedIn(before))),
          ...only(late, touchedIn(draft)),
        },
        earlier: before?.earlier,
        due: undefined,
        typed: undefined,
        fault: undefined,
        sent: [{ version: null, over, mine, values: pick(values, fields), postedAt }],
      }
    })
    this.isOut = true
    this.#listeners.changed()
    void posts.note(id, targetOf(this.#form.element, id, button).address).then(() => {
      this.isOut = false
      this.#listeners.changed()
      // The form may have left with the answer.
      if (posts.open.includes(id)) backend.load(id).catch(() => {})
    })
  }
}
