/** The user and the list of documents. This browser keeps a copy of both, so that the app opens offline. */
import type { Account } from '../server/shapes.ts'
import { type ApiError, api } from './api.ts'
import { dropAllCopies, dropCopy, noteCopy } from './copies.ts'
import { idsWith, readNote, writeNote } from './notes.ts'

/** The last known account, or null without a login. */
export const readAccount = (): Account | null => JSON.parse(readNote('account') ?? 'null')

/** Asks the server. An ended login deletes no document, so edits that were made offline are sent after the next one. */
export async function refreshAccount(): Promise<void> {
  await finishLogout()
  const before = readNote('account')
  const account = await api<Account>('GET', '/account').catch((error: ApiError) => {
    if (error.reason !== 'no-login') throw error
  })
  // A logout or a newer answer has overtaken this one.
  if (readNote('account') !== before) return refreshAccount()
  if (!account) return writeNote('account', null)
  // An account that a restore has lost comes back with a new id, so the address tells users apart.
  if ((readNote('email') ?? account.user.email) !== account.user.email) dropAllCopies()
  writeNote('email', account.user.email)
  writeNote('account', JSON.stringify(account))
  for (const id of account.ended ?? []) dropCopy(id)
  for (const entry of account.documents) if (readNote(`room/${entry.id}`)) noteCopy(entry)
  // A document that has never arrived here is no lost copy.
  for (const id of idsWith('missing')) if (account.documents.every((entry) => entry.id !== id)) dropCopy(id)
}

/** Calls a route that adds a document to the user's list. Returns its id. */
export async function addDocument(path: string, body: object): Promise<string> {
  const { id } = await api<{ id: string }>('POST', path, body)
  await refreshAccount()
  return id
}

/** Closes the documents in all tabs, deletes them from this browser, and ends the session. */
export function logOut(): void {
  // The session's cookie opens nothing without this one (`server/passes.ts`).
  // biome-ignore lint/suspicious/noDocumentCookie: older browsers have no cookieStore
  document.cookie = 'pass=; Path=/; Max-Age=0'
  writeNote('logout', 'true')
  writeNote('email', '')
  writeNote('account', null)
  dropAllCopies()
  finishLogout().catch(console.warn)
}

/** The server deletes the session too, since a copy of both cookies would still work. This is repeated until it has. */
export async function finishLogout(): Promise<void> {
  if (!readNote('logout')) return
  await api('POST', '/auth/sign-out', {})
  writeNote('logout', null)
}
