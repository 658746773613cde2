/** A plain form, bound without options. The query has `server`, and may have `name`. */
import { openRoom } from '../../../src/app/index.js'
import { bind } from '../../../src/forms/index.js'

// A browser's offline mode leaves WebRTC alone, so all goes through the server's relay.
Reflect.deleteProperty(window, 'RTCPeerConnection')
const query = new URLSearchParams(location.search)
const room = await openRoom('merging', {
  server: query.get('server') ?? '',
  askName: query.has('name') && (() => ({ name: query.get('name') ?? '' })),
})
bind(document.forms[0] as HTMLFormElement, room, 'f/')
window.forms = { room, apps: {} }
