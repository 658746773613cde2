/** The table on Node's server. `server.closed.ts` runs it on workerd. */

import { join } from 'node:path'
import { freePort } from '../../scripts/port.js'
import { newFolder, start } from '../../src/signaling/mailbox/test-mailbox.js'
import { itServes } from './table.js'

itServes(async (given) => {
  const folder = newFolder()
  const mailbox = { ...given?.mailbox, directory: join(folder, 'boxes') }
  const options = { ...given, mailbox, stateFile: join(folder, 'rooms.json'), path: '/signal', trustProxy: true }
  const port = await freePort()
  const server = await start({ settleMs: 0, ...options, port })
  const { url } = server
  const restart = async (): Promise<void> => {
    await server.close()
    await start({ ...options, port })
  }
  return { url, restart }
})
