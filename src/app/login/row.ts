/** The last login of a room's name in this browser. It is in `localStorage`, where the browser's other tabs see it change. */
import { type Account, isAccount } from '../../mailbox/storage/account.js'
import { keepText, readText, writeText } from '../storage.js'

/** `isEnded`: the server has said since that the browser has no login. */
export type Row = Account & { readonly isEnded?: boolean }

export const rowKeyOf = (name: string): string => `comity:login/${name}`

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
  if (row) keepText('localStorage', rowKeyOf(name), JSON.stringify(row))
  else writeText('localStorage', rowKeyOf(name), null)
}

export function isSamePerson(one: Account | undefined, other: Account | undefined): boolean {
  return one !== undefined && one.user === other?.user && one.space === other.space
}
