import { defaultKeymap } from '@codemirror/commands'
import { EditorView, keymap, placeholder } from '@codemirror/view'
import { yCollab, yUndoManagerKeymap } from 'y-codemirror.next'
import type { Text } from 'yjs'

/** Appends an editor of `text` to `parent`. It shows `hint` while the text is empty. */
export function openEditor(text: Text, parent: HTMLElement, hint: string): EditorView {
  return new EditorView({
    parent,
    doc: `${text}`,
    selection: { anchor: text.length },
    extensions: [
      // With `provider.awareness` in place of null, the editor shows the cursors of the other pages.
      yCollab(text, null),
      keymap.of([...yUndoManagerKeymap, ...defaultKeymap]),
      placeholder(hint),
      EditorView.lineWrapping,
      EditorView.contentAttributes.of({ 'aria-label': 'Note' }),
    ],
  })
}
