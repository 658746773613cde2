import { describeError } from './status.ts'

/** A new element with this text. */
export function create(tag: string, textContent = ''): HTMLElement {
  return Object.assign(document.createElement(tag), { textContent })
}

/** A box with a button for each choice. A choice that fails shows its error. */
export function notice(content: HTMLElement[], choices: Record<string, () => Promise<void>>): HTMLElement {
  const box = Object.assign(create('div'), { className: 'notice', role: 'alert' })
  const [buttons, failure] = [document.createElement('fieldset'), create('p')]
  box.append(...content, buttons, failure)
  for (const [label, choose] of Object.entries(choices)) {
    buttons.appendChild(create('button', label)).onclick = async ({ detail: clicks }) => {
      // The second half of a double click would answer the next notice unread.
      if (clicks > 1) return
      buttons.disabled = true
      failure.textContent = ''
      await choose().catch((error: unknown) => (failure.textContent = `That failed: ${describeError(error)}`))
      buttons.disabled = false
    }
  }
  return box
}
