/** Sends one value to each peer that joins. */
import { joinRoom } from 'trystero'
import { report, room, server, shares } from './visit.js'

// Relays and ICE servers are named, since the defaults of both are public servers.
const joined = joinRoom({ appId: 'bench', relayConfig: { urls: [server] }, rtcConfig: { iceServers: [] } }, room)
const title = joined.makeAction<string>('title', { onMessage: report })
joined.onPeerJoin = (peerId) => {
  if (shares !== null) void title.send(shares, { target: peerId })
}
if (shares !== null) report(shares)
