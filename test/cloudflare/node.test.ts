/** The table on Node's server. `server.closed.ts` runs it on workerd. */

import { join } from 'node:path'
import { freePort } from '../../scripts/port.js'
import { newFolder, start } from '../../src/signaling/mailbox/test-mailbox.js'
import { itHasPasses } from './passes.js'
import { itServes, type Start } from './table.js'

const startNode: Start = async (given) => {
  const folder = newFolder()
  const mailbox = { ...given?.mailbox, directory: join(folder, 'boxes') }
  const options = { ...given, mailbox, stateFile: join(folder, 'rooms.json'), path: '/signal', trustProxy: true }
  const port = await freePort()
  let server = await start({ settleMs: 0, ...options, port })
  const { url } = server
  const restart = async (changed = {}): Promise<void> => {
    await server.close()
    server = await start({ ...options, ...changed, port })
  }
  return { url, restart }
}

itServes(startNode)
itHasPasses(startNode)
