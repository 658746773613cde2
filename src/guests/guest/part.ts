/** What a visit needs of a view or a document, and what it gives them. */
import type { ComityError } from '../../client/errors.js'
import type { TextStorage } from '../../client/page/platform.js'
import type { GuestMessage, MemberMessage } from '../messages.js'

/** Registered, so that it is the same in two bundles of one page. */
export const attachKey: unique symbol = /* @__PURE__ */ Symbol.for('comity.visit')

export type PartMessage = Extract<MemberMessage, { name: string }>

export interface Part {
  /** A member has admitted the guest, and knows nothing of this part yet. */
  linked(): void
  unlinked?(): void
  /** The member has fallen silent, or that wait is over. The link stays meanwhile, and loses no message. */
  stalled?(isStalled: boolean): void
  /** False if the message makes no sense, so that the guest begins again with a new link. */
  receive(message: PartMessage): boolean
  /** The visit is over. */
  end(error: ComityError): void
  /** The page closes, and its link with it: this is the last moment to send. */
  hurry?(): void
  /** The page was hidden, and may end without a further event. */
  hidden?(): void
  /**
   * True while the part still sends its last edits after `end`. A visit that was left keeps its link for such a part,
   * until the part calls `detach`. If there is no link, or that link ends, the part gets `unlinked`.
   */
  readonly isSending?: boolean
}

export interface PartPort {
  /** Drops the message while the guest has no member. */
  send(message: GuestMessage): void
  /** Calls the visit's `onError`. */
  report(error: ComityError): void
  setTimer(run: () => void, ms: number): () => void
  isHidden(): boolean
  /** Where a document keeps its edits. Each key begins with `prefix`, and has `/TICKETID/`. */
  readonly shelf: { storage(): TextStorage | null; readonly prefix: string; readonly ticketId: string }
  /** Frees the name. */
  detach(): void
}

export interface Attaching {
  [attachKey]<P extends Part>(name: string, create: (port: PartPort) => P): P
}
