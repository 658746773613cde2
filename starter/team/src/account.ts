/** The user and the list of documents. This browser keeps a copy of both, so that the app opens offline. */
import { forget } from 'comity'
import { useSyncExternalStore } from 'react'
import type { Account } from '../server/shapes.ts'
import { ApiError, api } from './api.ts'

/** Begins the keys of `localStorage` that hold the secrets of rooms. They outlast a login, since `forget` needs them. */
const roomPrefix = 'room/'

/** The last known account, or null without a login. All tabs share it. */
export function useAccount(): Account | null {
  return JSON.parse(useSyncExternalStore(subscribe, () => localStorage.getItem('account')) ?? 'null')
}

/** Asks the server. An ended login deletes no document, so edits that were made offline are sent after the next one. */
export async function refreshAccount(): Promise<void> {
  try {
    save(await api<Account>('GET', '/account'))
    // This call renews the session and its cookie.
    api('GET', '/auth/get-session').catch(console.warn)
  } catch (error) {
    if (error instanceof ApiError && error.reason === 'no-login') save(null)
    else throw error
  }
}

/** Deletes all documents from this browser, and ends the login. Rejects while offline, or if a tab has one open. */
export async function logOut(): Promise<void> {
  await api('GET', '/health')
  for (const key of Object.keys(localStorage)) {
    if (key.startsWith(roomPrefix)) await forgetDocument(key.slice(roomPrefix.length))
  }
  await api('POST', '/auth/sign-out', {})
  save(null)
}

/** Deletes a document and its photos from this browser. Rejects while a tab has it open. */
export async function forgetDocument(id: string): Promise<void> {
  const secret = localStorage.getItem(roomPrefix + id)
  if (!secret) return
  await forget(id, { secret, acceptDataLoss: true }).catch((error) => {
    throw error.code === 'conflict'
      ? new Error('A document is still open. Close your other tabs, and try again.')
      : error
  })
  const photos = await caches.open('photos')
  for (const request of await photos.keys()) {
    if (request.url.includes(id)) await photos.delete(request)
  }
  localStorage.removeItem(roomPrefix + id)
}

function save(account: Account | null): void {
  for (const { id, secret } of account?.documents ?? []) localStorage.setItem(roomPrefix + id, secret)
  localStorage.setItem('account', JSON.stringify(account))
  // The browser tells only the other tabs.
  dispatchEvent(new StorageEvent('storage'))
}

function subscribe(listener: () => void): () => void {
  addEventListener('storage', listener)
  return () => removeEventListener('storage', listener)
}
