/** The folder of a project that has the mailboxes of its servers. Git, Vite's watcher and browsers stay out of it. */
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Connect } from 'vite'

/** The starter of 0.13.0 has its copies in `.mailbox/dev`, and an app that moves to the plugin keeps them. */
const folderName = '.mailbox'

/** The glob of all that the folder has. */
export const mailboxFiles = `**/${folderName}/**`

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

/**
 * Refuses each request for a file of the folder, since `vite dev` serves the whole project. A pattern in
 * `server.fs.deny` would replace Vite's own patterns, which protect `.env`.
 */
export const hideMailboxes: Connect.NextHandleFunction = (request, response, next) => {
  const [path = ''] = (request.url ?? '').split('?')
  const decoded = path.replace(/%([\da-f]{2})/gi, (_, code) => String.fromCharCode(Number.parseInt(code, 16)))
  if (decoded.toLowerCase().split(/[/\\]/).includes(folderName)) response.writeHead(403).end()
  else next()
}
