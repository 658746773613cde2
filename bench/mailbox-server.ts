/** The measured signaling server of `mailbox.ts`. Its argument is the directory of its mailboxes. */
import process from 'node:process'
import { createSignalingServer } from '../src/signaling/index.js'
import { tellUsage } from './usage.js'

const [directory = ''] = process.argv.slice(2)
const server = await createSignalingServer({ port: 0, host: '127.0.0.1', path: '/signal', mailbox: { directory } })

tellUsage(() => ({ url: server.url, openRooms: server.metrics().rooms, openDocuments: 0 }))
