/** The app of `first-yjs.ts` at a Hocuspocus server. */
// @ts-expect-error: the package is installed only for a run
import { HocuspocusProvider } from '@hocuspocus/provider'
import { Doc } from 'yjs'
import { showNote } from './first-page.js'

if (location.hash === '#new') history.replaceState(null, '', `#${crypto.randomUUID()}`)
const doc = new Doc()
const note = doc.getText()
const provider = new HocuspocusProvider({ url: `wss://${location.host}/signal`, name: location.hash, document: doc })
const show = showNote((text) => note.insert(0, text))
note.observe(() => show(`${note}`))
globalThis.firstPage = {
  fill: (texts) => doc.getArray('more').push(texts),
  isSaved: () => provider.synced && !provider.hasUnsyncedChanges,
}
