/** Lets `first-visit.ts` fill a room of Comity, and wait until it is saved. */
import type { Room } from 'comity'
import { observeSummary } from 'comity/app'

export function offer(room: Room): void {
  const summary = observeSummary(room)
  summary.subscribe(() => {})
  globalThis.firstPage = {
    fill: (texts) => Promise.all(texts.map((text, i) => room.store.set(`more/${i}`, text))),
    isSaved: () => room.status === 'ready' && room.unsaved.current === 0 && summary.current.state === 'saved',
  }
}
