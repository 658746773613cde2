/**
 * A name with outer spaces, or not in Unicode NFC, looks like that of another room. So it founds none. The name is not
 * changed, since rooms that are stored under it would be out of reach.
 */
import type { PagePeer } from './page/peer.js'

export function isLookalike(name: string): boolean {
  return name.trim().normalize() !== name
}

/** Resolves when the peer has the room from its disk, a member or a mailbox. Rejects with a `TypeError` if none has it. */
export function untilFound(peer: PagePeer, name: string): Promise<void> | undefined {
  if (peer.members.length > 0) return
  const fault = name.trim() === name ? 'is not in Unicode NFC' : 'has outer spaces'
  const refusal = `room: ${JSON.stringify(name)} ${fault}, and no room of that name was found. Pass name.trim().normalize()`
  const stops: (() => void)[] = []
  return new Promise<void>((resolve, reject) => {
    stops.push(
      peer.connection.listen({ members: (members) => members.length > 0 && resolve(), ended: reject }),
      peer.waiting.listen(({ reason }) => reason === 'no-member' && reject(new TypeError(refusal))),
    )
  }).finally(() => {
    for (const stop of stops) stop()
  })
}
