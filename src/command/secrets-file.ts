/** The file of `--secrets`: a line `SECRET NAME` for each private room. No message repeats its content. */
import { readFile, stat } from 'node:fs/promises'
import { roomKeysOf } from '../shared/secret.js'
import { UsageError } from './mistake.js'
import { linesOf, notUtf16 } from './text-file.js'

/** The largest file, bytes: several times what 10,000 rooms need. */
const fileBytesMax = 16 * 1024 * 1024

export interface PrivateRoom {
  readonly name: string
  readonly secret: string
}

/** The rooms by their addresses. Blank lines and those that begin with `#` do not count. Throws `UsageError`. */
export async function readSecrets(path: string): Promise<Map<string, PrivateRoom>> {
  try {
    const found = await stat(path)
    if (!found.isFile() || found.size > fileBytesMax)
      throw new Error(`expected a file of at most ${fileBytesMax} bytes`)
    const rooms = new Map<string, PrivateRoom>()
    const remedy = 'save the file as UTF-8'
    for (const [i, line] of linesOf(await readFile(path), remedy).entries()) {
      if (/^\s*(#|$)/.test(line)) continue
      const [, secret = '', name = ''] = /^(\S+)\s+(.+)$/.exec(line.trim()) ?? []
      const keys = await roomKeysOf(name, secret)
      if (!keys && hasMisreadSecret(line)) throw new Error(`line ${i + 1} ${notUtf16}: ${remedy}`)
      if (!keys) throw new Error(`line ${i + 1}: expected a secret, a space, and the name that the secret was made for`)
      rooms.set(keys.address, { name, secret })
    }
    return rooms
  } catch (error) {
    throw new UsageError(`--secrets: ${(error as Error).message}`)
  }
}

/** Whether the line has the hex digits of a secret two in each character, as UTF-8 has that was read as UTF-16. */
function hasMisreadSecret(line: string): boolean {
  return /[0-9a-f]{38}/i.test(Buffer.from(line, 'utf16le').toString('latin1'))
}

/**
 * Reads the file, and returns a `secretOf` that reads it again when it has changed. A change that
 * cannot be read is reported once, and the earlier rooms stay.
 */
export async function followSecrets(
  path: string,
  warn: (line: string) => void,
): Promise<(address: string) => Promise<PrivateRoom | null>> {
  const versionOf = () =>
    stat(path).then(
      ({ mtimeMs, size }) => `${mtimeMs} ${size}`,
      () => '',
    )
  let version = await versionOf()
  let rooms = Promise.resolve(await readSecrets(path))
  return async (address) => {
    const present = await versionOf()
    if (present !== version) {
      version = present
      const before = rooms
      rooms = readSecrets(path).catch((error: Error) => {
        warn(`${error.message}; the earlier secrets stay in use`)
        return before
      })
    }
    return (await rooms).get(address) ?? null
  }
}
