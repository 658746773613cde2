/** Her press of Save. It holds the form's submit back until the merge is done, and then lets the browser post. */
import { type Draft, questionsOf, touchedIn } from '../records/draft.js'
import { listen } from '../records/form/page.js'
import { isListKey } from '../records/paths.js'
import type { FormRecord } from '../records/record.js'
import { isAlike, only, pick, type Values } from '../records/values.js'
import { targetOf } from './address.js'
import { type Content, type Listeners, Outgoing, type PageParts } from './outgoing.js'
import { controlsOf, isUnstorable, type Reading, withoutTicked } from './read.js'
import type { RenderedForm } from './rendered-form.js'
import { submitAgain } from './submit.js'

/** A press whose POST she is waiting for. */
interface Held {
  readonly button: HTMLButtonElement | null
  /** True if no `fetch` can post what the browser would. */
  readonly needsPage: boolean
  /** True if the save has ended without a write, since the record has her changes. */
  isSaved?: boolean
  /** True during the last wait before the POST. */
  isLeaving?: boolean
}

export class Press {
  readonly #id: string
  readonly #form: RenderedForm
  readonly #record: FormRecord
  readonly #parts: PageParts
  readonly #changed: () => void
  readonly #outgoing: Outgoing
  #held: Held | undefined
  #isOwnSubmit = false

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
    const listeners: Listeners = { changed, take: () => record.takeValues(), unmerged: (button) => this.#save(button) }
    this.#outgoing = new Outgoing(id, form, parts, listeners, signal)
    // The app, htmx and Turbo hear only the submit that goes out.
    listen(window, 'submit', (event) => event.target === form.element && this.#hear(event as SubmitEvent), signal)
    record.subscribe(this.#follow, { signal })
    parts.sender.saved.add((key) => key === id && this.#held && Object.assign(this.#held, { isSaved: true }), signal)
    signal.addEventListener('abort', () => {
      this.#held = undefined
    })
  }

  /** True from her press until the answer, unless the save waits or asks. */
  get isBusy(): boolean {
    const held = this.#held
    return this.#outgoing.isOut || Boolean(held && (held.isLeaving || this.#record.current.draft === 'saving'))
  }

  /** Lets the browser post these values, and resolves with true, if she is waiting for that. */
  async post(page: Reading, values: Values): Promise<boolean> {
    const { drafts } = this.#parts
    const [held, draft] = [this.#held, drafts.get(this.#id)]
    if (!held) return false
    held.isLeaving = true
    // No page may send it again, also after a crash.
    drafts.update(this.#id, (one) => ({ ...one, due: undefined, typed: undefined, sent: undefined, fault: undefined }))
    await drafts.flush(this.#id)
    this.#letGo(held, { page, values, mine: { ...draft?.due, ...draft?.typed } })
    return true
  }

  #hear(event: SubmitEvent): void {
    const [form, id, record] = [this.#form, this.#id, this.#record]
    const button = event.submitter as HTMLButtonElement | null
    if (this.#isOwnSubmit || /GET|DIALOG/.test(targetOf(form.element, id, button).method)) return
    if (!this.isBusy) {
      const values = record.takeValues()
      const [draft, page] = [record.current.draft && this.#parts.drafts.get(id), this.#parts.backend.pageOf(id)]
      if (!draft && record.current.status !== 'ready') return void this.#outgoing.expect(button)
      // No draft holds a file or a password, so such a form waits only for a question.
      if (controlsOf(form.element).some(isUnstorable) && !(draft && page && overlaps(draft, page.values))) {
        const mine = draft ? pick(draft.values, touchedIn(draft)) : {}
        return void this.#outgoing.expect(button, { page, values: withoutTicked(values), mine })
      }
      this.#save(button)
    }
    event.preventDefault()
    event.stopImmediatePropagation()
  }

  #save(button: HTMLButtonElement | null): void {
    const [{ drafts }, form, id] = [this.#parts, this.#form, this.#id]
    const values = this.#record.takeValues()
    const needsPage = Boolean(button?.hasAttribute('formaction')) || form.hasMore
    this.#held = { button, needsPage }
    if (!drafts.get(id)) return void this.#postUnchanged(this.#held)
    drafts.update(id, (draft) => ({
      ...draft,
      button: button?.name ? [button.name, button.value] : undefined,
      needsPage,
    }))
    const lists = only(values, Object.keys(values).filter(isListKey))
    // The banner tells of a failure.
    this.#record.save(withoutTicked(lists)).then(this.#follow, this.#follow)
  }

  /** Her button may mean more than a save. She has no change to lose, so after a failed load the browser tells what is wrong. */
  #postUnchanged(held: Held): void {
    const { backend } = this.#parts
    held.isLeaving = true
    this.#changed()
    void backend
      .load(this.#id)
      .catch(() => null)
      .then((record) => {
        const page = record ? backend.pageOf(this.#id) : undefined
        // She may have typed during that load.
        if (page && this.#held === held && this.#parts.drafts.get(this.#id)) this.#save(held.button)
        else this.#letGo(held, { page, values: page?.values })
      })
  }

  /** A save that waits goes out by `fetch`, so that no page loads under her hands later. */
  readonly #follow = (): void => {
    const [held, { draft }] = [this.#held, this.#record.current]
    if (!held || held.isLeaving || /saving|conflict|unconfirmed/.test(`${draft}`)) return
    if (!draft && held.isSaved) this.#postUnchanged(held)
    else if (!held.needsPage || (draft !== 'waiting' && draft !== 'login')) this.#held = undefined
  }

  #letGo(held: Held, content: Content): void {
    if (this.#held !== held) return
    this.#held = undefined
    this.#isOwnSubmit = true
    this.#form.unlocked(() => {
      this.#outgoing.expect(held.button, content)
      submitAgain(this.#form.element, held.button)
    })
    this.#isOwnSubmit = false
    this.#changed()
  }
}

/** True if the record has another value than she has seen, in a field that she has changed. */
function overlaps(draft: Draft, saved: Values): boolean {
  const isOther = (field: string): boolean => !isAlike(draft.base[field], saved[field])
  return touchedIn(draft).some(isOther) || Object.keys(questionsOf(draft)).length > 0
}
