/** A Yjs document in CodeMirror, for a tab of `room.html`. */
import { EditorView } from '@codemirror/view'
import { yCollab } from 'y-codemirror.next'
import * as Y from 'yjs'
import type { StorageError } from '../../../src/index.js'
import { ComityProvider, type ProviderOptions } from '../../../src/yjs/index.js'

export interface Notes {
  readonly doc: Y.Doc
  readonly provider: ComityProvider
  /** The name and the reason of each `error` event. */
  readonly errors: string[]
  /** The text when `loaded` resolved. */
  readonly stored: string
}

declare global {
  interface Window {
    notes: Notes
    /** The durability of each finished write of a document, how many of the next ones are aborted, and the last one's database. */
    disk: { readonly written: string[]; aborts: number; last?: IDBDatabase }
    openNotes(user: string, options?: Pick<ProviderOptions, 'persist'>): Promise<void>
  }
}

window.disk = { written: [], aborts: 0 }
const { transaction } = IDBDatabase.prototype
IDBDatabase.prototype.transaction = function (...args: Parameters<IDBDatabase['transaction']>) {
  const begun = transaction.apply(this, args)
  if (!this.name.includes('yjs') || begun.mode !== 'readwrite') return begun
  window.disk.last = this
  begun.addEventListener('complete', () => window.disk.written.push(begun.durability))
  if (window.disk.aborts-- > 0) queueMicrotask(() => begun.abort())
  return begun
}

window.openNotes = async (user, options) => {
  const doc = new Y.Doc()
  const text = doc.getText('text')
  const provider = new ComityProvider(window.kit.room, 'notes', doc, options)
  const errors: string[] = []
  provider.on('error', (error) => errors.push(`${error.name} ${(error as StorageError).reason}`))
  provider.awareness.setLocalStateField('user', { name: user, color: '#1d6fd1' })
  await provider.loaded
  window.notes = { doc, provider, errors, stored: text.toString() }
  new EditorView({ doc: text.toString(), extensions: [yCollab(text, provider.awareness)], parent: document.body })
}
