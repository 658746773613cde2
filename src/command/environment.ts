/**
 * The settings that commands take from the environment. A file with CRLF, `docker --env-file` and `set` of Windows leave
 * white space or quotes in a value.
 */
import { existsSync } from 'node:fs'
import process from 'node:process'

/** Not `COMITY_TOKEN_KEY`: tokens and other servers may rely on its whole text, so `key-file.ts` only warns. */
const texts = [
  'COMITY_REVOCABLE',
  'PORT',
  'HOST',
  'ORIGINS',
  'TRUST_PROXY',
  'STUN',
  'ICE_SERVERS',
  'COMITY_REDIS_URL',
  'COMITY_SECRET',
  'COMITY_IDENTIFY',
]
const paths = ['COMITY_MAILBOX', 'STATE_FILE', 'TURN_SECRET_FILE']

/**
 * A copy of the environment whose settings have no outer white space or quotes. A path that exists with them keeps
 * them, since an earlier release may have stored data there.
 */
export function readEnvironment(given: NodeJS.ProcessEnv = process.env): NodeJS.ProcessEnv {
  const environment = { ...given }
  for (const name of [...texts, ...paths]) {
    const value = given[name]
    if (value === undefined) continue
    const isInUse = paths.includes(name) && existsSync(value)
    environment[name] = isInUse ? value : withoutQuotes(value.trim())
  }
  return environment
}

function withoutQuotes(text: string): string {
  return text.replace(/^"([^"]*)"$|^'([^']*)'$/, '$1$2').trim()
}
