import { defaultKeymap } from '@codemirror/commands'
import { EditorView, keymap, placeholder } from '@codemirror/view'
import { useRoom } from 'comity/react'
import { ComityProvider } from 'comity/yjs'
import { type ReactNode, useEffect, useRef } from 'react'
import { yCollab, yUndoManagerKeymap } from 'y-codemirror.next'
import { Doc } from 'yjs'
import { hueOf, type Tell } from './room'

/** The text of the note. All people can write at once, also offline. */
export function Editor({ name, tell }: { name: string; tell: Tell }): ReactNode {
  const room = useRoom()
  const parent = useRef<HTMLDivElement>(null)
  useEffect(() => {
    const doc = new Doc()
    const provider = new ComityProvider(room, 'note', doc)
    provider.on('error', tell)
    const [color, colorLight] = [`hsl(${hueOf(name)} 65% 35%)`, `hsl(${hueOf(name)} 65% 35% / 20%)`]
    provider.awareness.setLocalStateField('user', { name, color, colorLight })
    const view = new EditorView({
      parent: parent.current as HTMLElement,
      extensions: [
        yCollab(doc.getText('text'), provider.awareness),
        keymap.of([...yUndoManagerKeymap, ...defaultKeymap]),
        placeholder('Write here…'),
        EditorView.lineWrapping,
        EditorView.contentAttributes.of({ 'aria-label': 'Text' }),
      ],
    })
    return () => {
      view.destroy()
      doc.destroy()
    }
  }, [room, name, tell])
  return <div className="editor" ref={parent} />
}
