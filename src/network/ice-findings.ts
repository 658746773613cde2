/** What the attempts to connect with one peer have found out, and the cause of their failure. */
import type { ConnectionReason } from '../shared/failure.js'
import type { OwnFault, Signal } from './mesh-signal.js'

/** `icecandidateerror` has a server's own code below this number. From here on no server has answered. */
const firstLocalCode = 700

const remedies: Readonly<Record<ConnectionReason, string>> = {
  'no-ice-servers': 'has no STUN or TURN server. Start the signaling server with --stun, or pass iceServers to join()',
  'turn-refused': 'was refused by its TURN server. Check the credentials and whether they have expired',
  'turn-unreachable': 'gets no answer from its TURN server. Check the address, and offer TURN over TCP or TLS',
  'udp-blocked':
    'gets no answer from its STUN server: UDP is blocked, or that server is down. Add a TURN server over TCP or TLS',
  nat: 'is behind a symmetric NAT or a firewall, so STUN is not enough. Add a TURN server',
  blocked: "is blocked by a firewall, a VPN or its browser's settings. Allow WebRTC there",
  'no-answer': 'its page does not answer. It may be asleep, busy or offline, or its browser may block WebRTC',
}

export interface Diagnosis {
  readonly reason: ConnectionReason
  /** The cause and its remedy, for a developer. */
  readonly text: string
}

export class IceFindings {
  /** The last address of each type of candidate (`host`, `srflx`, `relay`), at both ends. */
  readonly #addresses = { local: new Map<string, string>(), remote: new Map<string, string>() }
  /** Null before the first attempt. */
  #urls: readonly string[] | null = null
  #isTurnRefused = false
  #hasGathered = false

  noteServers(servers: readonly RTCIceServer[]): void {
    this.#urls = servers.flatMap(({ urls }) => urls)
  }

  noteSignal(side: 'local' | 'remote', signal: Signal): void {
    const text = signal.type === 'candidate' ? signal.candidate.candidate : signal.sdp
    for (const [, address = '', type = ''] of text.matchAll(/ (\S+) \d+ typ (host|srflx|relay)/g))
      this.#addresses[side].set(type, address)
  }

  noteError(url: string, code: number): void {
    this.#isTurnRefused ||= isTurn(url) && code < firstLocalCode
  }

  /** The browser has found all addresses of an attempt. */
  noteGathered(): void {
    this.#hasGathered = true
  }

  /** Whether both ends have named an address, so that ICE has something to try. */
  get hasPair(): boolean {
    return this.#addresses.local.size > 0 && this.#addresses.remote.size > 0
  }

  /** What is wrong at this end, or null. It is true only after the servers have had time to answer. */
  get ownFault(): OwnFault | null {
    const { local } = this.#addresses
    if (!this.#urls || local.has('relay')) return null
    if (local.size === 0) return this.#hasGathered ? 'blocked' : null
    if (this.#urls.some(isTurn)) return this.#isTurnRefused ? 'turn-refused' : 'turn-unreachable'
    if (local.has('srflx')) return null
    return this.#urls.length > 0 ? 'udp-blocked' : 'no-ice-servers'
  }

  /** `theirs`: the `ownFault` of the other page. Null if that page has told none. */
  diagnose(theirs: OwnFault | null): Diagnosis {
    const { local, remote } = this.#addresses
    const fault = theirs === 'blocked' ? theirs : (this.ownFault ?? theirs)
    // The addresses of a busy page may still come.
    if (fault !== 'blocked' && !this.hasPair) return { reason: 'no-answer', text: remedies['no-answer'] }
    if (fault === null && !remote.has('srflx') && !remote.has('relay'))
      return { reason: 'no-ice-servers', text: `its page ${remedies['no-ice-servers']}` }
    const isNat = local.has('srflx') && remote.has('srflx') && !local.has('relay') && !remote.has('relay')
    const reason = fault ?? (isNat ? 'nat' : 'blocked')
    const subject = fault === null ? 'one of the pages' : fault === this.ownFault ? 'this page' : 'its page'
    const isApart = local.has('srflx') && remote.has('srflx') && local.get('srflx') !== remote.get('srflx')
    const hint = isApart ? '' : ". If both are in one network, check Chrome's Local Network Access for this site"
    return { reason, text: `${subject} ${remedies[reason]}. The signaling server's relay helps too${hint}` }
  }
}

function isTurn(url: string): boolean {
  return /^turns?:/i.test(url)
}
