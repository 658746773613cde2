/** What the pages of `first-visit.ts` have in common. */

export interface FirstPage {
  /** Adds these texts as other content. */
  fill(texts: string[]): unknown
  isSaved(): boolean
}

declare global {
  var firstPage: FirstPage | undefined
}

/** The editor of both sides. Returns the function that shows a text. */
export function showNote(write: (text: string) => unknown): (text?: string) => void {
  const field = document.body.appendChild(document.createElement('input'))
  const line = document.body.appendChild(document.createElement('p'))
  field.ariaLabel = 'Note'
  field.oninput = () => write(field.value)
  return (text = '') => {
    line.textContent = text
  }
}
