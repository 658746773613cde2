/** Leads to the room of a pasted link. An installed app has no address bar. */
import { secretInText } from '../links.js'
import type { Words } from '../words.js'
import { element, field, live } from './dom.js'
import { attempt } from './notice.js'

/** A link that differs only in its anchor loads nothing. `AddressFollower` takes that, or the app's router. */
export function go(link: string): void {
  if (location.href === link) location.reload()
  else location.href = link
}

export function pasteForm(name: string, words: Words, linkTo: (secret: string) => string): HTMLElement {
  const input = Object.assign(element('input'), { required: true, inputMode: 'url', autocapitalize: 'off' })
  const form = field(words.pasteLink, input, element('button', '', words.open))
  const problem = live('p', 'alert', 'warning')
  async function open(): Promise<unknown> {
    const secret = await secretInText(name, input.value)
    return secret ? go(linkTo(secret)) : words.incompleteLink
  }
  form.onsubmit = (event) => {
    event.preventDefault()
    void attempt(words, form, problem, open)
  }
  return element('div', 'stack', form, problem)
}
