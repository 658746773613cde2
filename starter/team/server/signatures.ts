/** A guest has no login. It shows its ticket to enter, and a short-lived signature to fetch photos. */
import { createHmac, timingSafeEqual } from 'node:crypto'
import { findDocument } from './records.ts'
import { key } from './settings.ts'

/** How long a signature works, ms. The time is short because a signature is part of a URL, which proxies log. */
export const signatureMs = 15 * 60_000

export const sign = (text: string): Buffer => createHmac('sha256', key).update(text).digest()

/** Compares in constant time. */
export function isSame(given: unknown, secret: string | null): boolean {
  return typeof given === 'string' && secret !== null && timingSafeEqual(sign(given), sign(secret))
}

/** A signature covers the document's present ticket, so it ends with that link. `expires` is in ms since 1970. */
export function signatureFor(document: string, expires: number = Date.now() + signatureMs): string {
  const ticket = findDocument('id', document)?.ticket
  return ticket ? `${expires}.${sign(`photos ${document} ${ticket} ${expires}`).toString('hex')}` : ''
}

export function isValidSignature(document: string, signature: string): boolean {
  const expires = Number.parseInt(signature, 10)
  return expires > Date.now() && isSame(signature, signatureFor(document, expires))
}
