import { defaultKeymap } from '@codemirror/commands'
import { EditorView, keymap, placeholder } from '@codemirror/view'
import { colorOf, observePeople } from 'comity/app'
import { useRoom } from 'comity/react'
import { ComityProvider } from 'comity/yjs'
import { type ReactNode, useEffect, useRef } from 'react'
import { yCollab, yUndoManagerKeymap } from 'y-codemirror.next'
import { Doc } from 'yjs'
import type { Tell } from './note'

/** The text of the note. All people can write at once, also offline. */
export function Editor({ tell }: { tell: Tell }): ReactNode {
  const room = useRoom()
  const parent = useRef<HTMLDivElement>(null)
  useEffect(() => {
    const doc = new Doc()
    const provider = new ComityProvider(room, 'note', doc)
    provider.on('error', tell)
    const stop = observePeople(room).subscribe((people) => {
      provider.awareness.setLocalStateField('user', { name: people.get(room.user)?.name, ...colorsOf(room.user) })
    })
    let view: EditorView | undefined
    // The editor takes no typing before this browser's copy is in the document.
    provider.loaded.then(() => {
      if (!doc.isDestroyed) view = createView(provider, parent.current as HTMLElement)
    }, tell)
    return () => {
      stop()
      view?.destroy()
      doc.destroy()
    }
  }, [room, tell])
  return <div className="editor" ref={parent} />
}

/** The colours of a person's cursor and selection. The second one has an opacity of 20%. */
function colorsOf(user: string): { color: string; colorLight: string } {
  return { color: colorOf(user), colorLight: `${colorOf(user)}33` }
}

function createView({ doc, awareness }: ComityProvider, parent: HTMLElement): EditorView {
  const text = doc.getText('text')
  return new EditorView({
    parent,
    doc: text.toString(),
    extensions: [
      yCollab(text, awareness),
      keymap.of([...yUndoManagerKeymap, ...defaultKeymap]),
      placeholder('Write here…'),
      EditorView.lineWrapping,
      EditorView.contentAttributes.of({ 'aria-label': 'Text' }),
    ],
  })
}
