/** Lists the drafts of `comity/records` that need her: a refusal, a question, or a record that was deleted. */
import { peerOf } from '../../client/entry-peer.js'
import type { Timer } from '../../shared/instant.js'
import type { AnyRoom } from '../any-room.js'
import { discardDraft, followDrafts, type Listed, prefixOf, shownDrafts } from '../drafts.js'
import { openedOf } from '../facts.js'
import { keysIn, readText } from '../storage.js'
import type { Words } from '../words.js'
import { button, element, fill, live } from './dom.js'
import { notice } from './notice.js'

/** The longest wait for a draft that needs her later, ms. A timer stands still while a laptop sleeps. */
const lookEvery = 60_000

/** It leaves out a draft that a form of this page shows, since that has its banner. */
export function showDrafts(room: AnyRoom, words: Words, parent: HTMLElement, signal: AbortSignal): void {
  const { clock } = peerOf(room).connection
  const state = openedOf(room)?.login?.state
  let drawn = '[]'
  let timer: Timer | undefined

  function look(): void {
    const all = state?.current === 'other' ? [] : listedIn(prefixOf(room))
    const rows = all.filter(([key, { from = 0 }]) => from <= clock.now().wall && !shownDrafts.includes(key))
    timer?.cancel()
    if (all.some(([, { from }]) => from)) timer = clock.after(lookEvery, look)
    if (JSON.stringify(rows) === drawn) return
    drawn = JSON.stringify(rows)
    const box = live('div', 'alert', 'notice')
    const list = element('ul', 'draft-list', ...rows.map(([key, listed]) => rowOf(key, listed, words)))
    box.append(element('h2', '', words.notSaved(rows.length)), list)
    fill(parent, rows.length > 0 && box)
  }

  followDrafts(look, signal)
  state?.subscribe(look, { signal })
  signal.addEventListener('abort', () => timer?.cancel())
  look()
}

function listedIn(prefix: string): [key: string, listed: Listed][] {
  return keysIn('localStorage')
    .sort()
    .flatMap((key) => {
      const text = key.startsWith(prefix) ? readText('localStorage', key) : null
      try {
        const listed: Listed | undefined = text?.includes('"listed":') ? JSON.parse(text).listed : undefined
        return listed ? [[key, listed]] : []
      } catch {
        // The records take a damaged text for no draft.
        return []
      }
    })
}

function rowOf(
  key: string,
  { why, kind, id, name, page, message = '', changes = [] }: Listed,
  words: Words,
): HTMLElement {
  const text = words.recordTitle(kind, id, name)
  const title = page ? linkTo(page, text) : element('p', '', text)
  const reason = { refused: words.draftRefused(message), question: words.draftAsks, deleted: words.draftDeleted }[why]
  const hers = changes.flatMap(([label, value]) => [element('dt', '', label), element('dd', '', value)])
  const question = element('div')
  const choices = [
    [words.keep, () => fill(question)],
    [words.discardAnyway, () => discardDraft(key)],
  ] as const
  const discard = button(words.discard, () => fill(question, notice(words, { text: words.discardQuestion, choices })))
  return element(
    'li',
    '',
    element('div', 'line', title, discard),
    element('p', '', reason),
    hers.length > 0 && element('dl', '', ...hers),
    question,
  )
}

function linkTo(page: string, text: string): HTMLElement {
  // With the origin before it, no path leads to another site.
  const link = Object.assign(element('a', '', text), { href: location.origin + page })
  // A blank form for a new record may have this address, and a link with an anchor loads no page.
  link.onclick = (): void => void (link.href === location.href && location.reload())
  return link
}
