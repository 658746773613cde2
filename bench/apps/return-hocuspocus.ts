/** The document of `return-comity.ts` at a Hocuspocus server. The browser keeps a copy, and the socket opens beside its load. */
// @ts-expect-error: the package is installed only for a run
import { HocuspocusProvider, HocuspocusProviderWebsocket } from '@hocuspocus/provider'
import { IndexeddbPersistence } from 'y-indexeddb'
import { Doc } from 'yjs'
import { paragraphs, reach } from './return-page.js'

if (location.hash === '#new') history.replaceState(null, '', `#${crypto.randomUUID()}`)
const websocketProvider = new HocuspocusProviderWebsocket({ url: `wss://${location.host}/signal` })
const doc = new Doc()
const notes = doc.getMap<string>('notes')
notes.observe(() => reach(notes.get('note')))
await new IndexeddbPersistence(location.hash, doc).whenSynced
const provider = new HocuspocusProvider({ websocketProvider, name: location.hash, document: doc })
provider.attach()
const isSaved = (): boolean => provider.synced && !provider.hasUnsyncedChanges
// A write that rests on the newest state is the nearest thing to a lock.
provider.on('synced', () => notes.set('desk', crypto.randomUUID()))
provider.on('unsyncedChanges', () => isSaved() && reach('decided'))
globalThis.returnPage = {
  fill: (bytes) => doc.getArray('more').push(paragraphs(bytes)),
  write: (text) => notes.set('note', text),
  isSaved,
}
