/** The last login of a room's name in this browser. It is in `localStorage`, where the browser's other tabs see it change. */
import { type Account, isAccount } from '../../mailbox/storage/account.js'
import { perPage } from '../per-page.js'
import { keepText, readText, writeText } from '../storage.js'

/** `isEnded`: the server has said since that the browser has no login. */
export type Row = Account & { readonly isEnded?: boolean }

export const rowKeyOf = (name: string): string => `comity:login/${name}`

/** No `storage` event tells a page of its own write, and it has a login for each visit. */
const listeners = /* @__PURE__ */ perPage((): EventTarget => new EventTarget())

/** Undefined also for a damaged text. */
export function readRow(name: string): Row | undefined {
  try {
    const row: unknown = JSON.parse(readText('localStorage', rowKeyOf(name)) ?? '')
    return isAccount(row) ? row : undefined
  } catch {
    return undefined
  }
}

/** Null deletes it. */
export function writeRow(name: string, row: Row | null): void {
  const [key, text] = [rowKeyOf(name), row && JSON.stringify(row)]
  if (text === readText('localStorage', key)) return
  if (text) keepText('localStorage', key, text)
  else writeText('localStorage', key, null)
  listeners().dispatchEvent(new Event(key))
}

/** Calls `look` when this tab or another one has changed the row, for as long as the page lives. */
export function followRow(name: string, look: () => void): void {
  listeners().addEventListener(rowKeyOf(name), look)
  globalThis.addEventListener?.('storage', ({ key }) => (key ?? rowKeyOf(name)) === rowKeyOf(name) && look())
}

export function isSamePerson(one: Account | undefined, other: Account | undefined): boolean {
  return one !== undefined && one.user === other?.user && one.space === other.space
}
