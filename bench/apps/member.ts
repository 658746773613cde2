/** Shares one variable with guests, and reports their ticket. */
import { createSecret, join } from 'comity'
import { serveGuests } from 'comity/guests'
import { report, room, server, shares } from './visit.js'

const joined = await join(room, { signaling: server, iceServers: [], secret: await createSecret(room) })
const title = joined.variable<string>('title')
const guests = serveGuests(joined)
guests.share('title', title)
await title.set(shares ?? '')
report(await guests.invite())
