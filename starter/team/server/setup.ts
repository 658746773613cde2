/** The first account administers the app. So it needs a code from the server's log, which no visitor can read. */
import { createHmac } from 'node:crypto'
import { key } from './settings.ts'
import { isSame } from './signatures.ts'

/** Made from the key, so that it stays the same over a restart. */
const digits = createHmac('sha256', key).update('setup').digest('hex').slice(0, 16)

export const setupCode: string = digits.replace(/.{4}(?=.)/g, '$&-')

/** Case, spaces and dashes do not count. */
export function isSetupCode(given: unknown): boolean {
  return typeof given === 'string' && isSame(given.toLowerCase().replace(/[^\da-z]/g, ''), digits)
}
