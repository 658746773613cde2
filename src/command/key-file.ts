/** Keys and secrets in files that an operator has typed. No message repeats their content. */
import { closeSync, openSync, readSync } from 'node:fs'
import { requireToken } from '../signaling/token.js'
import { UsageError } from './mistake.js'

/** The largest file, bytes: far more than any key, and a wrong path such as a device is not read to its end. */
const fileBytesMax = 16 * 1024

/**
 * The one line of the file, without outer white space. Line ends, blank lines and a BOM of UTF-8 or
 * UTF-16 do not count. Throws `UsageError`, whose message begins with `option`.
 */
export function readKeyFile(option: string, path: string): string {
  try {
    const lines = decode(readBounded(path))
      .split(/[\r\n]/)
      .map((line) => line.trim())
      .filter((line) => line !== '')
    if (lines.length === 1 && lines[0]) return lines[0]
    throw new Error(`expected one line with the key, got ${lines.length}`)
  } catch (error) {
    throw new UsageError(`${option}: ${(error as Error).message}`)
  }
}

/**
 * The key of tokens from `--token-key-file`, or else from `COMITY_TOKEN_KEY`; undefined without
 * both. Throws `UsageError` for a short key, also an empty one: a failed script must not open the server.
 */
export function readTokenKey(file: string | undefined, environment: NodeJS.ProcessEnv): string | undefined {
  const option = file === undefined ? 'COMITY_TOKEN_KEY' : '--token-key-file'
  const key = file === undefined ? environment[option] : readKeyFile(option, file)
  try {
    if (key !== undefined) requireToken(key)
    return key
  } catch (error) {
    throw new UsageError((error as Error).message.replace(/^key/, option))
  }
}

/** Also reads pipes, which have no size. */
function readBounded(path: string): Buffer {
  const buffer = Buffer.alloc(fileBytesMax + 1)
  const file = openSync(path, 'r')
  try {
    for (let length = 0; length <= fileBytesMax; ) {
      const count = readSync(file, buffer, length, buffer.length - length, null)
      if (count === 0) return buffer.subarray(0, length)
      length += count
    }
    throw new Error(`expected a file of at most ${fileBytesMax} bytes`)
  } finally {
    closeSync(file)
  }
}

/** Windows PowerShell writes UTF-16 with a BOM. */
export function decode(bytes: Buffer): string {
  const bom = bytes.toString('hex', 0, 2)
  const encoding = bom === 'fffe' ? 'utf-16le' : bom === 'feff' ? 'utf-16be' : 'utf-8'
  const text = new TextDecoder(encoding).decode(bytes)
  if (text.includes('\uFFFD') || text.includes('\0'))
    throw new Error('expected text, as from "openssl rand -hex 32", got other bytes')
  return text
}
