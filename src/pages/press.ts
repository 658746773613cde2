/** Her press of Save. It holds the form's submit until the merge is done, and then lets the browser post. */
import { type Draft, touchedIn } from '../records/draft.js'
import { listen } from '../records/form/page.js'
import { isListKey } from '../records/paths.js'
import type { FormRecord, Parts } from '../records/record.js'
import { differences, isAlike, only, pick, type Values } from '../records/values.js'
import { applied } from '../records/walk.js'
import { targetOf } from './address.js'
import type { PageBackend } from './backend.js'
import { fill } from './fill.js'
import type { Posts } from './posts.js'
import { controlsOf, isUnstorable, type Reading, withoutTicked } from './read.js'
import type { RenderedForm } from './rendered-form.js'
import { submitAgain } from './submit.js'

/** What all forms of a page share. */
export interface PageParts extends Parts {
  readonly backend: PageBackend
  readonly posts: Posts
}

type Button = HTMLButtonElement | null

export class Press {
  readonly #id: string
  readonly #form: RenderedForm
  readonly #record: FormRecord
  readonly #parts: PageParts
  readonly #changed: () => void
  /** Set while she waits for the browser to post. */
  #held: { readonly button: Button; readonly needsPage: boolean } | undefined
  #isOut = false
  #isReplaying = false
  /** Ends the wait for the browser to read the form. */
  #armed = new AbortController()

  /** `changed` is called when `isBusy` may have changed. */
  constructor(
    id: string,
    form: RenderedForm,
    record: FormRecord,
    parts: PageParts,
    changed: () => void,
    signal: AbortSignal,
  ) {
    this.#id = id
    this.#form = form
    this.#record = record
    this.#parts = parts
    this.#changed = changed
    // The app, htmx and Turbo hear only the submit that goes out.
    listen(window, 'submit', (event) => event.target === form.element && this.#hear(event as SubmitEvent), signal)
    listen(form.element, 'input', ({ isTrusted }) => isTrusted && this.#armed.abort(), signal)
    record.subscribe(() => this.#follow(), { signal })
    // A save that finds nothing left to write still does what her button means.
    parts.sender.saved.add((key) => key === id && queueMicrotask(() => this.#postUnchanged()), signal)
    signal.addEventListener('abort', () => this.#armed.abort())
  }

  /** True from her press until the answer, unless the save waits. */
  get isBusy(): boolean {
    const { draft } = this.#record.current
    return this.#isOut || Boolean(this.#held && (!draft || draft === 'unsaved'))
  }

  /** Lets the browser post these values, if she is waiting for that. */
  async post(page: Reading, values: Values): Promise<boolean> {
    const { drafts } = this.#parts
    const [held, draft] = [this.#held, drafts.get(this.#id)]
    if (!held) return false
    const mine = { ...draft?.due, ...draft?.typed }
    // No page may send it again, also after a crash.
    drafts.update(this.#id, (one) => ({ ...one, due: undefined, typed: undefined, sent: undefined, fault: undefined }))
    await drafts.flush(this.#id)
    if (this.#held === held) this.#replay(() => this.#arm(held.button, page, values, mine))
    return true
  }

  #hear(event: SubmitEvent): void {
    const [form, id] = [this.#form, this.#id]
    const button = event.submitter as Button
    if (this.#isReplaying || /GET|DIALOG/.test(targetOf(form.element, id, button).method)) return
    const { draft: state, status } = this.#record.current
    const isBusy = this.isBusy || (this.#held && state === 'saving')
    if (!isBusy && !state && status !== 'ready') return void this.#arm(button)

    const output = isBusy ? {} : this.#record.takeValues()
    const [draft, page] = [this.#parts.drafts.get(id), this.#parts.backend.pageOf(id)]
    const controls = controlsOf(form.element)
    const needsPage =
      Boolean(button?.hasAttribute('formaction')) ||
      controls.some((one) => isUnstorable(one) || form.isEditor(one.name))
    // No draft can hold a file or a password, so no tunnel may keep such a form waiting.
    const isNow = controls.some(isUnstorable) && !(draft && page && overlaps(draft, page.values))
    if (!isBusy && isNow) return void this.#arm(button, page, withoutTicked(output), draft && hersIn(draft))
    event.preventDefault()
    event.stopImmediatePropagation()
    if (!isBusy) this.#save(button, needsPage, output)
  }

  #save(button: Button, needsPage: boolean, values: Values): void {
    const { drafts, backend } = this.#parts
    const held = { button, needsPage }
    const named = button?.name ? ([button.name, button.value] as const) : undefined
    this.#armed.abort()
    this.#held = held
    this.#changed()
    drafts.update(this.#id, (draft) => ({ ...draft, button: named, needsPage }))
    const hasDraft = Boolean(drafts.get(this.#id))
    const saving = hasDraft
      ? this.#record.save(withoutTicked(only(values, Object.keys(values).filter(isListKey))))
      : backend.load(this.#id)
    saving.then(
      () => this.#held === held && this.#postUnchanged(),
      // Without changes she has nothing to lose, so the browser tells what is wrong.
      () => this.#held === held && (hasDraft ? this.drop() : this.#replay(() => this.#arm(button))),
    )
  }

  #postUnchanged(): void {
    const [held, page] = [this.#held, this.#parts.backend.pageOf(this.#id)]
    if (held && !this.#parts.drafts.get(this.#id)?.due && !this.#record.current.conflicts.length)
      this.#replay(() => this.#arm(held.button, page, page?.values))
  }

  /** A save that waits goes out by `fetch`, so that no page loads under her hands later. */
  #follow(): void {
    const { draft } = this.#record.current
    const waits = draft === 'waiting' || draft === 'login'
    if (this.#held && (draft === 'refused' || (waits && !this.#held.needsPage))) this.drop()
  }

  /** She has given up her press, as by a discard. */
  drop(): void {
    this.#held = undefined
    this.#changed()
  }

  #replay(arm: () => void): void {
    const { element } = this.#form
    const button = this.#held?.button
    this.#held = undefined
    this.#isReplaying = true
    try {
      this.#form.unlocked(() => {
        arm()
        submitAgain(element, button)
      })
    } finally {
      this.#isReplaying = false
      this.#changed()
    }
  }

  /** Puts `values` into the next POST. `mine` has her input for the fields that she has changed. Without `page` it posts as it is. */
  #arm(button: Button, page?: Reading, values: Values = {}, mine: Values = {}): void {
    const form = this.#form
    const before = form.read().values
    this.#armed.abort()
    const armed = new AbortController()
    this.#armed = armed
    /** What the app's listeners have put into the form during its submit. */
    const lateIn = ({ values: now }: Reading): Values =>
      only(
        now,
        differences(before, now).filter((field) => !form.isEditor(field) || !form.hasKept(field, now[field])),
      )

    const check = (event: Event): void => {
      const late = Object.keys(lateIn(form.read())).filter((field) => form.isEditor(field))
      if (!page || event.defaultPrevented || late.every((field) => form.hasKept(field, page.values[field]))) return
      // An editor has just given its text, which has to be merged with a colleague's.
      event.preventDefault()
      setTimeout(() => this.#save(button, true, this.#record.takeValues()))
    }
    let hasNoted = false
    const correct = (data: FormData): void => {
      const open = form.read(true)
      const late = lateIn(open)
      const all = applied(values, withoutTicked(only(before, Object.keys(late))), withoutTicked(late))
      if (page) fill(data, { open, page, values: all, stamps: form.stamps, hasGaps: form.hasGaps })
      if (hasNoted) return
      hasNoted = true
      setTimeout(() => armed.abort())
      this.#note(button, page, all, { ...late, ...mine })
    }
    listen(form.element, 'submit', check, armed.signal, false)
    listen(form.element, 'formdata', (event) => correct((event as FormDataEvent).formData), armed.signal, false)
    // htmx 2 reads the controls itself.
    listen(form.element, 'htmx:configRequest', (event) => correct((event as CustomEvent).detail.formData), armed.signal)
  }

  #note(button: Button, page: Reading | undefined, values: Values, mine: Values): void {
    const { drafts, posts, surroundings } = this.#parts
    const [id, fields] = [this.#id, Object.keys(mine)]
    const postedAt = surroundings.clock.now().wall
    drafts.update(id, (draft) => {
      const post = {
        version: null,
        over: pick(page?.values ?? draft.base, fields),
        mine,
        values: pick(values, fields),
        postedAt,
      }
      return { ...draft, due: undefined, typed: undefined, fault: undefined, sent: [post] }
    })
    this.#isOut = true
    this.#changed()
    void posts.note(id, targetOf(this.#form.element, id, button).address).then(() => {
      this.#isOut = false
      this.#changed()
      // The record's form may have left with the answer.
      if (posts.open.includes(id)) this.#parts.backend.load(id).catch(() => {})
    })
  }
}

const hersIn = (draft: Draft): Values => pick(draft.values, touchedIn(draft))

/** True if the record has another value than she has seen, in a field that she has changed. */
const overlaps = (draft: Draft, saved: Values): boolean =>
  touchedIn(draft).some((field) => !isAlike(draft.base[field], saved[field])) ||
  Object.keys(draft.earlier ?? {}).length > 0
