/** Submits a form again, after its first submit was held back. */
import { plain } from '../forms/dom.js'

/** As `requestSubmit`, which Safari 15 lacks. The app has heard her click already, and may have disabled the button since. */
export function submitAgain(form: HTMLFormElement, pressed: HTMLButtonElement | null | undefined): void {
  const button = pressed?.form === form ? pressed : plain(form).appendChild(document.createElement('button'))
  const { disabled } = button
  addEventListener('click', (event) => event.stopImmediatePropagation(), { capture: true, once: true })
  button.disabled = false
  button.click()
  button.disabled ||= disabled
  if (button !== pressed) button.remove()
}
