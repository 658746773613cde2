/** The README's sample in `first-visit.ts`: a bound form behind the question for a name. */
import { openRoom } from 'comity/app'
import { bind } from 'comity/forms'
import { offer } from './first-room.js'

const room = await openRoom('first', { askName: true })
const form = document.body.appendChild(document.createElement('form'))
form.innerHTML = '<input name="note" aria-label="Note">'
bind(form, room, 'report/')
offer(room)
