/** The variable of `first-visit.ts`. */
import { openRoom } from 'comity/app'
import { showNote } from './first-page.js'
import { offer } from './first-room.js'

const room = await openRoom('first')
const note = room.variable<string>('note')
const show = showNote((text) => note.set(text))
note.subscribe((text) => show(text))
offer(room)
