/** What the pages of `return.ts` have in common. */

export type Kind = 'store' | 'bind' | 'document' | 'variables' | 'game'

export interface ReturnPage {
  /** Adds so many bytes of other content. */
  fill(bytes: number): unknown
  write(text: string): unknown
  isSaved(): boolean
  /** How many members the room has. */
  members?(): number
}

declare global {
  /** The benchmark sets it before the page's scripts run. */
  var returnKind: Kind
  var returnPage: ReturnPage | undefined
  /** When the page has first shown each text, and when it was first allowed to write (`decided`): ms since the navigation. */
  var reached: Record<string, number> | undefined
}

export function reach(goal: string | undefined): void {
  globalThis.reached = { [goal ?? '']: performance.now(), ...globalThis.reached }
}

/** Random texts of 1,000 letters, with so many bytes in all. */
export function paragraphs(bytes: number): string[] {
  const letters = (): number[] => Array.from(crypto.getRandomValues(new Uint8Array(1_000)), (n) => 97 + (n % 26))
  return Array.from({ length: bytes / 1_000 }, () => String.fromCharCode(...letters()))
}
