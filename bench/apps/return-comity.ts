/** The app of `return.ts`: one text, in the kind of state that the benchmark names. */
import type { Room } from 'comity'
import { observeSummary, openRoom } from 'comity/app'
import { type Kind, paragraphs, type ReturnPage, reach } from './return-page.js'

type Open = (room: Room) => Partial<ReturnPage> & Pick<ReturnPage, 'write'>

const kinds: Record<Kind, () => Promise<Open>> = {
  store: async () => (room) => {
    room.store.observe<string>('note').subscribe((note) => reach(note?.value))
    void room.locks.acquire('desk').then((lock) => {
      reach('decided')
      return lock.release()
    })
    return { write: (text) => room.store.set('note', text) }
  },
  async bind() {
    const { bind } = await import('comity/forms')
    return (room) => {
      const field = document.body.appendChild(document.createElement('input'))
      bind(field, room, 'note')
      // No event tells that the binding has drawn.
      setInterval(() => reach(field.value), 4)
      return { write: (text) => room.store.set('note', text) }
    }
  },
  async document() {
    const [{ ComityProvider }, { Doc }] = await Promise.all([import('comity/yjs'), import('yjs')])
    return (room) => {
      const { doc } = new ComityProvider(room, 'minutes', new Doc())
      const notes = doc.getMap<string>('notes')
      notes.observe(() => reach(notes.get('note')))
      return { write: (text) => notes.set('note', text), fill: (bytes) => doc.getArray('more').push(paragraphs(bytes)) }
    }
  },
  variables: async () => (room) => {
    const note = room.variable<string>('note')
    note.subscribe((text) => reach(text))
    return {
      write: (text) => note.set(text),
      fill: (bytes) => Promise.all(paragraphs(bytes).map((text, i) => room.variable<string>(`more/${i}`).set(text))),
    }
  },
  async game() {
    const { replicate } = await import('comity/reducer')
    return (room) => {
      const game = replicate<string, string>(room, 'game', { initial: '', reduce: (_state, text) => text })
      game.subscribe((text) => reach(text))
      return { write: game.dispatch }
    }
  },
}

const [room, open] = await Promise.all([openRoom('return'), kinds[returnKind]()])
room.addEventListener('reset', ({ detail }) => reach(detail.cause))
const summary = observeSummary(room)
summary.subscribe(() => {})
globalThis.returnPage = {
  fill: (bytes) => Promise.all(paragraphs(bytes).map((text, i) => room.store.set(`more/${i}`, text))),
  isSaved: () => room.status === 'ready' && room.unsaved.current === 0 && summary.current.state === 'saved',
  members: () => room.members.current.length,
  ...open(room),
}
