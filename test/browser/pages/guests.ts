/** A member that serves guests, or a guest, with a title and a text in CodeMirror. */
import { EditorView } from '@codemirror/view'
import { yCollab } from 'y-codemirror.next'
import * as Y from 'yjs'
import { type Guests, serveGuests, type Visit, visit } from '../../../src/guests/index.js'
import { join, type Room } from '../../../src/index.js'
import { nostr } from '../../../src/nostr/index.js'
import { ComityProvider, GuestProvider } from '../../../src/yjs/index.js'

export interface Meeting {
  readonly signaling: string
  /** `signaling` is the URL of a Nostr relay. */
  readonly isNostr?: boolean
  readonly serverRelay?: boolean
  /** A member's `token`. */
  readonly pass?: string
}

declare global {
  interface Window {
    stage: { room: Room; guests: Guests; table: Visit; text: Y.Text; waits: string[]; errors: string[] }
    serve(secret: string, meeting: Meeting): Promise<void>
    enter(ticket: string, meeting: Meeting): Promise<void>
  }
}

const stage = { waits: [], errors: [] } as unknown as Window['stage']
const onError = (error: Error): unknown => stage.errors.push(`${error.name} ${Reflect.get(error, 'reason')}`)
const optionsOf = ({ signaling, isNostr, serverRelay = true, pass }: Meeting) => ({
  signaling: isNostr ? nostr({ relays: [signaling] }) : signaling,
  serverRelay,
  ...(pass && { token: () => pass }),
})

function showEditor(provider: ComityProvider | GuestProvider, name: string, isEditable: boolean): void {
  const text = provider.doc.getText('text')
  stage.text = text
  provider.awareness.setLocalStateField('user', { name, color: name === 'Member' ? '#1d6fd1' : '#b3541e' })
  const extensions = [yCollab(text, provider.awareness), EditorView.editable.of(isEditable)]
  new EditorView({ doc: text.toString(), extensions, parent: document.body })
}

window.stage = stage

window.serve = async (secret, meeting) => {
  stage.room = await join('minutes', { secret, ...optionsOf(meeting) })
  stage.guests = serveGuests(stage.room, { onError })
  const provider = new ComityProvider(stage.room, 'text', new Y.Doc())
  stage.guests.share('title', stage.room.variable('title'))
  stage.guests.shareDocument('text', provider, { mayEdit: ({ role }) => role === 'author' })
  await provider.loaded
  showEditor(provider, 'Member', true)
}

window.enter = async (ticket, meeting) => {
  stage.table = await visit(ticket, {
    ...optionsOf(meeting),
    onError,
    onWaiting: ({ reason }) => stage.waits.push(reason),
  })
  stage.table.observe<string>('title').subscribe((title = '') => {
    document.title = title
  })
  const provider = new GuestProvider(stage.table, 'text', new Y.Doc())
  await provider.loaded
  showEditor(provider, stage.table.role, provider.mayEdit)
}
