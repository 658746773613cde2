/** The bar tells of a restore from another tab or by a colleague, and offers "Undo". */
import { followRestores } from '../../versions/news.js'
import type { Context } from './context.js'
import { takeUndo } from './look-tab.js'
import { nameOf } from './question.js'
import { Restorer } from './restorer.js'

/**
 * `slot` is among the bar's notices. `lookKey` is as for `start`. `onNews` is called after each later restore of another
 * page. The result takes the present notice away.
 */
export function showRestores(context: Context, slot: HTMLElement, lookKey: string, onNews: () => void): () => void {
  const { room, words } = context
  const restorer = new Restorer(context, () => {}, true)
  slot.replaceChildren(restorer.outcome)
  followRestores(room, ({ id, user, isBeforeUndo }) => {
    const [byYou, by] = isBeforeUndo ? [words.undoneByYou, words.undoneBy] : [words.restoredByYou, words.restoredBy]
    restorer.tellOf(id, user === room.user ? byYou : by(nameOf(context, user)))
    onNews()
  })
  const undo = takeUndo(lookKey)
  if (undo) restorer.tellOf(undo, words.restoredByYou)
  return () => restorer.outcome.replaceChildren()
}
