import { Doc } from 'yjs'
import type { Room } from '../src/index.js'
import { replicate } from '../src/reducer/index.js'
import { ComityProvider } from '../src/yjs/index.js'

/** For tests of the heap: uses the features of a room, and leaves their subscriptions for `leave()` to end. */
export async function useFeatures(room: Room): Promise<void> {
  const title = room.variable('title')
  const game = replicate(room, 'game', { initial: 0, reduce: (sum: number, step: number) => sum + step })
  const views = [title, game, room.variables('cards/'), room.store.observe('key'), room.presence, room.members]
  for (const view of views) view.subscribe(() => {})
  const { doc } = new ComityProvider(room, 'text', new Doc())
  doc.getText().insert(0, 'text')
  await Promise.all([title.set('title'), game.dispatch(1), room.locks.request('lock', () => room.store.set('key', 1))])
  doc.destroy()
}
