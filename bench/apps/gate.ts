/** The page of `large-store.ts`: a gate that keeps its admitted tickets in the store, or in Yjs with `y-indexeddb`. */
import { join } from 'comity'
import { IndexeddbPersistence } from 'y-indexeddb'
import { Doc } from 'yjs'

export type Library = keyof typeof libraries

/** Stores tickets in one transaction, and resolves when the page shows them. */
type Admit = (keys: readonly string[]) => Promise<unknown>

const admission = { gate: 'north', seat: 17 }
let shown = 0
let admit: Admit

function show({ size }: { size: number }): void {
  shown = size
  document.body.textContent = `${size} admitted`
}

const libraries = {
  async Comity(name: string): Promise<Admit> {
    const { store } = await join(name)
    const tickets = store.observeAll('ticket/')
    tickets.subscribe(show)
    await tickets.loaded
    return (keys) => store.transact({ then: keys.map((set) => ({ set, value: admission })) })
  },
  async Yjs(name: string): Promise<Admit> {
    const doc = new Doc()
    const tickets = doc.getMap('tickets')
    tickets.observe(() => show(tickets))
    await new IndexeddbPersistence(name, doc).whenSynced
    return async (keys) => doc.transact(() => keys.map((key) => tickets.set(key, admission)))
  },
}

const page = {
  /** Resolves with the number of tickets, once the page shows them. */
  async open(library: Library, name: string): Promise<number> {
    admit = await libraries[library](name)
    return shown
  },
  /** Admits random tickets in `times` transactions of `each`, with a `pause` after each one, ms. */
  async admit(times: number, each: number, pause: number): Promise<void> {
    for (let i = 0; i < times; i++) {
      await admit(Array.from({ length: each }, () => `ticket/${crypto.randomUUID().slice(-12)}`))
      await new Promise((resolve) => setTimeout(resolve, pause))
    }
  },
}

declare global {
  var gate: typeof page
}
globalThis.gate = page
