/**
 * A rich text whose sections are locked. Each section is a Tiptap editor on its own fragment of one
 * Yjs document. A page holds a section's lock while the focus is in it, and flushes before the
 * release, so the next holder begins with all edits of the last one.
 */
import { Editor } from '@tiptap/core'
import { Collaboration } from '@tiptap/extension-collaboration'
import { CollaborationCaret } from '@tiptap/extension-collaboration-caret'
import { UniqueID } from '@tiptap/extension-unique-id'
import { StarterKit } from '@tiptap/starter-kit'
import type { Room } from 'comity'
import type { ComityProvider } from 'comity/yjs'

export interface Section {
  /** Names the fragment and the lock. `room.locks.observe(name)` has the holder's name in `attributes`. */
  name: string
  /** Gets the editor. The focus may move to a toolbar inside it without a release. */
  element: HTMLElement
  /** Shown at the caret. The color has the form `#rrggbb`. */
  user: { name: string; color: string }
  /** The lock was lost or refused, or the flush has failed. The section is read-only until the next click. */
  onError(error: unknown): void
}

/** Shows a section, which is read-only except while this page holds its lock. `destroy()` of the editor ends it. */
export function openSection(room: Room, provider: ComityProvider, { name, element, user, onError }: Section): Editor {
  const editor = new Editor({
    element,
    editable: false,
    // Without a tab index a read-only editor cannot get the focus.
    editorProps: { attributes: { tabindex: '0', role: 'textbox', 'aria-label': name } },
    extensions: [
      // Collaboration has its own undo. Every page would add a trailing node, also without the lock.
      StarterKit.configure({ undoRedo: false, trailingNode: false }),
      Collaboration.configure({ document: provider.doc, field: name }),
      CollaborationCaret.configure({ provider, user }),
      UniqueID.configure({ types: ['heading', 'paragraph'] }),
    ],
  })

  /** Waits for the lock, and lets the person edit until `left` aborts. Rejects if the lock is lost. */
  async function takeTurn(left: AbortSignal): Promise<void> {
    await using lock = await room.locks.acquire(name, { signal: left, attributes: user.name })
    const ending = new AbortController()
    const over = ending.signal
    for (const signal of [left, lock.signal]) {
      if (signal.aborted) ending.abort()
      signal.addEventListener('abort', () => ending.abort(), { signal: over })
    }
    // The last holder's flush may have missed a page that has only just opened the document.
    await Promise.race([new Promise((resolve) => provider.once('synced', resolve)), aborted(over)])

    // An `unsure` lock may have another holder already.
    const follow = () => editor.setEditable(lock.state === 'held' && !over.aborted)
    lock.addEventListener('statechange', follow, { signal: over })
    follow()
    await aborted(over)
    follow()
    await provider.flush({ signal: lock.signal })
  }

  let turn: AbortController | null = null
  function enter(): void {
    if (turn) return
    const own = new AbortController()
    turn = own
    takeTurn(own.signal).catch((error: unknown) => {
      if (turn === own) turn = null
      if (error !== own.signal.reason) onError(error)
    })
  }
  function leave(): void {
    turn?.abort()
    turn = null
  }

  function onFocusOut({ relatedTarget }: FocusEvent): void {
    // A switch to another window keeps the active element, and so the lock.
    if (!element.contains((relatedTarget as Node | null) ?? document.activeElement)) leave()
  }
  element.addEventListener('focusout', onFocusOut)
  editor.view.dom.addEventListener('click', enter)
  return editor.on('focus', enter).on('destroy', () => {
    element.removeEventListener('focusout', onFocusOut)
    leave()
  })
}

function aborted(signal: AbortSignal): Promise<unknown> {
  return new Promise((resolve) => (signal.aborted ? resolve(null) : signal.addEventListener('abort', resolve)))
}
