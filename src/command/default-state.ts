/**
 * The state file of a server that was given none. Other users can write to the temporary folder, so
 * the file lies in a private folder there, and nothing that they put in its way stops the start.
 *
 * `comity signal` and `comity serve` have a file each. A page of the one cannot reconnect to the other, which has
 * another scheme, and a page of the new origin cannot read what the old origin has stored. So no page would bring a
 * listed room, and newcomers would wait for it.
 */
import { constants, type Stats } from 'node:fs'
import { copyFile, lstat, mkdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { readStateFile } from '../signaling/rooms/state-file.js'

export type ServerCommand = 'signal' | 'serve'

/** Undefined on Windows, where each user has a temporary folder. */
const uid = process.geteuid?.()

/**
 * The path of a file that is missing, empty or valid. It outlives the process, though not always the
 * machine. Undefined for port 0, which no page of an earlier run can know, and after a warning if
 * there is no safe place. Never rejects.
 */
export async function prepareDefaultState(
  command: ServerCommand,
  port: number,
  warn: (line: string) => void,
): Promise<string | undefined> {
  if (port === 0) return undefined
  const folder = join(tmpdir(), `comity-signal-${uid ?? -1}`)
  const files = { signal: join(folder, `${port}.json`), serve: join(folder, `${port}-serve.json`) }
  const file = files[command]
  const fileOfRelease = `${folder}-${port}.json`
  try {
    await makePrivateFolder(folder)
    await inherit(fileOfRelease, files.signal)
    // In 0.4.0 both commands wrote `files.signal`. The first start of either one parts them, so that `comity serve`
    // gets the rooms of that release, and none that `comity signal` adds later.
    await inherit(files.signal, files.serve)
    if (!(await exists(files.serve))) await writeFile(files.serve, '', { flag: 'wx', mode: 0o600 })
    if ((await exists(file)) && !(await isOwnStateFile(file))) {
      await rm(file)
      warn(`${file} was no state file, and is replaced`)
    }
    return file
  } catch (error) {
    warn(
      `${(error as Error).message}. The ids of rooms will not outlive a restart: name a file by --state or STATE_FILE`,
    )
    return undefined
  }
}

/** Copies a state file of an earlier release to a place that has no file yet. */
async function inherit(from: string, to: string): Promise<void> {
  if (!(await exists(to)) && (await isOwnStateFile(from))) await copyFile(from, to, constants.COPYFILE_EXCL)
}

async function exists(path: string): Promise<boolean> {
  return (await lstat(path).catch(() => null)) !== null
}

async function makePrivateFolder(folder: string): Promise<void> {
  await mkdir(folder, { mode: 0o700 }).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EEXIST') throw error
  })
  const stats = await lstat(folder)
  const hasPrivateMode = uid === undefined || (stats.mode & 0o777) === 0o700
  if (!stats.isDirectory() || !isOwn(stats) || !hasPrivateMode)
    throw new Error(`${folder} is no private folder of this user`)
}

/** False for a symlink. The sticky bit of the temporary folder keeps others from replacing a file of this user. */
async function isOwnStateFile(path: string): Promise<boolean> {
  try {
    const stats = await lstat(path)
    return stats.isFile() && isOwn(stats) && (stats.size === 0 || (await readStateFile(path)) !== null)
  } catch {
    return false
  }
}

function isOwn(stats: Stats): boolean {
  return uid === undefined || stats.uid === uid
}
