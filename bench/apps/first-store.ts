/** The store app of `first-visit.ts`: a field that shows one key, and a lock. */
import { openRoom } from 'comity/app'
import { showNote } from './first-page.js'
import { offer } from './first-room.js'

const room = await openRoom('first')
const show = showNote((text) => room.store.set('note', text))
room.store.observe<string>('note').subscribe((note) => show(note?.value))
void room.locks.request('desk', () => console.log('reached lock'))
offer(room)
