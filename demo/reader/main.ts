/** The page that a view-only link opens. It is a guest of the document's room, so it has no worker and stores no text. */
import { type GuestWaiting, type Visit, visit } from '../../src/guests/index.js'
import { parts } from '../document/content.js'
import { type Editor, editorsShare, readerOf, type Texts, textsShare } from '../document/shares.js'
import { byId, el, setText } from '../frame/dom.js'
import { hasServer, signalingUrl } from '../frame/hosting.js'
import { chip, paint } from '../frame/person.js'
import { type Ending, endingOf, noServer, waits } from './words.js'

const list = byId('paragraphs', HTMLElement)

function enter(ticket: string): Promise<Visit> {
  return visit(ticket, { signaling: signalingUrl, onWaiting: ({ reason }) => showWait(reason) })
}

function follow(stay: Visit): void {
  byId('me', HTMLElement).replaceChildren(chip({ ...readerOf(stay.user), you: true }))
  const texts = stay.observe<Texts>(textsShare)
  const editors = stay.observe<readonly Editor[]>(editorsShare)
  const cards = parts.map((part) => new Card(part.number))
  const render = (): void => {
    if (stay.status === 'failed') {
      showEnding(endingOf(stay.error))
      return
    }
    const isLive = stay.status === 'ready' && texts.isLoaded
    if (texts.isLoaded && list.childElementCount === 0) list.append(...cards.map((card) => card.element))
    list.dataset['live'] = String(isLive)
    for (const [index, card] of cards.entries())
      card.render(texts.current?.[index], isLive ? (editors.current?.[index] ?? null) : null)
    if (isLive) showStatus('calm', 'Live: you see each change as it is typed.')
    else showWait(stay.waiting?.reason)
  }
  for (const source of [stay.observeStatus(), texts, editors]) source.subscribe(render)
}

class Card {
  readonly element: HTMLElement
  readonly #holder: HTMLElement
  readonly #text: HTMLElement

  constructor(number: number) {
    this.#holder = el('span', { class: 'holder', testid: `holder-${number}` })
    this.#text = el('p', { class: 'text', testid: `text-${number}` })
    this.element = el(
      'li',
      { class: 'card' },
      el('div', { class: 'card-head' }, el('span', { class: 'number', text: String(number) }), this.#holder),
      el('div', { class: 'card-body' }, this.#text),
    )
  }

  render(stored: Texts[number] | undefined, editor: Editor): void {
    setText(this.#text, stored?.text ?? '')
    this.element.dataset['mode'] = editor ? 'taken' : 'free'
    paint(this.element, editor?.color ?? null)
    if (editor) this.#holder.replaceChildren(chip({ ...editor, you: false }), ' is editing')
    else setText(this.#holder, stored?.by ? `last edited by ${stored.by.name}` : '')
  }
}

/** Without a reason the wait has only just begun. */
function showWait(reason: GuestWaiting['reason'] | undefined): void {
  const mark = list.childElementCount > 0 ? 'Not live: the text may be out of date. ' : ''
  showStatus(reason ? 'apart' : 'busy', mark + (reason ? waits[reason] : 'Looking for an editor…'))
}

function showStatus(tone: 'calm' | 'busy' | 'apart', text: string): void {
  byId('status-line', HTMLElement).dataset['tone'] = tone
  setText(byId('status-text', HTMLElement), text)
}

function showEnding([title, text]: Ending): void {
  list.replaceChildren()
  byId('me', HTMLElement).replaceChildren()
  setText(byId('no-entry-title', HTMLElement), title)
  setText(byId('no-entry-text', HTMLElement), text)
  byId('no-entry', HTMLElement).hidden = false
}

// A new link differs only in its fragment, so the browser would keep this page.
addEventListener('hashchange', () => location.reload())
if (hasServer) enter(location.hash.slice(1)).then(follow, (error: unknown) => showEnding(endingOf(error)))
else showEnding(noServer)
