/** Keys and secrets in files that an operator has typed. No message repeats their content. */
import { closeSync, openSync, readSync } from 'node:fs'
import process from 'node:process'
import { requireToken } from '../signaling/server/token.js'
import { UsageError } from './mistake.js'
import { linesOf } from './text-file.js'

/** The largest file, bytes: far more than any key, and a wrong path such as a device is not read to its end. */
const fileBytesMax = 16 * 1024

/** What a shell or a file of settings would not count as part of a value. The `=` at the end of Base64 is not among it. */
const strayParts: readonly (readonly [pattern: RegExp, predicate: string])[] = [
  [/^(\w+\s+)?[A-Za-z_$][\w.:-]*\s*(=\s*[^=]|:\s)/, 'begins like NAME='],
  [/^["'`“”„‘’]|["'`“”‘’][,;]?$/, 'has quotes'],
  [/\s#/, 'has a comment'],
  [/^\s|\s$/, 'has white space at its start or end, such as the CR of a Windows line end'],
]

/**
 * The one line of the file, without outer white space. Line ends, blank lines and a BOM of UTF-8 or
 * UTF-16 do not count. Throws `UsageError`, whose message begins with `option`. Warns on stderr
 * of a line that seems to have more than the key, and returns all of it.
 */
export function readKeyFile(option: string, path: string): string {
  try {
    const remedy = 'save the file as UTF-8. A new key is text as from "openssl rand -hex 32"'
    const lines = linesOf(readBounded(path), remedy).map((line) => line.trim())
    const [key, ...more] = lines.filter((line) => line !== '')
    if (!key || more.length > 0) throw new Error(`expected one line with the key, got ${key ? more.length + 1 : 0}`)
    warnOfStrayParts(`${option}: line ${lines.indexOf(key) + 1} of ${JSON.stringify(path)}`, key)
    return key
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
  if (file === undefined && key) warnOfStrayParts(option, key)
  try {
    if (key !== undefined) requireToken(key)
    return key
  } catch (error) {
    throw new UsageError((error as Error).message.replace(/^key/, option))
  }
}

/** The key is not changed, since tokens and other servers may rely on the whole text. */
function warnOfStrayParts(place: string, key: string): void {
  const [, predicate] = strayParts.find(([pattern]) => pattern.test(key)) ?? []
  if (predicate === undefined) return
  process.stderr.write(
    `comity: ${place} ${predicate}. The whole text counts as the key: if other programs use only a part, remove the rest\n`,
  )
}

/** Also reads pipes, which have no size. */
function readBounded(path: string): Buffer {
  const buffer = Buffer.alloc(fileBytesMax + 1)
  const file = openSync(path, 'r')
  try {
    for (let length = 0; length <= fileBytesMax;) {
      const count = readSync(file, buffer, length, buffer.length - length, null)
      if (count === 0) return buffer.subarray(0, length)
      length += count
    }
    throw new Error(`expected a file of at most ${fileBytesMax} bytes`)
  } finally {
    closeSync(file)
  }
}
