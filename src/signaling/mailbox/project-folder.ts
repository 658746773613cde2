/** The folder of a project that has the mailboxes of its servers. */
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

/** The starter of 0.13.0 has its copies in `.mailbox/dev`, and an app that moves to the plugin keeps them. */
export const folderName = '.mailbox'

/**
 * The directory for the mailboxes of one kind of server. Each kind has its own, since they may run at once. Makes the
 * folder with a `.gitignore` of its own, and rejects with Node's error if it cannot.
 */
export async function prepareMailbox(root: string, server: 'dev' | 'preview' | 'serve'): Promise<string> {
  const folder = join(root, folderName)
  await mkdir(folder, { recursive: true })
  await writeFile(join(folder, '.gitignore'), '*\n', { flag: 'wx' }).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EEXIST') throw error
  })
  return join(folder, server)
}
