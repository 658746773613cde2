/** What the list of versions and a tab that looks at one have in common. */
import type { Versions } from '../../versions/index.js'
import type { AnyRoom } from '../any-room.js'
import { element, live } from '../bar/dom.js'
import { asError } from '../bar/notice.js'
import type { Words } from '../words.js'
import type { VersionWords } from './words.js'

export interface Context {
  /** The real room. */
  readonly room: AnyRoom
  readonly versions: Versions
  readonly words: VersionWords
  readonly barWords: Words
}

/** The sentence for an error of `versions`. */
export function explain({ words, barWords }: Context, error: unknown): string {
  const { reason, code, refusal } = Object(error)
  if (reason === 'unreachable') return refusal ? barWords.turnedAway(refusal) : words.unreachable
  return code === 'conflict' ? words.gone : barWords.error(asError(error))
}

/** A sentence with at most one button beside it. */
export function remark(text: string, action?: HTMLElement): HTMLElement {
  const box = live('div', 'alert', 'notice')
  box.append(element('div', 'line', element('p', '', text), action))
  return box
}

export function statusLine(text: string): HTMLElement {
  return Object.assign(live('p', 'status'), { textContent: text })
}
