/** The room of `roomsOf` in `first-visit.ts`. */
import { roomsOf } from 'comity/app'
import { showNote } from './first-page.js'
import { offer } from './first-room.js'

const rooms = roomsOf('first', { link: (invite) => `#note=${invite}` })
if (location.hash === '#new') history.replaceState(null, '', (await rooms.create()).link)
const room = await rooms.open(location.hash.slice('#note='.length))
const show = showNote((text) => room.store.set('note', text))
room.store.observe<string>('note').subscribe((note) => show(note?.value))
offer(room)
