/** The page of `own-writes.ts`: it moves one of many boxes, and takes the time until it shows the move. */
import { join } from 'comity'
import { IndexeddbPersistence } from 'y-indexeddb'
import { Doc } from 'yjs'

export type Way = keyof typeof ways

/** Moves the first box, and resolves when the library has saved that. */
type Move = (x: number) => Promise<unknown>
type Box = { x: number }

/** The keys of one transaction, below its limit of 128. */
const fillStep = 100
let onShown = (_x: number | undefined): void => {}

function show(box: Box | undefined): void {
  document.body.textContent = `at ${box?.x}`
  onShown(box?.x)
}

async function inStore(keys: readonly string[], optimistic: boolean): Promise<Move> {
  const { store } = await join(crypto.randomUUID())
  for (let at = 0; at < keys.length; at += fillStep)
    await store.transact({ then: keys.slice(at, at + fillStep).map((set) => ({ set, value: { x: 0 } })) })
  const view = store.observeAll<Box>('box/', { optimistic })
  view.subscribe((all) => show(all.get('box/0')?.value))
  await view.loaded
  return (x) => store.update<Box>('box/0', (box) => ({ ...box, x }))
}

const ways = {
  'an optimistic view': (keys: readonly string[]): Promise<Move> => inStore(keys, true),
  'a plain view': (keys: readonly string[]): Promise<Move> => inStore(keys, false),
  async Yjs(keys: readonly string[]): Promise<Move> {
    const doc = new Doc()
    const map = doc.getMap<Box>('boxes')
    await new IndexeddbPersistence(crypto.randomUUID(), doc).whenSynced
    doc.transact(() => keys.map((key) => map.set(key, { x: 0 })))
    map.observe(() => show(map.get('box/0')))
    return async (x) => map.set('box/0', { x })
  },
}

/** Resolves with the time from each call until the page's text has changed, ms. */
async function measure(way: Way, keys: number, moves: number): Promise<number[]> {
  const move = await ways[way](Array.from({ length: keys }, (_, i) => `box/${i}`))
  const samples: number[] = []
  for (let x = 1; x <= moves; x++) {
    await new Promise(requestAnimationFrame)
    const shown = new Promise<number>((resolve) => {
      onShown = (now) => now === x && resolve(performance.now())
    })
    const calledAt = performance.now()
    await move(x)
    samples.push((await shown) - calledAt)
  }
  return samples
}

declare global {
  var timeMoves: typeof measure
}
globalThis.timeMoves = measure
