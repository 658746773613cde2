/** A text from a time apart that the merge has not carried over, beside the document's text. */
import type { Room, Unmerged } from '../../src/index.js'
import { button, el, messageOf, setText } from '../frame/dom.js'
import type { Person } from '../frame/person.js'
import type { Part } from './content.js'
import { parseStored, type Stored } from './stored.js'

const explanations: Record<Unmerged['reason'], string> = {
  changed: 'This paragraph was changed on both sides while you were apart. Which text stays?',
  conditional:
    'The other text was not carried over, since the document changed while you were apart. Which text stays?',
  limit: 'The other text was not carried over, since the room is full. Which text stays?',
  pending: 'The other text from the time apart is carried over when this paragraph is free.',
}

export class Conflict {
  readonly element: HTMLElement
  readonly #room: Room<Person>
  readonly #part: Part
  readonly #explanation = el('p')
  readonly #failure = el('p', { class: 'failure', hidden: true })
  readonly #theirs = new Version('In the document', 'Keep this text', 'theirs', () => void this.#choose('theirs'))
  readonly #mine = new Version('The other text', 'Use this text', 'mine', () => void this.#choose('mine'))
  #shown: Unmerged | undefined
  #isChoosing = false

  constructor(room: Room<Person>, part: Part) {
    this.#room = room
    this.#part = part
    this.#explanation.role = 'status'
    this.#failure.role = 'alert'
    this.element = el(
      'div',
      { class: 'conflict', testid: `conflict-${part.number}`, hidden: true },
      this.#explanation,
      el('div', { class: 'versions' }, this.#theirs.element, this.#mine.element),
      this.#failure,
    )
  }

  /** Shows one unmerged text at a time. `isFree`: this page could have the paragraph's lock at once. */
  render(current: Stored, isFree: boolean): void {
    const entry = this.#room.unmerged.current.find(({ kind, key }) => kind === 'key' && key === this.#part.key)
    this.#shown = entry
    this.element.hidden = !entry
    if (!entry) return
    const isOpen = entry.reason !== 'pending' && !this.#isChoosing
    setText(this.#explanation, explanations[entry.reason])
    this.#theirs.render(current, isOpen)
    this.#mine.render(parseStored(entry.value, this.#part), isOpen && isFree)
  }

  async #choose(version: 'mine' | 'theirs'): Promise<void> {
    const entry = this.#shown
    if (!entry || this.#isChoosing) return
    const room = this.#room
    this.#isChoosing = true
    this.#failure.hidden = true
    try {
      if (version === 'mine') {
        // Without waiting: the holder's next text is not the one that the person has compared.
        await room.locks.request(this.#part.lock, { ifAvailable: true }, async (fence) => {
          if (!fence) throw new Error('another page edits this paragraph')
          await room.store.set(entry.key, entry.value, { fence })
        })
      }
      // Last, so that a page that closes in between loses no text.
      await room.dismiss([entry.id])
    } catch (error) {
      setText(this.#failure, `That did not work: ${messageOf(error)}.`)
      this.#failure.hidden = false
    } finally {
      this.#isChoosing = false
    }
  }
}

/** One of the two texts, with its author and its button. */
class Version {
  readonly element: HTMLElement
  readonly #author = el('span')
  readonly #text = el('blockquote')
  readonly #button: HTMLButtonElement

  constructor(title: string, label: string, testid: string, choose: () => void) {
    this.#button = button(label, {}, choose)
    const caption = el('figcaption', {}, el('b', { text: title }), this.#author)
    this.element = el('figure', { testid }, caption, this.#text, this.#button)
  }

  render({ text, by }: Stored, canChoose: boolean): void {
    setText(this.#author, by ? ` · by ${by.name}` : '')
    setText(this.#text, text)
    this.#button.disabled = !canChoose
  }
}
