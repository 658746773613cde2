import { defaultKeymap } from '@codemirror/commands'
import { EditorState } from '@codemirror/state'
import { EditorView, keymap, placeholder } from '@codemirror/view'
import type { ComityProvider, GuestProvider } from 'comity/yjs'
import { type ReactNode, useEffect, useRef } from 'react'
import { yCollab, yUndoManagerKeymap } from 'y-codemirror.next'

/** The text. All members can write at once, also offline. */
export function Editor({
  provider,
  isEditable,
}: {
  provider: ComityProvider | GuestProvider
  isEditable: boolean
}): ReactNode {
  const parent = useRef<HTMLDivElement>(null)
  useEffect(() => {
    const text = provider.doc.getText('text')
    const view = new EditorView({
      parent: parent.current as HTMLElement,
      doc: text.toString(),
      extensions: [
        yCollab(text, provider.awareness),
        isEditable
          ? [keymap.of([...yUndoManagerKeymap, ...defaultKeymap]), placeholder('Write here, or paste a photo…')]
          : [EditorView.editable.of(false), EditorState.readOnly.of(true)],
        EditorView.lineWrapping,
        EditorView.contentAttributes.of({ 'aria-label': 'Text' }),
      ],
    })
    return () => view.destroy()
  }, [provider, isEditable])
  return <div className="card editor" ref={parent} />
}
