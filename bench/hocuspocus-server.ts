/** The measured Hocuspocus of `serving.ts`. Its arguments are the database, and the folder of its packages. */
import process from 'node:process'
import { loadHocuspocus } from './hocuspocus.js'
import { tellUsage } from './usage.js'

const [database = '', packages = ''] = process.argv.slice(2)
const { Server, SQLite } = await loadHocuspocus(packages)
const server = new Server({
  port: 0,
  address: '127.0.0.1',
  quiet: true,
  stopOnSignals: false,
  extensions: [new SQLite({ database })],
})
const documents = await server.listen()

tellUsage(() => {
  const open = documents.getDocumentsCount()
  return { url: `ws://127.0.0.1:${server.address.port}`, openRooms: open, openDocuments: open }
})
