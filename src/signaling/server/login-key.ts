/** The key from which a server with `identify` derives the secrets of its rooms. */
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { nodeDisk } from '../mailbox/disk.js'
import { replaceFile } from '../rooms/state-file.js'

/** The shortest key, bytes: the size of the hash. */
const keyBytesMin = 32

/**
 * The key of `COMITY_LOGIN_KEY`, or else that of the mailboxes' directory, which gets one at the first start. Rejects
 * with `TypeError` without both, with `RangeError` for a short key, and with Node's own error if the disk fails.
 */
export async function readLoginKey(directory: string | undefined): Promise<string> {
  const given = process.env['COMITY_LOGIN_KEY']
  if (given !== undefined) return checkKey(given, 'COMITY_LOGIN_KEY')
  if (directory === undefined)
    throw new TypeError(
      'identify: expected mailbox.directory, or the same COMITY_LOGIN_KEY in the environment of each process',
    )
  const file = join(directory, 'login.key')
  if (!existsSync(file)) {
    await nodeDisk.makeFolder(directory)
    await replaceFile(file, `${randomBytes(keyBytesMin).toString('hex')}\n`)
    await nodeDisk.flushFolder(directory)
  }
  return checkKey(await readFile(file, 'utf8'), file)
}

function checkKey(text: string, place: string): string {
  const key = text.trim()
  if (Buffer.byteLength(key) >= keyBytesMin) return key
  throw new RangeError(`${place}: expected a key of at least ${keyBytesMin} bytes, as from "openssl rand -hex 32"`)
}
