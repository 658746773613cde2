/** The page that a view-only link opens. It is a guest of the document's room, so it has no worker and stores no text. */
import { type GuestWaiting, type Visit, visit } from '../../src/guests/index.js'
import { paragraphsShare, readerOf, type SharedParagraph } from '../document/shares.js'
import { byId, chip, el, setText } from '../frame/dom.js'
import { hasServer, signalingUrl } from '../frame/hosting.js'
import { type Ending, endingOf, noServer, waits } from './words.js'

const [list, status] = [byId('paragraphs', HTMLElement), byId('status', HTMLElement)]
const cards: { readonly editor: HTMLElement; readonly text: HTMLElement }[] = []

function follow(stay: Visit): void {
  setText(byId('me', HTMLElement), readerOf(stay.user))
  const paragraphs = stay.observe<readonly SharedParagraph[]>(paragraphsShare)
  const draw = (): void => {
    if (stay.status === 'failed') {
      showEnding(endingOf(stay.error))
      return
    }
    const isLive = stay.status === 'ready' && paragraphs.isLoaded
    list.dataset['live'] = String(isLive)
    for (const [index, { text, editor }] of (paragraphs.current ?? []).entries()) {
      const card = cards[index] ?? addCard(index + 1)
      setText(card.text, text)
      card.editor.replaceChildren(...(isLive && editor ? [chip(editor.name, editor.color), ' is editing'] : []))
    }
    if (isLive) setText(status, 'Live: you see each change as it is typed.')
    else showWait(stay.waiting)
  }
  for (const source of [stay.observeStatus(), paragraphs]) source.subscribe(draw)
}

function addCard(number: number): (typeof cards)[number] {
  const editor = el('span', { testid: `editor-${number}` })
  const text = el('p', { class: 'text', testid: `text-${number}` })
  list.append(el('li', { class: 'card' }, el('header', {}, el('b', { text: String(number) }), editor), text))
  cards.push({ editor, text })
  return { editor, text }
}

/** Without a reason the wait has only just begun. */
function showWait(why: GuestWaiting | null | undefined): void {
  const mark = cards.length > 0 ? 'Not live: the text may be out of date. ' : ''
  setText(status, mark + (why ? waits[why.reason] : 'Looking for an editor…'))
}

function showEnding([title, text]: Ending): void {
  list.replaceChildren()
  setText(byId('title', HTMLElement), title)
  setText(status, text)
}

// A new link differs only in its fragment, so the browser would keep this page.
addEventListener('hashchange', () => location.reload())
if (hasServer) {
  const visiting = visit(location.hash.slice(1), { signaling: signalingUrl, onWaiting: showWait })
  visiting.then(follow, (error: unknown) => showEnding(endingOf(error)))
} else showEnding(noServer)
