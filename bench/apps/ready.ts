/** Joins a room. */
import { join } from 'comity'
import { relayFirst, report, room, server } from './visit.js'

report((await join(room, { signaling: server, iceServers: [], relayFirst })).status)
