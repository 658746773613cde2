/** The Yjs text of `first-visit.ts`. */
import { openRoom } from 'comity/app'
import { ComityProvider } from 'comity/yjs'
import { Doc } from 'yjs'
import { showNote } from './first-page.js'
import { offer } from './first-room.js'

const room = await openRoom('first')
const note = new ComityProvider(room, 'note', new Doc()).doc.getText()
const show = showNote((text) => note.insert(0, text))
note.observe(() => show(`${note}`))
offer(room)
