/** Stands for the databases in which `y-indexeddb` keeps a browser's Yjs documents. It needs no Yjs. */
import type { CopiedDocument, DocumentCopies, OpenCopy } from '../../client/documents/documents.js'
import type { Thread } from './thread.js'

/** The time of a transaction, ms. A page that dies meanwhile has not stored its update. */
const transactionTakes = 5

export class SimDocuments {
  /** By the name of a document, its updates. */
  readonly stored: Map<string, readonly Uint8Array[]> = new Map()

  /** The copies as the page on this thread has them. */
  of(thread: Thread): DocumentCopies {
    const later = <T>(run: () => T): Promise<T> =>
      new Promise((resolve) => thread.post(transactionTakes, 'stored document', () => resolve(run())))
    const read = (name: string): readonly Uint8Array[] => this.stored.get(name) ?? []
    return {
      names: () => later(() => [...this.stored.keys()]),
      read: (name) => later(() => read(name)),
      add: (name, updates) => later(() => void this.stored.set(name, [...read(name), ...updates])),
    }
  }

  /** As `StoredCopy` of `comity/yjs` on a disk without faults. */
  open(thread: Thread, { name, doc, state, apply, countUnsaved }: CopiedDocument): OpenCopy {
    const copies = this.of(thread)
    const origin = {}
    let isOpen = true
    let written = copies.add(name, [state])
    const store = (update: Uint8Array, from: unknown): void => {
      if (from !== origin) written = copies.add(name, [update])
    }
    const save = (): Promise<void> => Promise.resolve().then(() => written)
    doc.on('update', store)
    return {
      origin,
      loaded: copies.read(name).then((updates) => (isOpen ? apply(updates, origin) : undefined)),
      edited: () => void (isOpen && save().then(countUnsaved())),
      save,
      close: () => {
        isOpen = false
        doc.off('update', store)
      },
    }
  }
}
