/** The page of `waiting-writes.ts`: it makes many writes in one loop, while React shows them. */
import { join, type Store } from 'comity'
import { RoomProvider, useEntries, useObservable, useStore } from 'comity/react'
import { createElement } from 'react'
import { createRoot } from 'react-dom/client'

export type Burst = keyof typeof bursts

/** How many writes a component shows, or undefined before the load; and the function that makes one. */
type Shown = [count: number | undefined, write: (index: number) => Promise<unknown>]

const bursts = {
  'updates under useStore': function useCount(): Shown {
    const [count, set, isLoaded] = useStore<number>('count', { initial: 0 })
    return [isLoaded ? count : undefined, () => set((before) => before + 1)]
  },
  'sets under useEntries': function useRows(store: Store): Shown {
    return [useEntries('row/')?.size, (index) => store.set(`row/${index}`, index)]
  },
  'sets under a plain view': function usePlainRows(store: Store): Shown {
    const view = store.observeAll('row/')
    const { size } = useObservable(view)
    return [view.isLoaded ? size : undefined, (index) => store.set(`row/${index}`, index)]
  },
}

/** Joins a new room. Resolves with a function that makes the writes, and waits until they are saved and shown. */
async function prepare(burst: Burst): Promise<(writes: number) => Promise<void>> {
  const room = await join(crypto.randomUUID())
  let onRender = (_shown: Shown): void => {}
  const shows = (count: number): Promise<Shown> =>
    new Promise((resolve) => {
      onRender = (shown) => shown[0] === count && resolve(shown)
    })
  const Count = (): string => {
    const shown = bursts[burst](room.store)
    onRender(shown)
    return String(shown[0])
  }
  const root = createRoot(document.body.appendChild(document.createElement('p')))
  root.render(createElement(RoomProvider, { room }, createElement(Count)))
  const [, write] = await shows(0)
  return async (writes) => {
    await Promise.all([shows(writes), ...Array.from({ length: writes }, (_, index) => write(index))])
  }
}

declare global {
  var prepareBurst: typeof prepare
}
globalThis.prepareBurst = prepare
