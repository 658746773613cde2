/** Keeps Vite's watcher and browsers out of the folder with a project's mailboxes. */
import type { Connect } from 'vite'
import { folderName } from '../signaling/mailbox/project-folder.js'

/** The glob of all that the folder has. */
export const mailboxFiles = `**/${folderName}/**`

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
