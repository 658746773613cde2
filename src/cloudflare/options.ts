/** The options of `createServerObject`. */
import {
  completeMailboxLimits,
  defaultMailboxLimits,
  type Limits,
  type MailboxLimits,
  withLogins,
} from '../signaling/mailbox/limits.js'
import type { Authorize, IceServer, Identify } from '../signaling/public.js'
import { IceOffer } from '../signaling/server/ice.js'
import { completeLimits, type SignalingLimits } from '../signaling/server/limits.js'
import { checkBesideIdentify } from '../signaling/server/logins.js'
import { allowOrigins } from '../signaling/server/origins.js'
import { isRevocable } from '../signaling/server/revocable.js'

export interface ServerObjectOptions {
  /** The origins whose pages may connect, beside the Worker's own, as in `https://ada.github.io`. Default: none. */
  origins?: readonly string[]
  /** Called when a client enters a room or uses its mailbox. Only `true` lets it in. `requireToken` makes such a hook. */
  authorize?: Authorize
  /** Gives a request's login, as for `createSignalingServer`. It excludes `authorize`. The object stores the key of the secrets. */
  identify?: Identify
  /** STUN and TURN servers for the pages. A Worker has no UDP, so it answers no STUN itself. Default: none. */
  iceServers?: readonly IceServer[]
  limits?: Partial<SignalingLimits>
  /** Two defaults differ from Node's: `bytes` is 900 MB, and `transferBytes` is 20 MiB. */
  mailbox?: { limits?: MailboxLimits }
  /**
   * Whether each member of a private room can replace its link, or delete it for everyone. Stored passes count either way.
   * Default: true without `authorize` and `identify`, which exclude it.
   */
  revocable?: boolean
}

export interface Settings {
  readonly allowsOrigin: (origin: string) => boolean
  readonly authorize: Authorize | undefined
  readonly identify: Identify | undefined
  readonly ice: IceOffer
  readonly limits: SignalingLimits
  readonly mailboxLimits: Limits
  readonly revocable: boolean
}

const mailboxDefaults: Limits = {
  ...defaultMailboxLimits,
  // The free plan gives an object 1 GB.
  bytes: 900_000_000,
  // Two of the largest copies, and small ones beside them. All rooms share 128 MB, also with uncollected garbage.
  transferBytes: 20 * 2 ** 20,
}

/** Throws TypeError or RangeError, with the name of the option. */
export function readOptions(options: ServerObjectOptions): Settings {
  checkNames('options', options, ['origins', 'authorize', 'identify', 'iceServers', 'limits', 'mailbox', 'revocable'])
  const { origins = [], authorize, identify, iceServers = [], mailbox = {} } = options
  checkNames('mailbox', mailbox, ['limits'])
  if (!Array.isArray(origins)) throw new TypeError(`origins: expected an array, got ${typeof origins}`)
  if (authorize !== undefined && typeof authorize !== 'function')
    throw new TypeError(`authorize: expected a function, got ${typeof authorize}`)
  const allowsOrigin = allowOrigins(origins)
  if (identify !== undefined) checkBesideIdentify(options, allowsOrigin)
  const limits = completeLimits(options.limits)
  return {
    allowsOrigin,
    authorize,
    identify,
    ice: new IceOffer(iceServers, undefined, limits.turnCredentialMs),
    limits,
    mailboxLimits: completeMailboxLimits(mailbox.limits, identify ? withLogins(mailboxDefaults) : mailboxDefaults),
    revocable: isRevocable(options, true),
  }
}

function checkNames(owner: 'options' | 'mailbox', given: unknown, names: readonly string[]): void {
  if (typeof given !== 'object' || given === null) throw new TypeError(`${owner}: expected an object`)
  for (const [name, value] of Object.entries(given)) {
    if (value === undefined || names.includes(name)) continue
    const path = owner === 'options' ? name : `${owner}.${name}`
    throw new TypeError(`${path}: comity/cloudflare has no such option, only ${names.join(', ')}`)
  }
}
