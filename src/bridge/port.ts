/**
 * The page's port to one life in its worker: calls, notices, events, and the transfer of channels.
 */
import { proxy, releaseProxy, wrap } from 'comlink'
import type { HostEvent, Notice, Reply } from '../contract/messages.js'
import type {
  BeginRequest,
  Claimed,
  ClaimRequest,
  Handover,
  HostPort,
  PageMessage,
  RegistrarApi,
  ServerRelayMessage,
  WorkerApi,
  WorkerMessage,
} from '../contract/protocol.js'
import type { VariablesNews, VariablesNotice } from '../contract/variables.js'
import type { ServerPacket } from '../network/carried.js'
import type { Failure } from '../shared/failure.js'
import type { LifeEndpoint } from './life-endpoint.js'

/** The worker's functions, and a function that releases comlink's proxies. */
interface RemoteCalls extends WorkerApi {
  release(): void
}

/**
 * No comlink proxy leaves this function. A proxy interprets each property access as a path in the
 * worker. In a private field it would break in bundles that lower private fields, since they call
 * it as `field.call(this, ...)`.
 *
 * Comlink makes a new proxy for each access, and sends a message to the worker when one is garbage
 * collected. Such a message would remove the page from the back/forward cache. So there is one
 * proxy for each function, which lives as long as the port, and `release` unregisters it.
 */
function callsOf(endpoint: LifeEndpoint): RemoteCalls {
  const api = wrap<WorkerApi>(endpoint)
  const { forget, claim, begin, call } = api
  return {
    forget: (room) => forget(room),
    claim: (request) => claim(request),
    begin: (request, registrar) => begin(request, registrar && proxy(registrar)) as Promise<Reply<null>>,
    call: (request) => call(request) as never,
    release: () => {
      for (const remote of [api, forget, claim, begin, call]) remote[releaseProxy]()
    },
  }
}

/** Hears of a life's identity. Resolves with the Web Locks that the page shares with the worker. */
type OnClaimed = (claimed: Claimed) => Promise<LockManager> | undefined

export class WorkerPort implements HostPort {
  /** The Web Locks that the page shares with the worker. Set by `claim`. */
  locks?: LockManager | undefined
  readonly #onclaimed: OnClaimed | undefined
  readonly #endpoint: LifeEndpoint
  readonly #end: (mustDrain: boolean) => void
  readonly #calls: RemoteCalls
  #onevent: ((event: HostEvent) => void) | null = null
  /** Events that arrived before there was a listener. */
  #early: HostEvent[] = []
  /** Called when the link over a connection has ended. */
  onended: ((connectionId: string) => void) | null = null
  /** Called with each packet for a signaling server. */
  onpacket: ((packet: ServerPacket) => void) | null = null
  /** Set when the life has stopped; see `whenLost`. */
  #loss: { readonly failure: Failure | null } | null = null
  #onlost: (failure: Failure | null) => void = () => {}
  /** Answers the call that `#askUnlessFailed` has made. */
  #onfailed: (reply: Reply<never>) => void = () => {}
  /** Must be set before the page's first notice about variables, which the worker answers here. */
  onvariables: ((event: VariablesNews) => void) | null = null
  /** Set by the host's first event. A worker that loses its identity before that does not stop by itself. */
  #hasHost = false
  #closed = false

  /** `end` ends the life. `mustDrain`: its last transaction may wait for that of another tab. */
  constructor(endpoint: LifeEndpoint, end: (mustDrain: boolean) => void, onclaimed?: OnClaimed) {
    this.#onclaimed = onclaimed
    this.#endpoint = endpoint
    this.#end = end
    this.#calls = callsOf(endpoint)
    endpoint.addEventListener('message', ({ data }: MessageEvent<WorkerMessage>) => {
      if (this.#closed) return
      if (data?.comity === 'event') this.#tell(data.event)
      else if (data?.comity === 'variables') this.onvariables?.(data.event)
      else if (data?.comity === 'ended') this.onended?.(data.connectionId)
      else if (data?.comity === 'packet') this.onpacket?.(data.packet)
      else if (data?.comity === 'lost') this.#lose(data.failure)
    })
  }

  get onevent(): ((event: HostEvent) => void) | null {
    return this.#onevent
  }

  set onevent(listener: ((event: HostEvent) => void) | null) {
    this.#onevent = listener
    const early = this.#early
    this.#early = []
    for (const event of early) this.#tell(event)
  }

  /**
   * Calls `tell` once when the life has stopped, or at once if it has already. The message `lost`
   * of `contract/protocol.ts` has the causes.
   */
  whenLost(tell: (failure: Failure | null) => void): void {
    this.#onlost = tell
    if (this.#loss) tell(this.#loss.failure)
  }

  forget(room: string): Promise<Reply<boolean>> {
    return this.#askUnlessFailed(() => this.#calls.forget(room))
  }

  claim(request: ClaimRequest): Promise<Reply<Claimed>> {
    return this.#askUnlessFailed(async () => {
      const reply = await this.#calls.claim(request)
      if (reply.ok) this.locks = await this.#onclaimed?.(reply.value)
      return reply
    })
  }

  begin(request: BeginRequest, registrar: RegistrarApi | null): Promise<Reply<null>> {
    return this.#ask(() => this.#calls.begin(request, registrar))
  }

  call: HostPort['call'] = (call) => this.#ask(() => this.#calls.call(call))

  notice(notice: Notice): void {
    this.#post({ comity: 'notice', notice })
  }

  noticeVariables(notice: VariablesNotice): void {
    this.#post({ comity: 'variables', notice })
  }

  /**
   * Throws `DataCloneError` if the browser cannot transfer channels. It throws within the call, so
   * that the caller can use relays instead.
   */
  connect(handover: Handover): void {
    this.#post({ comity: 'connect', handover }, [handover.control, handover.bulk])
  }

  disconnect(connectionId: string, reason: 'local' | 'remote' | 'lost'): void {
    this.#post({ comity: 'disconnect', connectionId, reason })
  }

  relay(message: ServerRelayMessage): void {
    this.#post(message)
  }

  close(): void {
    if (this.#closed) return
    this.#closed = true
    this.#end(this.#hasHost && this.#loss?.failure === null)
    this.#calls.release()
  }

  /** Comlink throws after its proxies are released, so calls on a closed port stay unanswered. */
  #ask<T>(call: () => Promise<T>): Promise<T> {
    return this.#closed ? new Promise(() => {}) : call()
  }

  /** For the first call of a life, which the page makes before it listens for a loss. */
  #askUnlessFailed<T>(call: () => Promise<Reply<T>>): Promise<Reply<T>> {
    return new Promise((resolve, reject) => {
      this.#onfailed = resolve
      this.#ask(call).then(resolve, reject)
    })
  }

  #lose(failure: Failure | null): void {
    this.#loss = { failure }
    if (failure) this.#onfailed({ ok: false, failure })
    this.#onlost(failure)
  }

  #tell(event: HostEvent): void {
    this.#hasHost = true
    if (this.#onevent) this.#onevent(event)
    else this.#early.push(event)
  }

  #post(message: PageMessage, transferred: Transferable[] = []): void {
    if (!this.#closed) this.#endpoint.postMessage(message, transferred)
  }
}
