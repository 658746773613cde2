import type { RefusalName } from '../mailbox-protocol.js'
import type { Limits } from './limits.js'

/** Ends a mailbox request. The client gets its message, unlike that of any other error. */
export class MailboxRefusal extends Error {
  override readonly name = 'MailboxRefusal'
  readonly refused: RefusalName

  constructor(refused: RefusalName, message: string) {
    super(message)
    this.refused = refused
  }
}

/** A refusal whose message is `cause`, and then the limit's name and value. */
export function overLimit(limits: Limits, name: RefusalName & keyof Limits, cause: string): MailboxRefusal {
  return new MailboxRefusal(name, `${cause} (mailbox limit ${name}=${limits[name]})`)
}
