/**
 * The directory of mailboxes of a server that was given none. Pages call their work saved once it is there, so it does
 * not lie beside the default state file: the system empties the temporary folder.
 */
import { existsSync } from 'node:fs'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import process from 'node:process'
import { folderName, prepareMailbox } from '../signaling/mailbox/project-folder.js'

const remedy = 'This server has no mailboxes: name a folder by --mailbox or COMITY_MAILBOX'

export function defaultMailboxOf(stateFile: string | undefined): string {
  // The state files of several servers may share a folder.
  return stateFile ? `${stateFile.replace(/\.json$/, '')}.mailbox` : join(folderName, 'serve')
}

/**
 * Makes the directory beside the state file that the user has named, or else in the working folder. Undefined after a
 * warning if it cannot be made, or if another server is using it. Never rejects.
 */
export async function prepareDefaultMailbox(
  stateFile: string | undefined,
  port: number,
  warn: (line: string) => void,
): Promise<string | undefined> {
  const directory = defaultMailboxOf(stateFile)
  try {
    if (!stateFile) await prepareMailbox('.', 'serve')
    await mkdir(directory, { recursive: true, mode: 0o700 })
  } catch (error) {
    // One that exists may have passes. So the server has to open it, or fail.
    if (!existsSync(directory)) return void warn(`${(error as Error).message}. ${remedy}`)
  }
  const other = stateFile ? undefined : await claim(join(directory, 'server.pid'), port)
  return other ? void warn(`another server (process ${other}) uses ${directory}. ${remedy}`) : directory
}

/**
 * Resolves with the process that the file names, if that still runs. Otherwise it writes this process into the file. A
 * server of the same port has ended, or this one will not start, so a restart is safe from a process id that is used again.
 */
async function claim(file: string, port: number): Promise<number | undefined> {
  const [pid = 0, itsPort] = (await readFile(file, 'utf8').catch(() => '')).split(' ').map(Number)
  if ((port === 0 || port !== itsPort) && pid > 0 && pid !== process.pid && isRunning(pid)) return pid
  // The server starts on a full disk, and tells of other faults itself.
  await writeFile(file, `${process.pid} ${port}\n`).catch(() => {})
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}
