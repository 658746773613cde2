import { defaultKeymap } from '@codemirror/commands'
import { EditorView, keymap, placeholder } from '@codemirror/view'
import type { Room } from 'comity'
import { ComityProvider } from 'comity/yjs'
import { yCollab, yUndoManagerKeymap } from 'y-codemirror.next'
import { Doc } from 'yjs'
import { nameRoom } from './rooms.ts'

/** A shared text: all pages may type at once, also offline. Returns a function that closes the editor. */
export function showNote(room: Room, parent: HTMLElement): () => void {
  const doc = new Doc()
  const provider = new ComityProvider(room, 'note', doc)
  provider.on('error', console.warn)
  const secret = location.hash.slice(1)
  // The note's first line names the room in this browser's list.
  doc.on('update', () => nameRoom(secret, /\S.{0,60}/.exec(`${doc.getText()}`)?.[0] ?? ''))
  const editor = new EditorView({
    parent,
    extensions: [
      // With `provider.awareness` in place of null, the editor shows the cursors of the other pages.
      yCollab(doc.getText(), null),
      keymap.of([...yUndoManagerKeymap, ...defaultKeymap]),
      placeholder('Every page in this room sees what you type'),
      EditorView.lineWrapping,
      EditorView.contentAttributes.of({ 'aria-label': 'Note' }),
    ],
  })
  return () => {
    editor.destroy()
    provider.destroy()
  }
}
