/** Without a mailbox, only a person can decide that the others will not come. */
import { peerOf } from '../../client/entry-peer.js'
import type { Timer } from '../../shared/instant.js'
import type { AnyRoom } from '../any-room.js'
import type { Words } from '../words.js'
import { fill } from './dom.js'
import { notice } from './notice.js'

/** A page that has the room offers to go on alone after this long, ms. Shorter outages mostly end by themselves. */
const offerAfter = 10_000

export function showWayOut(room: AnyRoom, words: Words, parent: HTMLElement): void {
  const hasRoom = (): boolean => room.members.current.length > 0
  const go = (): Promise<void> => room.recover({ acceptDataLoss: true, create: true })
  function offer(): void {
    const [text, label] = hasRoom() ? [words.aloneOffer, words.goOn] : [words.emptyOffer, words.startAgain]
    fill(parent, notice(words, { text, choices: [[label, go]] }))
  }
  let timer: Timer | undefined
  room.observeStatus().subscribe(({ status }) => {
    if (status === 'no-quorum') {
      // A page without the room has this status only after it has looked for a member for as long.
      timer ??= peerOf(room).connection.clock.after(hasRoom() ? offerAfter : 0, offer)
      return
    }
    timer?.cancel()
    timer = undefined
    fill(parent)
  })
}
