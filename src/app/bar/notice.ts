/** A box that asks a person, with a button for each choice. */
import type { Words } from '../words.js'
import { button, element, live } from './dom.js'

export interface Question {
  readonly title?: string
  /** Stands beside the title. */
  readonly count?: string | undefined
  readonly text: string
  /** They stand between the text and the buttons. */
  readonly details?: readonly HTMLElement[]
  /** A choice may resolve with a text that says why it did not work. */
  readonly choices: readonly (readonly [label: string, choose: () => unknown])[]
}

/** `failure` shows why a choice has failed. A caller passes its own if that should outlast the box. */
export function notice(
  words: Words,
  { title, count, text, details = [], choices }: Question,
  failure: HTMLElement = element('p', 'warning'),
): HTMLElement {
  const box = live('div', 'alert', 'notice')
  const buttons = choices.map(([label, choose]) =>
    button(label, ({ detail: clicks }) => {
      // The second half of a double click would answer the next notice unread.
      if (clicks < 2) void attempt(words, box, failure, choose)
    }),
  )
  if (title) box.append(element('div', 'line', element('h2', '', title), count && element('p', 'quiet', count)))
  box.append(element('p', '', text), element('div', 'details', ...details))
  box.append(element('div', 'buttons', ...buttons), failure)
  return box
}

/** Runs one choice of `box` at a time. It marks the box as busy, since a disabled button would lose the focus. */
export async function attempt(words: Words, box: Element, failure: Element, choose: () => unknown): Promise<void> {
  if (box.classList.contains('busy')) return
  box.classList.add('busy')
  failure.textContent = ''
  try {
    const result = await choose()
    if (typeof result === 'string') failure.textContent = result
  } catch (error) {
    failure.textContent = words.error(asError(error))
  }
  box.classList.remove('busy')
}

export function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error))
}
