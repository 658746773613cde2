/** Makes an action of each change of the users that are online (G11). */
import { report } from '../../client/observable.js'
import { encodeContent, observerMark } from '../game/action.js'
import { isStoreFull } from '../game/errors.js'
import { OnlineWatch } from './online.js'
import type { Player } from './player.js'

export function reportOnline<S, A>(player: Player<S, A>, online: (users: string[]) => A): OnlineWatch {
  const { context, follower, outbox, dispatcher } = player
  let next = { author: observerMark + context.name.slice(1), count: 0 }
  /** The users of the last report that has failed, and the point that it met. It is offered again at another one. */
  let failed = ''
  return new OnlineWatch({
    ...context,
    known: () => {
      const isFree = follower.mayWrite && !outbox.pending.some(({ action }) => action.kind === 'online')
      return isFree ? follower.view.game.point.online[0] : null
    },
    guests: () => player.guestUsers?.all ?? [],
    report: (users) => {
      const { authors, point } = follower.view.game
      const { hash, time } = outbox.predicted ?? point
      const key = JSON.stringify([users, point.online[0], hash, time])
      if (key === failed) return
      // A merge or a deletion has taken this author's reports away, and `onAction` tells no id twice.
      if (authors.next(next.author) !== next.count) next = { author: observerMark + context.draw().slice(1), count: 0 }
      try {
        const content = { value: online([...users]), online: [users, point.online[1]] } as const
        encodeContent(content)
        const { length } = outbox.pending
        // Another page may report the change first, and `reduce` may refuse it. Both are no fault.
        dispatcher.submit('online', content, next).catch((error) => {
          if (isStoreFull(error)) failed = key
        })
        if (outbox.pending.length > length) next = { ...next, count: next.count + 1 }
        else failed = key
      } catch (error) {
        failed = key
        report(error)
      }
    },
  })
}
