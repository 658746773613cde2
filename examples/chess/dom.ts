/** What the page is drawn with. Any member can write any name, so text is always set as text. */
import type { Piece } from 'chess.js'
import { pauseTaps } from './taps.js'

/** The element with this id. Throws if the page has none. */
export function byId<T extends HTMLElement>(id: string): T {
  const found = document.getElementById(id)
  if (!found) throw new Error(`the page has no element #${id}`)
  return found as T
}

/** Leaves the same text alone, since a screen reader would repeat it. */
export function setText(id: string, text: string): void {
  if (byId(id).textContent !== text) byId(id).textContent = text
}

/** One of the drawings in `index.html`. */
export function drawPiece({ color, type }: Piece): SVGElement {
  const create = (tag: string): SVGElement => document.createElementNS('http://www.w3.org/2000/svg', tag)
  const [svg, use] = [create('svg'), create('use')]
  use.setAttribute('href', `#piece-${type}`)
  svg.classList.add('piece', color)
  svg.ariaHidden = 'true'
  svg.append(use)
  return svg
}

/** Shows a dialog. Resolves with the value of the button that closes it, which is empty after Escape. */
export async function ask(id: string): Promise<string> {
  const dialog = byId<HTMLDialogElement>(id)
  dialog.returnValue = ''
  dialog.showModal()
  pauseTaps(dialog)
  await new Promise((resolve) => dialog.addEventListener('close', resolve, { once: true }))
  // The dialog may have covered these buttons.
  pauseTaps(byId('controls'))
  return dialog.returnValue
}
