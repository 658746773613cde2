/** The page of `traffic.ts`: it saves one key, and then rests. Its address ends in that of the server. */
import { createSecret, join } from 'comity'
import { mailbox, observeSaving } from 'comity/mailbox'

const signaling = location.hash.slice(1)
const secret = await createSecret('lone')
const room = await join('lone', { secret, signaling, mailbox: mailbox(signaling) })
await room.store.set('note', 'hello')
observeSaving(room).subscribe(({ state }) => {
  document.title = state
})
