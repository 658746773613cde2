/** The card of one paragraph. It shows what it is given and reports what is pressed; it knows no room. */
import { moveCaret } from '../board/items.js'
import { button, el, ordinal, setText } from '../frame/dom.js'
import { chip, type Person, paint, type Shown } from '../frame/person.js'
import type { WriterState } from './latest-writer.js'
import type { Grant } from './stored.js'

export interface Notice {
  readonly text: string
  /** What the person typed and the room has not. */
  readonly unsaved?: string
}

export interface Card {
  /** 'away': this page is not in the room, so it does not know. */
  readonly mode: 'away' | 'free' | 'taken' | 'waiting' | 'opening' | 'held' | 'unsure' | 'closing'
  /** Without a majority a lock is granted only after the room has gone on without the missing members. */
  readonly hasMajority: boolean
  readonly text: string
  /** The field has text that was typed without the lock. */
  readonly hasDraft: boolean
  /** Another page has changed the paragraph since that draft began. */
  readonly isDraftBehind: boolean
  /** The last person who changed it; null for the text that the page came with. */
  readonly by: Person | null
  readonly holder: Shown | null
  /** Which grant of this lock the holder has, counted from 1, and its fencing token; null while it is not known. */
  readonly grant: Grant | null
  readonly queue: readonly Shown[]
  /** Own place in the queue from 1. */
  readonly place: number | null
  readonly saving: WriterState | 'stuck' | null
  /** The text is not known yet; what is shown has its place only. */
  readonly loading: boolean
  readonly notice: Notice | null
}

export interface CardActions {
  edit(): void
  cancel(): void
  done(): void
  input(text: string): void
  dismiss(): void
}

/** Well below the 64 KiB of a value of the store, whatever the script. */
const textMax = 8_000

export class CardView {
  readonly element: HTMLElement
  readonly #number: number
  readonly #holder: HTMLElement
  readonly #grant: HTMLElement
  readonly #state: HTMLElement
  readonly #edit: HTMLButtonElement
  readonly #cancel: HTMLButtonElement
  readonly #done: HTMLButtonElement
  readonly #text: HTMLElement
  readonly #input: HTMLTextAreaElement
  readonly #queue: HTMLElement
  readonly #foot: HTMLElement
  readonly #notice: HTMLElement
  #shownPeople = ''
  #shownNotice: Notice | null = null
  #mode: Card['mode'] = 'free'

  constructor(number: number, actions: CardActions) {
    this.#holder = el('span', { class: 'holder', testid: `holder-${number}` })
    this.#grant = el('span', { class: 'grant', testid: `grant-${number}` })
    this.#state = el('span', { class: 'own-state' })
    this.#edit = button('Edit', { testid: `edit-${number}` }, actions.edit)
    this.#cancel = button('Cancel', { testid: `cancel-${number}` }, actions.cancel)
    this.#done = button('Done', { class: 'primary', testid: `done-${number}` }, actions.done)
    this.#text = el('p', { class: 'text', testid: `text-${number}` })
    this.#input = this.#createInput(number, actions)
    this.#done.title = 'Ctrl+Enter'
    this.#queue = el('span', { class: 'queue', testid: `queue-${number}` })
    this.#foot = el('span', { class: 'foot-note' })
    this.#notice = el('div', { class: 'notice', hidden: true })
    this.#notice.role = 'alert'
    this.#number = number
    this.#done.ariaLabel = `Done paragraph ${number}`
    const actionsRow = el('span', { class: 'actions' }, this.#state, this.#edit, this.#cancel, this.#done)
    this.element = el(
      'li',
      { class: 'card', testid: `paragraph-${number}` },
      el(
        'div',
        { class: 'card-head' },
        el('span', { class: 'number', text: String(number) }),
        this.#holder,
        actionsRow,
      ),
      el('div', { class: 'card-body' }, this.#input, this.#text),
      this.#notice,
      el('div', { class: 'card-foot' }, this.#queue, this.#foot, this.#grant),
    )
    this.#notice.addEventListener('click', ({ target }) => {
      if (target instanceof HTMLElement && target.dataset['action'] === 'dismiss') actions.dismiss()
    })
  }

  addBelowText(element: HTMLElement): void {
    this.#notice.before(element)
  }

  /** Gives the keyboard to the field, which has to be shown. A phone allows that only during the press of a button. */
  focusField(): void {
    this.#input.focus({ preventScroll: true })
  }

  /** Puts a text into the field. An equal text leaves the selection and a half-composed character alone. */
  fill(text: string): void {
    const { value: before, selectionStart, selectionEnd } = this.#input
    if (before === text) return
    this.#input.value = text
    if (document.activeElement === this.#input && selectionStart < before.length) {
      this.#input.setSelectionRange(moveCaret(before, text, selectionStart), moveCaret(before, text, selectionEnd))
    }
    this.#grow()
  }

  render(card: Card): void {
    const { mode, hasDraft } = card
    const isAsking = mode === 'waiting' || mode === 'opening'
    const isEditing = mode === 'held' || mode === 'unsure' || mode === 'closing'
    const hadFocus = this.element.contains(document.activeElement)
    this.element.dataset['mode'] = mode
    this.element.classList.toggle('mine', card.holder?.you ?? false)
    paint(this.element, card.holder?.color ?? null)
    this.element.classList.toggle('loading', card.loading)
    this.element.ariaBusy = String(card.loading)
    setText(this.#text, card.text)
    setText(this.#grant, card.grant ? `locked for the ${ordinal(card.grant.number)} time` : '')
    if (card.grant) this.#grant.title = `Fencing token ${card.grant.token}: every write under this lock carries it`
    setText(this.#state, stateText(card))
    setText(this.#foot, footText(card))
    setText(this.#edit, hasDraft ? 'Try again' : mode === 'taken' ? 'Wait to edit' : 'Edit')
    setText(this.#cancel, hasDraft ? 'Discard' : 'Cancel')
    setText(this.#done, mode === 'closing' ? 'Saving…' : 'Done')
    this.#edit.hidden = mode !== 'free' && mode !== 'taken' && mode !== 'away'
    this.#edit.disabled = mode === 'away'
    this.#cancel.hidden = mode === 'opening' || (mode !== 'waiting' && !hasDraft)
    this.#edit.ariaLabel = `${hasDraft ? 'Try again to edit' : 'Edit'} paragraph ${this.#number}`
    this.#cancel.ariaLabel = `${hasDraft ? 'Discard my text of' : 'Cancel'} paragraph ${this.#number}`
    this.#done.hidden = !isEditing && mode !== 'opening'
    // Not disabled, which would take the keyboard away from it.
    this.#done.ariaDisabled = String(mode === 'closing' || mode === 'opening')
    this.#input.readOnly = mode === 'closing'
    const wasHidden = this.#input.hidden
    this.#input.hidden = !isEditing && !isAsking && !hasDraft
    // Until the first key the field follows the room's text. After that, a changed text is shown below it.
    if (isAsking && !hasDraft) this.fill(card.text)
    this.#text.hidden = !this.#input.hidden && !card.isDraftBehind
    if (wasHidden && !this.#input.hidden) this.#grow()
    this.#renderPeople(card)
    this.#renderNotice(card)
    if (hadFocus && mode !== this.#mode) this.#keepFocus()
    this.#mode = mode
  }

  #createInput(number: number, actions: CardActions): HTMLTextAreaElement {
    const input = el('textarea', { class: 'text', testid: `input-${number}`, hidden: true })
    input.ariaLabel = `Text of paragraph ${number}`
    input.maxLength = textMax
    input.rows = 1
    input.addEventListener('input', () => {
      this.#grow()
      actions.input(input.value)
    })
    input.addEventListener('keydown', (event) => {
      if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) actions.done()
    })
    return input
  }

  /** As high as its text, so that the page does not move when a paragraph becomes a field. */
  #grow(): void {
    this.#input.style.height = 'auto'
    this.#input.style.height = `${this.#input.scrollHeight}px`
  }

  /** A button that disappears under the keyboard leaves it to the one that took its place. */
  #keepFocus(): void {
    if (this.element.contains(document.activeElement) && document.activeElement?.clientHeight) return
    const next = [this.#input, this.#done, this.#cancel, this.#edit].find((element) => !element.hidden)
    next?.focus({ preventScroll: true })
  }

  #renderPeople({ mode, holder, queue }: Card): void {
    const key = JSON.stringify([mode === 'away', holder, queue])
    if (key === this.#shownPeople) return
    this.#shownPeople = key
    if (holder) this.#holder.replaceChildren(chip(holder))
    else this.#holder.replaceChildren(el('span', { class: 'nobody', text: mode === 'away' ? '–' : 'free' }))
    const names = queue.map(chip)
    this.#queue.replaceChildren(...(names.length > 0 ? [el('span', { class: 'then', text: 'next' }), ...names] : []))
  }

  #renderNotice({ notice }: Card): void {
    if (notice === this.#shownNotice) return
    this.#shownNotice = notice
    this.#notice.hidden = notice === null
    if (!notice) return
    const dismiss = button('Dismiss', { class: 'quiet' }, () => {})
    dismiss.dataset['action'] = 'dismiss'
    const row = el('div', { class: 'notice-actions' }, dismiss)
    this.#notice.replaceChildren(el('p', { text: notice.text }))
    const { unsaved } = notice
    if (unsaved !== undefined) {
      this.#notice.append(el('blockquote', { text: unsaved }))
      row.prepend(copyButton(unsaved))
    }
    this.#notice.append(row)
  }
}

function copyButton(text: string): HTMLButtonElement {
  const copy = button('Copy my text', {}, () => {
    navigator.clipboard.writeText(text).then(
      () => setText(copy, 'Copied'),
      () => setText(copy, 'Select it above and copy'),
    )
  })
  return copy
}

const savingWords = {
  saved: 'saved',
  saving: 'saving…',
  retrying: 'trying again…',
  stuck: 'not saved yet',
} as const

function stateText({ mode, hasMajority, hasDraft, place, saving }: Card): string {
  switch (mode) {
    case 'waiting':
      if (!hasMajority) return 'about to go on alone…'
      return place === null ? 'asking…' : `waiting, ${ordinal(place)} in line`
    case 'opening':
      return 'granted, opening…'
    case 'unsure':
      return 'unsure whether still held'
    case 'held':
      return savingWords[saving ?? 'saved']
    default:
      return hasDraft ? 'not saved' : ''
  }
}

function footText({ queue, by, mode, hasDraft }: Card): string {
  if (mode === 'waiting' && hasDraft) return 'your text is saved when the lock comes'
  if (queue.length > 0) return ''
  if (mode === 'unsure') return 'your text stays here; if the lock is gone, the room will refuse it'
  if (mode === 'away') return ''
  return by ? `last edited by ${by.name}` : 'not edited yet'
}
