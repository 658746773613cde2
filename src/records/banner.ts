/** The banner of a record: one line with its buttons, and the questions of a merge. */
import { button, element, fill, live, setText } from '../app/bar/dom.js'
import { chunk } from '../bridge/chunk.js'
import { typeOf } from '../client/arguments.js'
import { optionsOf } from '../client/ignored-options.js'
import { type Line, lineOf } from './line.js'
import { addStyle, style } from './style.js'
import type { OpenRecord, RecordActions, RecordState } from './types.js'
import { type BannerWords, checkWords } from './words.js'

const loadQuestions = /* @__PURE__ */ chunk('the questions', 'drawQuestions', () => import('./questions.js'))
/** The pause before code that has not loaded is tried again, ms. */
const againAfter = 3_000
/** "Discard" takes no press for so long after it has replaced other buttons, ms. She may have aimed at one of those. */
const discardAfter = 2_000

export interface BannerOptions {
  /** Replaces some of the English texts. */
  words?: Partial<BannerWords> | undefined
}

/**
 * Puts the record's banner at the top of `parent`, and returns a function that removes it. A banner with news stays in
 * view while its parent is, so pass an element that contains the form. It has a shadow root, and takes the page's font and
 * text colour. Throws `TypeError` for wrong arguments.
 */
export function showBanner(parent: Element, record: OpenRecord, options?: BannerOptions): () => void {
  if (Object(parent).nodeType !== 1) throw new TypeError(`parent: expected an element, got ${typeOf(parent)}`)
  if (typeof record?.subscribe !== 'function' || typeof record.ask !== 'function')
    throw new TypeError(`record: expected the result of open(), got ${typeOf(record)}`)
  const words = checkWords(optionsOf(options, 'showBanner()', 'words')['words'])
  const host = element('div')
  const draw = drawIn(host)
  host.setAttribute('data-comity-banner', '')
  parent.prepend(host)
  const stop = record.subscribe((state) => draw(state, record, words))
  return () => {
    stop()
    host.remove()
  }
}

export type Draw = (state: RecordState, actions: RecordActions, words: BannerWords) => void

/** Gives `host` its shadow root. `lacksCancel` is that of `lineOf`. */
export function drawIn(host: HTMLElement, lacksCancel = false): Draw {
  const [status, alert] = [live('p', 'status'), live('p', 'alert')]
  const [buttons, questions] = [part(element('div', 'buttons'), 'buttons'), element('div')]
  const text = part(element('div', 'text', status, alert), 'text')
  const banner = element('section', '', element('div', 'line', text, buttons), questions)
  const shadow = host.attachShadow({ mode: 'open' })
  addStyle(shadow, style)
  shadow.append(banner)

  let latest: Parameters<Draw>
  let drawnButtons = ''
  let hasAsked = false
  let retry: ReturnType<typeof setTimeout> | undefined

  function ask(): void {
    loadQuestions().then(
      ({ drawQuestions }) =>
        drawQuestions(questions, latest[0].conflicts, latest[2], (field, keep) => latest[1].answer(field, keep)),
      () => {
        clearTimeout(retry)
        if (host.isConnected) retry = setTimeout(ask, againAfter)
      },
    )
  }

  function buttonOf([label, action]: Line['buttons'][number]): HTMLElement {
    const made = button(label, () => (action === 'reload' ? location.reload() : latest[1][action]()))
    made.disabled = action === 'discard' && drawnButtons !== ''
    if (made.disabled) setTimeout(() => made.removeAttribute('disabled'), discardAfter)
    return made
  }

  return (state, actions, words) => {
    const line = lineOf(state, words, lacksCancel)
    latest = [state, actions, words]
    banner.className = line.tone
    host.toggleAttribute('data-pinned', line.isPinned)
    part(banner, `banner ${line.tone}`)
    setText(status, line.tone === 'urgent' ? '' : line.text)
    setText(alert, line.tone === 'urgent' ? line.text : '')
    // A button that stays keeps its focus, and a press that has begun.
    if (drawnButtons !== `${line.buttons}`) fill(buttons, ...line.buttons.map(buttonOf))
    drawnButtons = `${line.buttons}`
    hasAsked ||= state.conflicts.length > 0
    if (hasAsked) ask()
  }
}

function part<T extends Element>(node: T, name: string): T {
  node.setAttribute('part', name)
  return node
}
