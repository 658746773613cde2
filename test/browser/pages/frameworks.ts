/** Components of React and Vue as docs/reference/room.md advises them. Each shows a source in `target`. */
import { createElement, StrictMode, useEffect, useState, useSyncExternalStore } from 'react'
import { createRoot } from 'react-dom/client'
import { createApp, onUnmounted, ref } from 'vue'
import type { Revised, Room } from '../../../src/index.js'

/** Returns a function that unmounts. */
export function mountReact(room: Room, target: Element): () => void {
  function Title(): string {
    const source = room.store.observe<string>('title')
    const [found, setFound] = useState<Revised<string>>()
    useEffect(() => source.subscribe(setFound), [source])
    const all = room.store.observeAll<string>('ti')
    const entries = useSyncExternalStore(all.subscribe, () => all.current)
    return `${found?.value} ${entries.get('title')?.value}`
  }
  const root = createRoot(target)
  root.render(createElement(StrictMode, null, createElement(Title)))
  return () => root.unmount()
}

/** Returns a function that unmounts. */
export function mountVue(room: Room, target: Element): () => void {
  const app = createApp({
    setup() {
      const store = ref(room.store)
      const source = ref(store.value.observe<string>('title'))
      const title = ref<string>()
      onUnmounted(
        source.value.subscribe((found) => {
          title.value = found?.value
        }),
      )
      return () => title.value
    },
  })
  app.mount(target)
  return () => app.unmount()
}
