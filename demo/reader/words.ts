/** What a reader is told while its page waits, and when its link opens nothing. */
import { type GuestWaiting, TicketError, type TicketReason } from '../../src/guests/index.js'
import { messageOf } from '../frame/dom.js'

export type Ending = readonly [title: string, text: string]

export const waits: Readonly<Record<GuestWaiting['reason'], string>> = {
  'no-member': 'No editor has the document open. This page goes on when one opens it.',
  'no-quorum': 'Too few editors are online to agree on the text. This page goes on when they can.',
  signaling: 'The server that finds the editors is out of reach. This page keeps trying.',
  unreachable: 'An editor is online, but no connection has come up yet. This page keeps trying.',
  full: 'The editors have as many readers as they can serve. This page keeps trying.',
}

export const noServer: Ending = [
  'No view-only links here',
  'Readers find the editors through a signaling server, and this copy of the demo has none. To try such a link, run the demo with “npm start”.',
]

const askAgain = 'Ask the sender for a new link.'

const refusals: Readonly<Partial<Record<TicketReason, Ending>>> = {
  damaged: [
    'This link is cut off or mistyped',
    'Copy the whole link into the address bar, or ask the sender for it again.',
  ],
  revoked: ['This link has been ended', `An editor has stopped sharing the document. ${askAgain}`],
  expired: ['This link has expired', askAgain],
}

/** For the error that has ended a visit. */
export function endingOf(error: unknown): Ending {
  if (!(error instanceof TicketError)) return ['This page has stopped', `The reason: ${messageOf(error)}.`]
  return refusals[error.reason] ?? ['This link does not open the document', askAgain]
}
