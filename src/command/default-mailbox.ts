/**
 * The directory of mailboxes of a server that was given none. Pages call their work saved once it is there, so it does
 * not lie beside the default state file: the system empties the temporary folder.
 */
import { existsSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { folderName, prepareMailbox } from '../signaling/mailbox/project-folder.js'

const remedy = 'This server has no mailboxes: name a folder by --mailbox or COMITY_MAILBOX'

export function defaultMailboxOf(stateFile: string | undefined): string {
  // The state files of several servers may share a folder.
  return stateFile ? `${stateFile.replace(/\.json$/, '')}.mailbox` : join(folderName, 'serve')
}

/**
 * Makes the directory beside the state file that the user has named, or else in the working folder. Undefined after a
 * warning if it cannot be made.
 */
export async function prepareDefaultMailbox(
  stateFile: string | undefined,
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
  return directory
}
