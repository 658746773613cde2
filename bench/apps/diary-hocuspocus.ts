/** The document of `diary-comity.ts` at a Hocuspocus server. */
// @ts-expect-error: the package is installed only for a run
import { HocuspocusProvider } from '@hocuspocus/provider'
import { Doc } from 'yjs'
import { addEntry, addParagraphs, until, whenCurrent } from './diary.js'
import { report, room, server } from './visit.js'

const doc = new Doc()
const provider = new HocuspocusProvider({ url: server, name: room, document: doc })

globalThis.diary = {
  arrival: { shown: await whenCurrent(doc) },
  async write(letters) {
    addParagraphs(doc, letters)
    addEntry(doc)
    doc.getMap('store').set('lastVisit', doc.getText().length)
    await until(() => provider.synced && !provider.hasUnsyncedChanges)
  },
  leave: async () => provider.destroy(),
}
report('arrived')
