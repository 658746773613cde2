/** An app with the bar, a key and a Yjs text. It fetches the test's commands from the address in its query. */
import { Doc } from 'yjs'
import { openRoom } from '../../../src/app/index.js'
import { ComityProvider } from '../../../src/yjs/index.js'

const commands = String(new URLSearchParams(location.search).get('commands'))
const room = await openRoom('notes', { server: false })
const doc = new Doc()
const [text, provider] = [doc.getText(), new ComityProvider(room, 'notes', doc)]
const field = document.querySelector('input') as HTMLInputElement
const errors: string[] = []
provider.on('error', ({ message }) => errors.push(message))
await Promise.all([room.ready, provider.loaded])
let changes = 0
room.addEventListener('statuschange', () => changes++)

const dialog = () => document.querySelector('[data-comity-bar]')?.shadowRoot?.querySelector('dialog:modal')

const app = {
  /** Resolves with false if the field is inert, and else when the disk has the text. */
  async type(more: string): Promise<boolean> {
    field.focus()
    if (document.activeElement !== field) return false
    text.insert(text.length, more)
    await Promise.all([room.store.set('key', text.toString()), provider.flush()])
    return true
  },
  state: () => ({ status: room.status, changes, peerId: room.peerId, dialog: dialog()?.textContent ?? null, errors }),
  read: async () => [text.toString(), (await room.store.get('key'))?.value],
  /** By the dialog's button, if there is one. */
  reload(): void {
    const button = dialog()?.querySelector('button')
    setTimeout(() => (button ? button.click() : location.reload()))
  },
}

export type Background = typeof app
Object.assign(window, { kit: app })

/** Each request has the result of the last command, and is answered with the next. */
async function obey(result: object | null): Promise<void> {
  const command = await fetch(commands, { method: 'POST', body: JSON.stringify(result) })
    .then((response) => response.json() as Promise<[keyof Background, string]>)
    .catch(() => null)
  if (!command) return void setTimeout(obey, 100, null)
  const [name, argument] = command
  const done = await Promise.resolve(app[name](argument)).then(
    (value) => ({ value }),
    (error) => ({ error: String(error) }),
  )
  if (name !== 'reload') void obey(done)
}
void obey(null)
