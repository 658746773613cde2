/** The document of the benchmark `mailbox`, and what its two apps let the benchmark do. */
import type { Doc, Text } from 'yjs'

/** The letters of a paragraph, as in a short note. */
const paragraphLetters = 200

/** Times are ms since the navigation. */
export interface Arrival {
  /** When the page had the previous visit's entry. */
  readonly shown: number
  readonly locked?: number
}

export interface DiaryApp {
  readonly arrival: Arrival
  /** Adds paragraphs and this visit's entry, and writes a key of the store. Resolves when the server has them. */
  write(letters: number): Promise<void>
  leave(): Promise<void>
  /** Makes an edit, and takes locks for `ms`. Resolves with the ms of each. */
  lock?(ms: number): Promise<number[]>
  /** The longest time for which the page's thread was busy since the last call, ms. */
  longestTask?(): number
}

declare global {
  var diary: DiaryApp
}

/** The letters are random, so that compression saves only a quarter. */
export function addParagraphs(doc: Doc, letters: number): void {
  // In Node, Hocuspocus has its own copy of Yjs.
  const Paragraph = doc.getText().constructor as typeof Text
  const paragraph = (): Text =>
    new Paragraph(btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(paragraphLetters * 0.75)))))
  doc.getArray('paragraphs').push(Array.from({ length: letters / paragraphLetters }, paragraph))
}

/** The URL's fragment has the number of earlier visits, so that the browser only revalidates the page. */
export async function whenCurrent(doc: Doc): Promise<number> {
  while (doc.getText().length < Number(location.hash.slice(1)))
    await new Promise((resolve) => doc.once('update', resolve))
  return performance.now()
}

export function addEntry(doc: Doc): void {
  doc.getText().insert(doc.getText().length, 'k')
}

/** For waits that are not measured. */
export async function until(isDone: () => boolean): Promise<void> {
  do await new Promise((resolve) => setTimeout(resolve, 20))
  while (!isDone())
}
