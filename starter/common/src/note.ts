import { defaultKeymap } from '@codemirror/commands'
import { EditorView, keymap, placeholder } from '@codemirror/view'
import type { Room } from 'comity'
import { nameRoom } from 'comity/app'
import { ComityProvider } from 'comity/yjs'
import { yCollab, yUndoManagerKeymap } from 'y-codemirror.next'
import { Doc } from 'yjs'

/** A shared text: all pages may type at once, also offline. Returns a function that closes the editor. */
export function showNote(room: Room, parent: HTMLElement): () => void {
  const doc = new Doc()
  const provider = new ComityProvider(room, 'note', doc)
  provider.on('error', console.warn)
  // The note's first line names the room in the bar's menu.
  doc.on('update', () => nameRoom(room, /\S.{0,60}/.exec(`${doc.getText()}`)?.[0] ?? ''))
  const editor = new EditorView({
    parent,
    extensions: [
      // With `provider.awareness` in place of null, the editor shows the cursors of the other pages.
      yCollab(doc.getText(), null),
      keymap.of([...yUndoManagerKeymap, ...defaultKeymap]),
      placeholder('Everyone in this room sees what you type'),
      EditorView.lineWrapping,
      EditorView.contentAttributes.of({ 'aria-label': 'Note' }),
    ],
  })
  return () => {
    editor.destroy()
    provider.destroy()
  }
}
