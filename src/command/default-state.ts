/**
 * The state file of a server that was given none. Other users can write to the temporary folder, so
 * the file lies in a private folder there, and nothing that they put in its way stops the start.
 */
import { constants, type Stats } from 'node:fs'
import { copyFile, lstat, mkdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { readStateFile } from '../signaling/rooms/state-file.js'

/** Undefined on Windows, where each user has a temporary folder. */
const uid = process.geteuid?.()

/**
 * The path of a file that is missing or valid. It outlives the process, though not always the
 * machine. Undefined for port 0, which no page of an earlier run can know, and after a warning if
 * there is no safe place. Never rejects.
 */
export async function prepareDefaultState(port: number, warn: (line: string) => void): Promise<string | undefined> {
  if (port === 0) return undefined
  const folder = join(tmpdir(), `comity-signal-${uid ?? -1}`)
  const file = join(folder, `${port}.json`)
  const fileOfRelease = `${folder}-${port}.json`
  try {
    await makePrivateFolder(folder)
    if ((await lstat(file).catch(() => null)) === null) {
      if (await isOwnStateFile(fileOfRelease)) await copyFile(fileOfRelease, file, constants.COPYFILE_EXCL)
    } else if (!(await isOwnStateFile(file))) {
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
    return stats.isFile() && isOwn(stats) && (await readStateFile(path)) !== null
  } catch {
    return false
  }
}

function isOwn(stats: Stats): boolean {
  return uid === undefined || stats.uid === uid
}
