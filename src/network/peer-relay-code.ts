/**
 * The ciphers, messages and links of relays. Most rooms need none, so a browser's worker loads them
 * after its start, and `peer-relay.ts` imports only their types.
 */
import { PeerRelayLink } from './peer-relay-link.js'
import { readRelayMessage, writeRelayMessage } from './peer-relay-message.js'
import { RelayIdentity } from './peer-relay-seal.js'

export const relayCode = { PeerRelayLink, RelayIdentity, readRelayMessage, writeRelayMessage }

export type RelayCode = typeof relayCode

/** The part of a `Late` by which a network gets that code. */
export interface LateRelayCode {
  readonly value: RelayCode | null
  need(step: () => void): void
}
