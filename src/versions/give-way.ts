/** On a full server, old versions make room for the room's own copy. */

import type { MailboxError } from '../mailbox/error.js'
import type { Timer } from '../shared/instant.js'
import type { FilerParts } from './filer.js'
import { mailboxOf } from './room-saving.js'
import { spareOf } from './thin.js'

/** The words for a full storage in an error without the name of its refusal, as an app's own storage may throw it. */
const earlierNoSpace = /\b(are|nearly) full\b/
/** The time between two deletions, ms: the mailbox has tried its copy again by then. */
const lookEvery = 35_000

/** The server's other limits pass by themselves, and no deletion would help. */
function saysNoSpace(error: Error): boolean {
  const { reason, refusal, message } = error as MailboxError
  if (refusal === undefined) return reason === 'limit' && earlierNoSpace.test(message)
  return refusal === 'bytes'
}

/** Works until the page leaves the room. */
export function giveWay({ peer: { connection }, shelf, room, inTurn, onError }: FilerParts): void {
  const saving = mailboxOf(room()).saving.status
  let timer: Timer | undefined

  async function deleteSome(refusal: Error): Promise<void> {
    const spare = spareOf(await shelf.list()).map(({ id }) => id)
    if (spare.length === 0) return
    await shelf.tidy(spare)
    onError(refusal)
  }

  function look(): void {
    const { error } = saving.current
    if (timer || connection.ended || !error || !saysNoSpace(error)) return
    inTurn(() => deleteSome(error)).catch(onError)
    timer = connection.clock.after(lookEvery, () => {
      timer = undefined
      look()
    })
  }

  saving.subscribe(look)
  connection.listen({ ended: () => timer?.cancel() })
}
