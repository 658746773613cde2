import type { Goodbye } from '../../../contract/messages.js'
import type { Claimed } from '../../../contract/protocol.js'
import { goodbyeMessage, postGoodbye } from '../../../network/broadcast-goodbye.js'
import { lifeOf } from '../../../shared/life.js'

/**
 * Sends the goodbyes for tabs of this browser (M1). Synchronous, so that it works in `pagehide`.
 */
export function postTabGoodbyes(
  room: string,
  { peerId: from, incarnation }: Claimed,
  goodbyes: readonly Goodbye[],
): void {
  const life = lifeOf(incarnation)
  const ofTabs = goodbyes.filter(({ link }) => link === 'broadcast')
  postGoodbye(
    ofTabs.map(({ peerId: to, incarnation, frame: payload }) =>
      goodbyeMessage({ room, from, life, to, toLife: lifeOf(incarnation), payload }),
    ),
  )
}
