import { base64Of } from '../../shared/base64.js'

/**
 * The beginning of the ids of all authors in one browser. It shows whether a page of this browser
 * has set a value.
 */
export function authorMarkOf(browserId: string): string {
  return browserId.slice(0, 6)
}

/** The rest of an author's id: 8 random bytes as text. */
export function randomAuthor(): string {
  return base64Of(crypto.getRandomValues(new Uint8Array(8))).replace('=', '')
}
