/** Leads to the room of a pasted link. An installed app has no address bar. */
import { allowLink } from '../link/history.js'
import { secretInText } from '../link/links.js'
import type { Words } from '../words.js'
import { element, field, live } from './dom.js'
import { attempt } from './notice.js'

/** A link that differs only in its anchor loads nothing. `AddressFollower` takes that, or the app's router. */
export function go(link: string): void {
  allowLink(link)
  if (location.href === link) location.reload()
  else location.href = link
}

/** `take` gets the invite in the pasted text. It may resolve with a text that says why that did not work. */
export function pasteForm(name: string, words: Words, take: (invite: string) => unknown): HTMLElement {
  const input = Object.assign(element('input'), { required: true, inputMode: 'url', autocapitalize: 'off' })
  const form = field(words.pasteLink, input, element('button', '', words.open))
  const problem = live('p', 'alert', 'warning')
  async function open(): Promise<unknown> {
    const invite = await secretInText(name, input.value)
    return invite ? take(invite) : words.incompleteLink
  }
  form.onsubmit = (event) => {
    event.preventDefault()
    void attempt(words, form, problem, open)
  }
  return element('div', 'stack', form, problem)
}
