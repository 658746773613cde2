/** Reads the environment and `.env`, and prepares the data folder. */
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseEnv } from 'node:util'

const { DATA, HOST, ORIGIN, PORT, STUN } = { ...readEnvFile(), ...process.env }

export const isDevelopment = process.argv.includes('--dev')
export const host = HOST || '127.0.0.1'
export const port = readPort('PORT', PORT || '3000')
export const stun = STUN ? { port: readPort('STUN', STUN) } : undefined
export const origin = readOrigin(ORIGIN || `http://localhost:${port}`)
/** This process speaks only http, so an https origin has one proxy in front of it. */
export const proxies = origin.startsWith('https:') ? 1 : 0
export const dataFolder = readFolder(DATA || 'data')
/** Signs logins and guests' addresses of photos. */
export const key = readKey()

function readEnvFile(): NodeJS.Dict<string> {
  const text = existsSync('.env') ? readFileSync('.env', 'utf8') : ''
  // Windows PowerShell writes UTF-16, and some editors begin a file with a mark that `trim` removes.
  if (text.includes('\0')) throw new TypeError('.env: expected a file in UTF-8')
  // CR alone ends no line for `parseEnv`.
  return parseEnv(text.trim().replace(/[\r\n]\s*/g, '\n'))
}

function readFolder(text: string): string {
  if (!/^[\s"']|[\s"']$/.test(text)) return resolve(text)
  throw new TypeError(
    `DATA: expected a folder without a space or quote at its start or end, got ${JSON.stringify(text)}`,
  )
}

function readPort(name: string, text: string): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= 65_535) return Number(text)
  throw new RangeError(`${name}: expected a port from 1 to 65535, got ${text}`)
}

function readOrigin(text: string): string {
  if (/^https?:\/\/[\p{L}\p{M}\w.:[\]-]+\/?$/u.test(text) && URL.canParse(text)) return new URL(text).origin
  throw new TypeError(`ORIGIN: expected one address without a path, such as https://docs.example.org, got ${text}`)
}

function readKey(): string {
  const file = join(dataFolder, 'key')
  if (!existsSync(file)) {
    mkdirSync(dataFolder, { recursive: true, mode: 0o700 })
    writeFileSync(`${file}.new`, randomBytes(32).toString('hex'), { mode: 0o600, flush: true })
    renameSync(`${file}.new`, file)
  }
  const text = readFileSync(file, 'utf8').trim()
  if (text.length < 64) throw new Error(`${file} is damaged. Delete it to get a new key, which logs all users out`)
  return text
}
