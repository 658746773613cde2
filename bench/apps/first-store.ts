/** The store app of `first-visit.ts`: a field that shows one key. */
import { observeSummary, openRoom } from 'comity/app'

const room = await openRoom('first')
const field = document.body.appendChild(document.createElement('input'))
const line = document.body.appendChild(document.createElement('p'))
field.ariaLabel = 'Note'
field.oninput = () => room.store.set('note', field.value)
room.store.observe<string>('note').subscribe((note) => {
  line.textContent = note?.value ?? ''
})
observeSummary(room).subscribe(({ state }) => {
  document.title = state
})
