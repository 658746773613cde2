/**
 * Finds damage in a database before this process opens it. LMDB maps its file into memory and
 * trusts it, so a missing or wrong page would end the process with a signal.
 */
import { spawn } from 'node:child_process'
import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import process from 'node:process'
import { damageCodes, damaged } from './faults.js'

/** The size of LMDB's pages, bytes. It is fixed, so that a directory can move between machines. */
export const pageBytes = 4_096
/** Where the first two pages have LMDB's mark and the number of the last page, in bytes, on 64-bit machines. */
const header = { markAt: 24, mark: 0xbeefc0de, lastPageAt: 144 }
/** The exit code by which the trial reports damage. Node itself uses those below 15. */
const damageExit = 65
/** How a process ends that touches a wrong page: by a signal, or on Windows by a code. */
const crashes: readonly unknown[] = ['SIGSEGV', 'SIGBUS', 'SIGABRT', 0xc0000005, 0xc0000006]

/**
 * Walks the keys, or all values too, then makes a write, which uses the list of free pages.
 * It counts its arguments from the end, since Deno puts a script's name before them.
 */
const trial = `
const [lmdb, path, extent] = process.argv.slice(-3)
const options = { path, encoding: 'binary', keyEncoding: 'binary', overlappingSync: false, permissionsMode: 0o600 }
const database = require(lmdb).open(options)
try {
  let count = 0
  for (const found of extent === 'values' ? database.getRange() : database.getKeys()) count += 1
  if (count !== database.getStats().entryCount) process.exit(${damageExit})
  const key = Buffer.from('trial')
  database.transactionSync(() => database.putSync(key, key) && database.removeSync(key))
} catch (error) {
  if (${JSON.stringify(damageCodes)}.includes(error.code)) process.exit(${damageExit})
}`

/**
 * Creates a missing file, and throws a `StorageFault` for a wrong header. A sound file is `short`
 * too if its last pages were freed before they were written.
 */
export function checkHeader(path: string, name: string): 'new' | 'whole' | 'short' {
  const file = openSync(join(path, name), 'a+', 0o600)
  try {
    const { size } = fstatSync(file)
    if (size === 0) return 'new'
    if (!process.arch.endsWith('64')) return 'whole'
    const pages = Buffer.alloc(2 * pageBytes)
    readSync(file, pages, 0, pages.length, 0)
    const lengths = [0, pageBytes].map((at) => {
      if (pages.readUInt32LE(at + header.markAt) !== header.mark) throw damaged(path, `${name} has no valid header`)
      return (Number(pages.readBigUInt64LE(at + header.lastPageAt)) + 1) * pageBytes
    })
    return size < Math.max(...lengths) ? 'short' : 'whole'
  } finally {
    closeSync(file)
  }
}

/** Tries the file in another process. Rejects with a `StorageFault` for damage. A trial that cannot run proves none. */
export async function checkPages(path: string, name: string): Promise<void> {
  const found = checkHeader(path, name)
  if (found === 'new') return
  const end = await runTrial(join(path, name), found === 'short' ? 'values' : 'keys').catch(() => null)
  if (end === damageExit || crashes.includes(end))
    throw damaged(path, found === 'short' ? `${name} is cut short` : `${name} has a wrong page`)
}

/** Resolves with the signal or the exit code. */
function runTrial(file: string, extent: 'keys' | 'values'): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const lmdb = createRequire(import.meta.url).resolve('lmdb')
    const env = { ...process.env, NODE_OPTIONS: '', ELECTRON_RUN_AS_NODE: '1' }
    spawn(process.execPath, ['-e', trial, lmdb, file, extent], { env, stdio: 'ignore', windowsHide: true })
      .on('error', reject)
      .on('exit', (code, signal) => resolve(signal ?? code))
  })
}
