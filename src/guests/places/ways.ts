/** The options by which a guest or a member meets the other side, and the places and data channels that follow from them. */
import { ComityError, RoomAuthError, SignalingError, type SignalingReason } from '../../client/errors.js'
import { IceServers } from '../../client/page/network/ice-servers.js'
import { parseSignaling } from '../../signaling/client/urls.js'
import type { SignalingTransport } from '../../signaling/transport/transport.js'
import type { Direct } from '../direct.js'
import type { GuestPlatform } from '../platform.js'
import type { Place, PlaceSettings } from './place.js'
import { ServerPlace } from './server.js'

/** The options that `serveGuests` and `visit` have in common with `join`. */
export interface MeetingOptions {
  /** URLs of signaling servers, or transports, or a list of both. A guest and its member need one in common. */
  readonly signaling?: string | URL | SignalingTransport | readonly (string | URL | SignalingTransport)[] | undefined
  /** Returns the token for a server that requires one. It has to be for the `guestAddress`. Called for each connection. */
  readonly token?: (() => string | Promise<string>) | undefined
  /** STUN and TURN servers for WebRTC. Default: those that the signaling servers name. */
  readonly iceServers?: RTCIceServer[] | (() => RTCIceServer[] | Promise<RTCIceServer[]>) | undefined
  /** False: no frame goes through a signaling server, so a link needs WebRTC. Default: true. */
  readonly serverRelay?: boolean | undefined
}

/** A place that has failed so often in a row counts as out of reach, as for `join`. */
const failuresMax = 4

export class Ways {
  readonly #platform: GuestPlatform
  readonly #options: MeetingOptions
  readonly #signaling: ReturnType<typeof parseSignaling>
  readonly #iceServers: IceServers | null
  readonly #onError: (error: ComityError) => void
  #hasTold = false

  /** Throws `TypeError` or `RangeError` for wrong options. */
  constructor(platform: GuestPlatform, options: MeetingOptions, onError: (error: ComityError) => void) {
    const { token, iceServers, serverRelay = true } = options
    this.#signaling = parseSignaling(platform.signaling ?? options.signaling)
    if (this.#signaling.urls.length + this.#signaling.transports.length === 0)
      throw new TypeError(
        'options.signaling: expected the URL of a server or a transport, by which guests find members',
      )
    if (token !== undefined && typeof token !== 'function') throw new TypeError('options.token: expected a function')
    if (iceServers !== undefined && typeof iceServers !== 'function' && !Array.isArray(iceServers))
      throw new TypeError('options.iceServers: expected an array or a function')
    if (typeof serverRelay !== 'boolean') throw new TypeError('options.serverRelay: expected a boolean')
    this.#platform = platform
    this.#options = options
    this.#onError = onError
    this.#iceServers = iceServers
      ? new IceServers(
          () => iceServers,
          ({ code, message }) => onError(new ComityError(code, message)),
        )
      : null
  }

  get hasServer(): boolean {
    return this.#signaling.urls.length > 0
  }

  get hasTransport(): boolean {
    return this.#signaling.transports.length > 0
  }

  /** The servers come first. `openTopic` makes this side's place on a transport. */
  open(
    settings: Omit<PlaceSettings, 'platform'>,
    openTopic: (transport: SignalingTransport, settings: PlaceSettings) => Place,
  ): Place[] {
    const { token, serverRelay = true } = this.#options
    const full = { ...settings, platform: this.#platform }
    return [
      ...this.#signaling.urls.map((url) => new ServerPlace(url, full, { token, serverRelay })),
      ...this.#signaling.transports.map((transport) => openTopic(transport, full)),
    ]
  }

  /** Null if this page can have no further data channel. Never rejects. */
  async createDirect(places: readonly Place[]): Promise<Direct | null> {
    const { createDirect } = this.#platform
    if (!createDirect) return null
    const iceServers = (await this.#iceServers?.get()) ?? places.flatMap((place) => place.iceServers)
    try {
      return createDirect(iceServers)
    } catch (cause) {
      if (!this.#hasTold)
        this.#onError(
          new ComityError('connection', `a guest's link needs the server's relay, since WebRTC failed: ${cause}`, {
            cause,
          }),
        )
      this.#hasTold = true
      return null
    }
  }
}

/** The error for places that are all out of reach, or null while one of them is reached or may soon be. */
export function outageOf(places: readonly Place[]): RoomAuthError | SignalingError | null {
  const troubles = places.map(({ trouble }) => trouble)
  if (!troubles.every((trouble) => trouble && (trouble.refusal === 'unauthorized' || trouble.failures >= failuresMax)))
    return null
  const got = troubles.map((trouble) => trouble?.message).join('; ')
  if (troubles.every((trouble) => trouble?.refusal === 'unauthorized'))
    return new RoomAuthError(`the option token has to give a token for the room's guestAddress(), got: ${got}`)
  const reasons: readonly SignalingReason[] = ['room-full', 'address-full', 'server-full', 'origin', 'version']
  const reason = reasons.find((one) => troubles.some((trouble) => trouble?.refusal === one)) ?? 'unreachable'
  return new SignalingError(`expected a signaling server to let guests meet members, got: ${got}`, { reason })
}
