/** The data channel between a guest and its member. It needs one description each way, and so no simple-peer. */
import { candidateMax, candidatesMax, type Description } from './messages.js'

export interface DirectEvents {
  opened(): void
  frame(frame: Uint8Array): void
  /** The channel has closed or failed, or has carried something that is no frame. Not called after `close()`. */
  ended(): void
  /** A candidate that came too late for the description. */
  candidate(candidate: string): void
}

/** `comity/testing` has a double of this. */
export interface Direct {
  /** Set before the other side can have this side's description. */
  events: DirectEvents | null
  /** The bytes that wait in the browser. */
  readonly buffered: number
  /** Resolves with an offer, or with the answer to one. Waits `gatherFor` ms for candidates. Rejects for a bad offer. */
  describe(offer: Description | null, gatherFor: number): Promise<Description>
  accept(answer: Description): void
  addCandidate(candidate: string): void
  send(frame: Uint8Array): void
  close(): void
}

export class RtcDirect implements Direct {
  events: DirectEvents | null = null
  readonly #connection: RTCPeerConnection
  readonly #channel: RTCDataChannel
  /** The candidates that the other side has not been told. */
  readonly #found: string[] = []
  #foundCount = 0
  #takenCount = 0
  #isDescribed = false
  #gathered = (): void => {}

  /** Throws if the browser refuses another connection, or these servers. */
  constructor(Connection: typeof RTCPeerConnection, iceServers: RTCIceServer[]) {
    const connection = new Connection({ iceServers })
    const channel = connection.createDataChannel('guest', { negotiated: true, id: 1 })
    this.#connection = connection
    this.#channel = channel
    const end = (): void => this.events?.ended()
    channel.binaryType = 'arraybuffer'
    channel.addEventListener('open', () => this.events?.opened())
    channel.addEventListener('close', end)
    channel.addEventListener('message', ({ data }) => {
      if (typeof data === 'string') end()
      else this.events?.frame(new Uint8Array(data))
    })
    // No release opens a second channel.
    connection.addEventListener('datachannel', end)
    connection.addEventListener('connectionstatechange', () => connection.connectionState === 'failed' && end())
    connection.addEventListener('icecandidate', ({ candidate }) => this.#find(candidate))
    globalThis.addEventListener?.('pagehide', this.#hide)
  }

  get buffered(): number {
    return this.#channel.bufferedAmount
  }

  async describe(offer: Description | null, gatherFor: number): Promise<Description> {
    let timer: ReturnType<typeof setTimeout> | undefined
    const gathered = new Promise<void>((resolve) => {
      this.#gathered = resolve
    })
    if (offer) await this.#take('offer', offer)
    await this.#connection.setLocalDescription()
    const sdp = this.#connection.localDescription?.sdp.replace(/^a=(candidate:.*|end-of-candidates)\r\n/gm, '') ?? ''
    // A hidden page would delay even a timer of 0 ms by a second.
    if (gatherFor > 0)
      await Promise.race([gathered, new Promise((resolve) => (timer = setTimeout(resolve, gatherFor)))])
    clearTimeout(timer)
    this.#isDescribed = offer !== null
    return { sdp, candidates: this.#found.splice(0) }
  }

  accept(answer: Description): void {
    this.#isDescribed = true
    this.#tellFound()
    this.#take('answer', answer).catch(() => this.events?.ended())
  }

  addCandidate(candidate: string): void {
    // Each candidate makes this browser send packets to an address that the other side has chosen.
    if (++this.#takenCount > candidatesMax) return
    this.#connection.addIceCandidate({ candidate, sdpMLineIndex: 0, sdpMid: '0' }).catch(() => {})
  }

  send(frame: Uint8Array): void {
    try {
      this.#channel.send(frame as Uint8Array<ArrayBuffer>)
    } catch {
      // The channel has closed, and its event follows.
    }
  }

  close(): void {
    this.events = null
    this.#connection.close()
    globalThis.removeEventListener?.('pagehide', this.#hide)
  }

  /**
   * An open connection keeps its page out of the back/forward cache, also one that only waits for its last frame to
   * leave. The visit and the room have listened first, so they have said their goodbyes.
   */
  readonly #hide = ({ persisted }: PageTransitionEvent): void => {
    if (!persisted) return
    this.events?.ended()
    this.close()
  }

  async #take(type: 'offer' | 'answer', { sdp, candidates }: Description): Promise<void> {
    await this.#connection.setRemoteDescription({ type, sdp })
    for (const candidate of candidates) this.addCandidate(candidate)
  }

  #find(found: RTCIceCandidate | null): void {
    if (!found) this.#gathered()
    const text = found?.candidate
    if (!text || text.length > candidateMax || ++this.#foundCount > candidatesMax) return
    this.#found.push(text)
    if (this.#isDescribed) this.#tellFound()
  }

  #tellFound(): void {
    for (const candidate of this.#found.splice(0)) this.events?.candidate(candidate)
  }
}
