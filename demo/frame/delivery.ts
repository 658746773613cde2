/** Says in the status line whether this page's work has reached the mailbox, where absent people find it. */
import type { Room } from '../../src/index.js'
import { observeMailbox } from '../../src/mailbox/index.js'
import { byId, setText } from './dom.js'
import type { Person } from './person.js'

const words = {
  reading: 'Loading…',
  sending: 'Saving…',
  current: 'Saved',
  unreachable: 'Absent people will not see new work yet',
  refused: 'The server does not store this room',
  unused: '',
}

/** Follows the room for the life of the page. Shows nothing in a room without a mailbox. */
export function showDelivery(room: Room<Person>): void {
  const element = byId('delivery', HTMLElement)
  const mailbox = observeMailbox(room)
  const render = (): void => {
    const { state, error } = mailbox.current
    setText(element, words[state === 'current' && room.unsaved.current > 0 ? 'sending' : state])
    element.title = error?.message ?? ''
  }
  mailbox.subscribe(render)
  room.unsaved.subscribe(render)
}
