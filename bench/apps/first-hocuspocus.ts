/** The app of `first-store.ts` at a Hocuspocus server. */
// @ts-expect-error: the package is installed only for a run
import { HocuspocusProvider } from '@hocuspocus/provider'
import { Doc } from 'yjs'

if (location.hash === '#new') history.replaceState(null, '', `#${crypto.randomUUID()}`)
const doc = new Doc()
const store = doc.getMap<string>('store')
const provider = new HocuspocusProvider({ url: `wss://${location.host}/signal`, name: location.hash, document: doc })
const field = document.body.appendChild(document.createElement('input'))
const line = document.body.appendChild(document.createElement('p'))
field.ariaLabel = 'Note'
field.oninput = () => store.set('note', field.value)
store.observe(() => {
  line.textContent = store.get('note') ?? ''
})
provider.on('unsyncedChanges', () => {
  document.title = provider.hasUnsyncedChanges || !store.has('note') ? 'saving' : 'saved'
})
