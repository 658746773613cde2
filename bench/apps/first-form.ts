/** The bound form of `first-visit.ts`. */
import { openRoom } from 'comity/app'
import { bind } from 'comity/forms'
import { offer } from './first-room.js'

const room = await openRoom('first')
const form = document.body.appendChild(document.createElement('form'))
form.innerHTML = '<input name="note" aria-label="Note">'
bind(form, room, 'report/')
offer(room)
