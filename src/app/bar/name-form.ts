/** The question for a person's name. */
import type { Loadable } from '../../client/observable.js'
import { nameMax, type People, type Person } from '../people.js'
import { type NameAnswer, tidyName } from '../person.js'
import type { Words } from '../words.js'
import { button, element, field, fill, live } from './dom.js'

export interface NameQuestion {
  readonly people: Loadable<People>
  /** True: the person may pick herself from the room's people. */
  readonly mayPick: boolean
  /** False: the app's login tells people apart, so two may have one name. */
  readonly isUnique: boolean
  /** For a change of name: the user that has it now. */
  readonly renamed?: string
  /** Fills the field, unless the room has that name already. */
  readonly offered?: string
  /** Ends the question. Without it the form has "Cancel". */
  readonly signal?: AbortSignal | undefined
}

/** Shows the form in `parent`, in place of an earlier one. Resolves with null if the question ends without an answer. */
export function askForName(words: Words, parent: HTMLElement, question: NameQuestion): Promise<NameAnswer | null> {
  const { people, mayPick, isUnique, renamed, offered = '', signal } = question
  return new Promise((resolve) => {
    const [known, problem] = [element('div', 'stack'), live('p', 'alert', 'warning')]
    const input = Object.assign(element('input'), { required: true, maxLength: nameMax })
    input.setAttribute('autocomplete', 'nickname')
    const namesakeOf = (name: string): Person | undefined =>
      [...people.current].find(([user, one]) => user !== renamed && one.name.toLowerCase() === name.toLowerCase())?.[1]
    input.value = people.current.get(renamed ?? '')?.name ?? (namesakeOf(offered) ? '' : offered)
    const submit = element('button', 'main', renamed ? words.save : words.join)
    const form = field(words.yourName, input, submit, !signal && button(words.cancel, () => end(null)))
    const box = element('div', 'notice', known, form, problem)

    let shown = ''
    const stop = people.subscribe((all) => {
      const choices = mayPick ? [...all].sort(([, a], [, b]) => a.name.localeCompare(b.name)) : []
      // New buttons would swallow a press that is under way, so they come only with other names.
      const text = JSON.stringify(choices.map(([user, { name }]) => [user, name]))
      if (text === shown) return
      shown = text
      const buttons = choices.map(([user, { name }]) => button(words.iAm(name), () => end({ user })))
      if (buttons.length === 0) return fill(known)
      const [ask, orElse] = [element('p', '', words.returning), element('p', 'apart', words.newcomer)]
      fill(known, ask, element('div', 'buttons', ...buttons), orElse)
    })

    function end(answer: NameAnswer | null): void {
      stop()
      if (box.parentNode) fill(parent)
      resolve(answer)
    }

    form.onsubmit = (event) => {
      event.preventDefault()
      const name = tidyName(input.value).slice(0, nameMax)
      // A person who returns would otherwise get a second user under her name, and no seat.
      const namesake = namesakeOf(name)
      if (!name) input.value = ''
      else if (namesake && isUnique)
        problem.textContent = words[mayPick ? 'nameTakenOrYou' : 'nameTaken'](namesake.name)
      else end({ name })
    }
    signal?.addEventListener('abort', () => end(null))
    fill(parent, box)
    input.focus()
    // Typing replaces an offered name.
    if (!renamed) input.select()
  })
}
