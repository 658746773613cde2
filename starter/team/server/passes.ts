/** A guest has no login. It shows its ticket to enter, and a short-lived pass to fetch photos. */
import { createHmac, timingSafeEqual } from 'node:crypto'
import { findDocument } from './records.ts'
import { key } from './settings.ts'

/** How long a pass works, ms. It is short because a pass is part of a URL, which proxies log. */
export const passMs = 15 * 60_000

const sign = (text: string): Buffer => createHmac('sha256', key).update(text).digest()

/** Compares in constant time. */
export function isSame(given: unknown, secret: string | null): boolean {
  return typeof given === 'string' && secret !== null && timingSafeEqual(sign(given), sign(secret))
}

/** The signature covers the document's present ticket, so a pass ends with its link. `expires` is in ms since 1970. */
export function passFor(document: string, expires: number = Date.now() + passMs): string {
  const ticket = findDocument('id', document)?.ticket
  return ticket ? `${expires}.${sign(`photos ${document} ${ticket} ${expires}`).toString('hex')}` : ''
}

export function isValidPass(document: string, pass: string): boolean {
  const expires = Number.parseInt(pass, 10)
  return expires > Date.now() && isSame(pass, passFor(document, expires))
}
