/** The bar of a tab that looks at a version: which version it is, "Restore for everyone", and "Close". */
import { whenAborted } from '../../client/aborted.js'
import type { Lent } from '../bar/bar.js'
import { button, element, live } from '../bar/dom.js'
import { type Context, explain } from './context.js'
import { closeLook, type Look } from './look-tab.js'
import { Restorer } from './restorer.js'

/** A question that loads for this long gets the real room's status, which says why, ms. Earlier that line would only flash. */
const explainAfter = 2_000

export class LookRow {
  readonly #context: Context
  readonly #lent: Lent
  readonly #look: Look
  /** The version's time in words. */
  readonly #time: string
  readonly #restorer: Restorer
  /** The row's second line. */
  readonly #note = element('p')
  /** Opens the question, or tells of the last restore. */
  readonly #restore: HTMLButtonElement
  readonly #retry: HTMLButtonElement

  constructor(context: Context, lent: Lent, look: Look, key: string) {
    const { words } = context
    this.#context = context
    this.#lent = lent
    this.#look = look
    this.#time = words.time(new Date(look.at))
    this.#restorer = new Restorer(context, () => this.#showOutcome())
    this.#restore = lent.panel.toggle(words.confirm, 'restore', () => {
      this.#restorer.dropOldOutcome()
      return this.#outcomeParts() ?? [this.#question()]
    })
    this.#restore.classList.add('main')
    this.#retry = button(words.retry, () => {})
    this.#restore.hidden = this.#retry.hidden = true
    // A closed tab would cut the restore off.
    const close = button(words.close, () =>
      this.#restorer.isRestoring ? this.#showOutcome() : closeLook(key, look, this.#restorer.undoId),
    )
    const facts = live('div', 'status', 'facts')
    facts.setAttribute('part', 'status')
    facts.append(element('p', 'status bad warning', words.looking(this.#time)), this.#note)
    lent.menu.before(this.#retry, this.#restore, close)
    const line = element('div', 'line wrap', facts, lent.menu.parentElement as HTMLElement)
    // On a phone the text stands above the buttons, and those keep clear of the pill's round corners.
    Object.assign(line.style, { flex: '1', paddingBlock: '3px', paddingInlineEnd: '4px' })
    facts.style.flex = '1 1 auto'
    lent.facts.replaceWith(line)
  }

  /** Resolves as `open` does. After a failure it waits for "Try again", since the app must get neither the real room nor an empty one. */
  async load<T>(open: () => Promise<T>, signal: AbortSignal): Promise<T> {
    const { words } = this.#context
    for (;;) {
      this.#note.textContent = words.loading
      try {
        const result = await open()
        this.#note.textContent = words.notKept
        this.#restore.hidden = false
        return result
      } catch (error) {
        signal.throwIfAborted()
        this.#note.textContent = explain(this.#context, error)
        await this.#offerRetry(signal)
      }
    }
  }

  #offerRetry(signal: AbortSignal): Promise<void> {
    this.#retry.hidden = false
    return new Promise((resolve, reject) => {
      const stop = whenAborted(signal, () => reject(signal.reason))
      this.#retry.onclick = () => {
        this.#retry.hidden = true
        stop()
        resolve()
      }
    })
  }

  #showOutcome(): void {
    const parts = this.#outcomeParts()
    if (parts) {
      this.#lent.panel.open(this.#restore, () => parts)
      this.#restorer.outcome.focus()
    } else this.#closePanel()
  }

  #outcomeParts(): HTMLElement[] | undefined {
    const { outcome, isRestoring } = this.#restorer
    // The real room's status says why a restore waits.
    if (isRestoring) return [outcome, this.#lent.facts]
    return outcome.hasChildNodes() ? [outcome] : undefined
  }

  #question(): HTMLElement {
    const parent = element('div')
    const { facts } = this.#lent
    const timer = setTimeout(() => parent.isConnected && parent.append(facts), explainAfter)
    void this.#restorer.ask(parent, this.#look.id, this.#time, () => this.#closePanel()).then(() => clearTimeout(timer))
    return parent
  }

  #closePanel(): void {
    this.#lent.panel.close()
    this.#restore.focus()
  }
}
