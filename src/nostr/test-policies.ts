// For tests: what the software of public Nostr relays refuses, with the settings of its example or default
// configuration. A policy has no clock and no socket: each call gets the time, `now`, in ms.

/** A method returns the text of its refusal, or null. */
export interface Policy {
  /** `createdAt` is the event's `created_at`, seconds. Default: the relay's own time. */
  event(address: string, now: number, createdAt?: number): string | null
  /** A refusal closes the subscription. */
  request(address: string, now: number): string | null
  /** A refusal is the answer 429 to the handshake. */
  connection(address: string, now: number): string | null
  /** How long an ephemeral event is stored and replayed, ms. */
  readonly storesFor: number
  /** The bans so far. */
  readonly bans: number
}

/** Refuses nothing and stores nothing. */
export const open: Policy = { event: () => null, request: () => null, connection: () => null, storesFor: 0, bans: 0 }

/**
 * noteguard's example configuration: 8 events a minute for an address, and an hour's ban after 10 refusals in a row.
 *
 * Its bucket is stricter than the number says. The refill is counted from the last event that was taken, in whole seconds
 * and whole tokens, so events less than 8 s apart earn nothing. An event is taken only if a token is left afterwards, and a
 * refused one spends that last token. So a new address has 8 events at once, and a rested one has 7. The next one
 * needs a pause of 8 s, or 15 s if an event was refused in between.
 */
export function noteguard(): Policy {
  const [perMinute, strikesMax, banFor] = [8, 10, 3_600_000]
  const accounts = new Map<string, { tokens: number; takenAt: number; strikes: number; bannedUntil: number }>()
  const policy = {
    ...open,
    event(address: string, now: number): string | null {
      const account = accounts.get(address)
      if (!account) {
        accounts.set(address, { tokens: perMinute, takenAt: now, strikes: 0, bannedUntil: Number.NEGATIVE_INFINITY })
        return null
      }
      if (now < account.bannedUntil) return 'banned: too many refused events'
      const seconds = Math.min(60, Math.floor((now - account.takenAt) / 1_000))
      const earned = Math.floor((seconds * perMinute) / 60)
      account.tokens = Math.max(0, Math.min(perMinute - 1, account.tokens + earned - 1))
      if (account.tokens > 0) {
        Object.assign(account, { takenAt: now, strikes: 0 })
        return null
      }
      if (++account.strikes === strikesMax) {
        Object.assign(account, { bannedUntil: now + banFor, strikes: 0 })
        policy.bans++
      }
      return 'rate-limited: too many events'
    },
  }
  return policy
}

/**
 * khatru's example policy, for each address: 10 events, and 2 more every 3 minutes; 100 filters, and 20 more every minute;
 * 100 connections, and 1 more every 5 minutes. A refusal costs nothing. The refills come at once, at multiples of their
 * period since the policy's first call. That is the longest wait that a page can meet.
 */
export function khatru(): Policy {
  return {
    ...open,
    event: allowance(10, 2, 180_000, 'rate-limited: too many events'),
    request: allowance(100, 20, 60_000, 'rate-limited: too many requests'),
    connection: allowance(100, 1, 300_000, 'rate-limited: too many connections'),
  }
}

function allowance(most: number, refill: number, period: number, refusal: string): Policy['request'] {
  const accounts = new Map<string, { used: number; round: number }>()
  let start: number | undefined
  return (address, now) => {
    start ??= now
    const round = Math.floor((now - start) / period)
    const before = accounts.get(address) ?? { used: 0, round }
    const used = Math.max(0, before.used - refill * (round - before.round))
    accounts.set(address, { used: Math.min(most, used + 1), round })
    return used < most ? null : refusal
  }
}

/**
 * strfry's default configuration: an ephemeral event is at most 60 s old and 900 s ahead, and is replayed for 300 s.
 * `now` counts from 1970. `plugin` judges the events whose time is right, as noteguard does behind strfry.
 */
export function strfry(plugin: Policy = open): Policy {
  return {
    ...open,
    storesFor: 300_000,
    get bans(): number {
      return plugin.bans
    },
    event(address, now, createdAt = Math.floor(now / 1_000)) {
      const age = Math.floor(now / 1_000) - createdAt
      if (age > 60) return 'invalid: ephemeral event expired'
      return age < -900 ? 'invalid: created_at too late' : plugin.event(address, now, createdAt)
    },
  }
}

/** nostr-rs-relay's example configuration: an event is at most 1,800 s ahead, and may be of any age. */
export const nostrRsRelay: Policy = {
  ...open,
  event: (_address, now, createdAt = 0) =>
    createdAt > now / 1_000 + 1_800
      ? 'invalid: The event created_at field is out of the acceptable range (+1800sec) for this relay.'
      : null,
}

/** Wants a proof of work (NIP-13) for each event. */
export const proofOfWork: Policy = { ...open, event: () => 'pow: 28 bits are needed' }

/** Wants a login (NIP-42) for everything. */
export const membersOnly: Policy = {
  ...open,
  event: () => 'auth-required: members only',
  request: () => 'auth-required: members only',
}
