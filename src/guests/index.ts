/** `comity/guests`: people who see what a member shows them, and whom the room does not trust. See docs/guide/guests.md. */
export { ActionRefusedError, GameError } from '../reducer/game/errors.js'
export { guestAddress } from './address.js'
export { ShareError, type ShareReason, TicketError, type TicketReason } from './errors.js'
export type {
  GuestGame,
  GuestGameOptions,
  GuestWaiting,
  Visit,
  VisitOptions,
  VisitState,
  VisitStatus,
} from './guest/types.js'
export { visit } from './guest/visit.js'
export { serveGuests } from './member/serve.js'
export type {
  DocumentOptions,
  GameOptions,
  Guest,
  Guests,
  InviteOptions,
  OnlineGuest,
  RevokeOptions,
  ServeOptions,
  ShareOptions,
  Source,
  Ticket,
} from './member/types.js'
