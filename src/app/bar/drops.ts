/** Tells a player of her moves that a game has dropped, in an app that does not show them itself. */
import { peerOf } from '../../client/entry-peer.js'
import { dropListeners, type UnreadDrops } from '../../shared/unread-drops.js'
import type { AnyRoom } from '../any-room.js'
import type { Words } from '../words.js'
import { element, fill } from './dom.js'
import { notice } from './notice.js'

export function showDrops(room: AnyRoom, words: Words, parent: HTMLElement): void {
  const games = new Map<object, UnreadDrops>()
  dropListeners.set(peerOf(room), (game, drops) => {
    if (drops.entries.length > 0) games.set(game, drops)
    else if (!games.delete(game)) return
    const all = [...games.values()]
    const messages = all.flatMap(({ entries }) => entries.map(({ message }) => message))
    const dismiss = (): unknown => Promise.all(all.map((one) => one.dismiss(one.entries.map(({ id }) => id))))
    const question = {
      title: words.dropped(messages.length),
      text: words.whyDropped,
      details: [...new Set(messages)].map((message) => Object.assign(element('q', '', message), { dir: 'auto' })),
      choices: [[words.ok, dismiss] as const],
    }
    fill(parent, all.length > 0 && notice(words, question))
  })
}
