/** The panel with the invite link. */
import type { Words } from '../words.js'
import { button, element, field, isOnThisComputer, live } from './dom.js'

export function linkField(link: string): HTMLInputElement {
  const input = Object.assign(element('input'), { readOnly: true, value: link, onfocus: () => input.select() })
  return input
}

/** Resolves with a text that says whether it has worked. */
export async function copyLink(words: Words, input: HTMLInputElement): Promise<string> {
  try {
    await navigator.clipboard.writeText(input.value)
    return words.copied
  } catch {
    input.focus()
    return words.notCopied
  }
}

/** `hasSignaling`: without it only tabs of one browser meet. */
export function invitePanel(words: Words, link: string, hasSignaling: boolean): HTMLElement {
  const input = linkField(link)
  const hint = live('p', 'status', 'quiet')
  hint.textContent = !hasSignaling ? words.tabsHint : isOnThisComputer() ? words.localhostHint : words.inviteHint
  async function copy(): Promise<void> {
    hint.textContent = await copyLink(words, input)
  }
  // A person who closes the system's sheet has chosen not to share.
  const share = (): unknown =>
    navigator.share({ url: link }).catch(({ name }) => (name === 'AbortError' ? undefined : copy()))
  const form = field(
    words.inviteLink,
    input,
    button(words.copy, copy),
    'share' in navigator && button(words.share, share),
  )
  form.onsubmit = (event) => {
    event.preventDefault()
    void copy()
  }
  return element('div', 'stack', form, hint)
}
