/** One data channel between two devices, from its first code to its end. */
import { UnsupportedError } from '../client/errors.js'
import { damaged } from './code.js'
import { PairingError } from './error.js'
import type { Flood } from './flood.js'

/** A code waits this long for STUN and TURN servers, ms. A server in reach answers well before. */
const gatherFor = 3_000
/** A connection that is not open ends after this long, ms. People need less to pass two codes through a chat. */
const lastsFor = 10 * 60_000
/** A connection gets this long after the answer, ms. Browsers have tried all addresses by then. */
const connectWithin = 20_000
/**
 * The answering browser gets candidates to check so often while its answer is on its way, ms. Firefox fails for good
 * after 5 s without one.
 */
const remindEvery = 3_000
/** An open connection that has failed may come back for this long, ms: a phone that is locked during a pause. */
const returnWithin: number = 5 * 60_000
/** So many of the other device's addresses are checked again: enough for STUN and TURN on two interfaces, in IPv4 and IPv6. */
const remindedMax = 8

export class Connection {
  /** `waiting` until the channel opens. */
  state: 'waiting' | 'open' | 'ended' = 'waiting'
  /** True once the channel has opened, also after its end. */
  hasOpened = false
  readonly #peer: RTCPeerConnection
  readonly #channel: RTCDataChannel
  readonly #flood: Flood
  readonly #ended = new AbortController()
  readonly #opened: Promise<void>
  /** True from `failed` until the device answers again. */
  #isAway = false
  /** The other device's candidates, without their foundations. */
  #theirs: readonly string[] = []
  #rounds = 0
  #reminder: ReturnType<typeof setTimeout> | undefined
  #timer: ReturnType<typeof setTimeout>

  constructor(iceServers: RTCIceServer[], flood: Flood) {
    if (typeof RTCPeerConnection === 'undefined')
      throw new UnsupportedError('webrtc', 'pairing needs WebRTC, which this browser does not have')
    const peer = new RTCPeerConnection({ iceServers })
    const channel = peer.createDataChannel('pairing', { negotiated: true, id: 0 })
    this.#peer = peer
    this.#channel = channel
    this.#flood = flood
    this.#timer = setTimeout(() => this.end(expired('is older than ten minutes')), lastsFor)
    this.#opened = new Promise((resolve) => {
      channel.onopen = () => {
        if (this.state !== 'waiting') return
        this.state = 'open'
        this.hasOpened = true
        clearTimeout(this.#timer)
        flood.add(channel)
        resolve()
      }
    })
    channel.onmessage = ({ data }) => flood.receive(data, channel)
    channel.onclose = () => this.end(unreachable())
    // While an answer is on its way, Chromium says `failed` and connects all the same.
    peer.onconnectionstatechange = () => {
      if (this.state === 'open') this.#followDevice()
    }
  }

  /** Aborts with the reason for which the connection has ended. */
  get ended(): AbortSignal {
    return this.#ended.signal
  }

  /** Resolves with the offer and its candidates. */
  offer(): Promise<string> {
    return this.#unlessEnded(async () => this.#describe(await this.#peer.createOffer()))
  }

  /** Resolves with the answer and its candidates. */
  answer(offer: string): Promise<string> {
    return this.#unlessEnded(async () => {
      // The inviter begins the DTLS handshake, once it has the answer. A handshake of this side would time out before.
      await this.#take({ type: 'offer', sdp: offer.replace('a=setup:actpass', 'a=setup:active') })
      const answer = await this.#describe(await this.#peer.createAnswer())
      this.#keepChecking(candidatesToCheck(offer, answer))
      return answer
    })
  }

  /** Resolves when the channel is open. */
  accept(answer: string): Promise<void> {
    return this.#unlessEnded(async () => {
      clearTimeout(this.#timer)
      this.#timer = setTimeout(() => this.end(unreachable()), connectWithin)
      await this.#take({ type: 'answer', sdp: answer })
      await this.#opened
    })
  }

  /** Calls that wait reject with `reason`. Only the first call has an effect. */
  end(reason: unknown): void {
    if (this.state === 'ended') return
    this.state = 'ended'
    clearTimeout(this.#timer)
    this.#flood.remove(this.#channel)
    this.#peer.close()
    this.#ended.abort(reason)
  }

  /** Adding the channel again makes the rooms of both sides look for each other at once. */
  #followDevice(): void {
    if (this.#peer.connectionState !== (this.#isAway ? 'connected' : 'failed')) return
    this.#isAway = !this.#isAway
    if (this.#isAway) {
      this.#flood.remove(this.#channel)
      this.#timer = setTimeout(() => this.end(unreachable()), returnWithin)
      // If both sides have failed, neither browser tries again by itself.
      this.#keepChecking(this.#theirs)
    } else {
      clearTimeout(this.#timer)
      this.#flood.add(this.#channel)
    }
  }

  /**
   * A browser stops checking a candidate after 15 s at most, and a router forgets a silent flow after 30 s. The router
   * would then drop the inviter's checks. Firefox takes a candidate again only under a new foundation.
   */
  #keepChecking(candidates: readonly string[]): void {
    clearTimeout(this.#reminder)
    if (this.state === 'ended' || (this.state === 'open' && !this.#isAway)) return
    const round = this.#rounds++
    for (const [i, rest] of candidates.entries())
      this.#peer.addIceCandidate({ sdpMLineIndex: 0, candidate: `candidate:r${round}x${i}${rest}` }).catch(() => {})
    this.#reminder = setTimeout(() => this.#keepChecking(candidates), remindEvery)
  }

  async #take(description: RTCSessionDescriptionInit): Promise<void> {
    this.#theirs = udpCandidatesOf(description.sdp ?? '').slice(-remindedMax)
    await this.#peer.setRemoteDescription(description).catch((cause: unknown) => {
      throw damaged({ cause })
    })
  }

  async #describe(description: RTCSessionDescriptionInit): Promise<string> {
    const peer = this.#peer
    await peer.setLocalDescription(description)
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, gatherFor)
      const look = (): void => {
        if (peer.iceGatheringState !== 'complete') return
        clearTimeout(timer)
        resolve()
      }
      peer.onicegatheringstatechange = look
      look()
    })
    this.ended.throwIfAborted()
    return peer.localDescription?.sdp ?? ''
  }

  /** The promises of a closed `RTCPeerConnection` never settle. */
  #unlessEnded<T>(run: () => Promise<T>): Promise<T> {
    const { ended } = this
    return new Promise((resolve, reject) => {
      ended.throwIfAborted()
      ended.addEventListener('abort', () => reject(ended.reason), { once: true })
      run().then(resolve, (error: unknown) => this.end(error))
    })
  }
}

/**
 * Without their foundations: the inviter's candidates that may lie behind a router, which are listed last. An inviting
 * Firefox publishes its `.local` names only once it has the answer. So that an answering Firefox has an address to
 * check until then, it also gets its own, whose checks never succeed.
 */
function candidatesToCheck(offer: string, answer: string): string[] {
  const theirs = udpCandidatesOf(offer).filter((rest) => !rest.includes('.local '))
  const own = (answer.includes('o=mozilla') && answer.match(/ 1 UDP .* typ host/g)) || []
  return [...theirs.slice(-remindedMax), ...own]
}

function udpCandidatesOf(sdp: string): string[] {
  return sdp.match(/ 1 udp .* typ .*/gi) ?? []
}

/** `why` continues "the invitation". */
export function expired(why: string): PairingError {
  return new PairingError('expired', `the invitation ${why}: make a new one`)
}

function unreachable(): PairingError {
  const remedy = 'put both into one Wi-Fi without client isolation, or give iceServers, and make a new invitation'
  return new PairingError('unreachable', `no connection to the other device came up: ${remedy}`)
}
