/** The app of `first-hocuspocus.ts` for a return. The browser keeps a copy, and the socket opens beside its load. */
// @ts-expect-error: the package is installed only for a run
import { HocuspocusProvider, HocuspocusProviderWebsocket } from '@hocuspocus/provider'
import { IndexeddbPersistence } from 'y-indexeddb'
import { Doc } from 'yjs'
import { showNote } from './first-page.js'

if (location.hash === '#new') history.replaceState(null, '', `#${crypto.randomUUID()}`)
const websocketProvider = new HocuspocusProviderWebsocket({ url: `wss://${location.host}/signal` })
const doc = new Doc()
const note = doc.getText()
const show = showNote((text) => note.insert(0, text))
note.observe(() => show(`${note}`))
await new IndexeddbPersistence(location.hash, doc).whenSynced
const provider = new HocuspocusProvider({ websocketProvider, name: location.hash, document: doc })
provider.attach()
globalThis.firstPage = {
  fill: (texts) => doc.getArray('more').push(texts),
  isSaved: () => provider.synced && !provider.hasUnsyncedChanges,
}
