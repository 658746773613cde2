/** The starter's editor in a private room. The address has `server`, the number of `keys`, and perhaps `versions`. */
import { Doc } from 'yjs'
import { createSecret, join } from '../../src/index.js'
import { mailbox } from '../../src/mailbox/index.js'
import { keepVersions } from '../../src/versions/index.js'
import { ComityProvider } from '../../src/yjs/index.js'
import { openEditor } from '../../starter/common/src/editor.js'

/** The keys of one transaction, which takes at most 128. */
const keysAtOnce = 100

const query = new URLSearchParams(location.hash.slice(1))
const server = query.get('server') ?? ''
const secret = await createSecret('typist')
const room = await join('typist', {
  secret,
  create: true,
  signaling: server,
  mailbox: mailbox(server),
})
for (let first = 0; first < Number(query.get('keys')); first += keysAtOnce) {
  const then = Array.from({ length: keysAtOnce }, (_, i) => ({
    set: `card/${crypto.randomUUID()}`,
    value: { title: `Card ${first + i} of the board`, done: false, column: 'todo', order: first + i },
  }))
  await room.store.transact({ then })
}
const text = new ComityProvider(room, 'note', new Doc()).doc.getText()
text.insert(0, 'A line of the note, which has one page.\n'.repeat(75))
const versions = query.has('versions') ? keepVersions(room) : undefined
await versions?.ready
Object.assign(globalThis, { versions })
openEditor(text, document.body, '').focus()
