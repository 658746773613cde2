/** Takes one lock. */
import { join } from 'comity'
import { report, room, server } from './visit.js'

const { locks } = await join(room, server ? { signaling: server, iceServers: [] } : {})
await locks.request('door', () => report('held'))
