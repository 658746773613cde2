/** Shares one value in a Yjs document. */
import { WebrtcProvider } from 'y-webrtc'
import { Doc } from 'yjs'
import { report, room, server, shares } from './visit.js'

const doc = new Doc()
// Both are named, since the defaults of both are public servers.
new WebrtcProvider(room, doc, { signaling: [server], peerOpts: { config: { iceServers: [] } } })
const values = doc.getMap('values')
values.observe(() => report(values.get('title')))
if (shares !== null) values.set('title', shares)
