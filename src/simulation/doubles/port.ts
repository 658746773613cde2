import type { PeerPort } from '../../client/page/platform.js'
import type { HostEvent, Reply } from '../../contract/messages.js'
import type { HostPort, WorkerMessage } from '../../contract/protocol.js'
import type { Failure } from '../../shared/failure.js'
import type { SimBrowser } from './browser.js'
import { copyOf } from './copy.js'
import type { Stage } from './stage.js'
import { Channel, type Thread } from './thread.js'
import { SimWorker } from './worker.js'

/** The bridge between a page and its worker: one ordered channel with delays in each direction. */
export class SimPort implements PeerPort {
  readonly worker: SimWorker
  /** Calls to the host without an answer. */
  readonly unanswered = new Set<string>()
  onvariables: PeerPort['onvariables'] = null
  readonly #stage: Stage
  readonly #toWorker: Channel
  readonly #toPage: Channel
  /** The port to the host, before and after `Surgery.port` has changed it. */
  readonly #intact: HostPort
  readonly #host: HostPort
  /** Events that arrived before there was a listener. */
  readonly #early: HostEvent[] = []
  #loss: { readonly failure: Failure | null } | null = null
  #onlost: (failure: Failure | null) => void = () => {}
  #isListening = false
  #isClosed = false
  #calls = 0

  /** Starts a worker on `thread`. */
  constructor(stage: Stage, browser: SimBrowser, page: Thread, thread: Thread) {
    const prng = stage.world.prng.fork(`bridge ${thread.name}`)
    const delay = () => prng.tail(0.1, 20)
    this.#stage = stage
    this.#toWorker = new Channel(stage.world, thread, delay)
    this.#toPage = new Channel(stage.world, page, delay)
    this.worker = new SimWorker(stage, browser, thread, (message) => {
      const copy = copyOf(message)
      const label = copy.comity === 'event' ? `event ${copy.event.type}` : copy.comity
      stage.bridged?.(label)
      this.#toPage.post(label, () => this.#hear(copy))
    })
    this.#intact = {
      onevent: null,
      call: async (call) => {
        this.#calls += 1
        const label = `${call.type} ${this.#calls}`
        this.unanswered.add(label)
        const reply = await this.#ask(call.type, call, (copy) => this.worker.peer.call(copy))
        this.unanswered.delete(label)
        return reply as never
      },
      notice: (notice) => this.#post(`notice ${notice.type}`, notice, (copy) => this.worker.peer.notice(copy)),
      close: () => {
        this.#isClosed = true
        thread.die()
      },
    }
    this.#host = stage.options.surgery.port?.(this.#intact, page.clock) ?? this.#intact
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  get onevent(): HostPort['onevent'] {
    return this.#host.onevent
  }

  set onevent(listener: HostPort['onevent']) {
    this.#host.onevent = listener
    this.#isListening = true
    for (const event of this.#early.splice(0)) this.#intact.onevent?.(event)
  }

  claim: PeerPort['claim'] = (request) => this.#ask('claim', request, (copy) => this.worker.peer.claim(copy))

  begin: PeerPort['begin'] = (request, registrar) =>
    this.#ask('begin', request, (copy) => this.worker.peer.begin(copy, registrar))

  call: PeerPort['call'] = (call) => this.#host.call(call)

  notice: PeerPort['notice'] = (notice) => this.#host.notice(notice)

  noticeVariables: PeerPort['noticeVariables'] = (notice) =>
    this.#post('variables', notice, (copy) => this.worker.peer.noticeVariables(copy))

  whenLost(tell: (failure: Failure | null) => void): void {
    this.#onlost = tell
    if (this.#loss) tell(this.#loss.failure)
  }

  close(): void {
    this.#host.close()
  }

  #hear(message: WorkerMessage): void {
    if (this.#isClosed) return
    if (message.comity === 'variables') this.onvariables?.(message.event)
    else if (message.comity === 'lost') {
      this.#loss = message
      this.#onlost(message.failure)
    } else if (message.comity === 'event') {
      if (this.#isListening) this.#intact.onevent?.(message.event)
      else this.#early.push(message.event)
    }
  }

  #post<M>(label: string, message: M, receive: (copy: M) => void): void {
    const copy = copyOf(message)
    if (this.#isClosed) return
    this.#stage.bridged?.(label)
    this.#toWorker.post(label, () => receive(copy))
  }

  /** Like comlink: sends a message, and returns the value of the promise. */
  #ask<M, T>(label: string, message: M, answer: (copy: M) => Promise<Reply<T>>): Promise<Reply<T>> {
    return new Promise((resolve) => {
      this.#post(label, message, (request) => {
        answer(request).then(
          (reply) => {
            if (!reply.ok && reply.failure.message.includes('InvariantError'))
              this.#stage.world.convict('invariant', reply.failure.message)
            const copy = copyOf(reply)
            this.#toPage.post(`answer ${label}`, () => resolve(copy))
          },
          (error: unknown) => this.#stage.world.convict('uncaught', `${label}: ${String(error)}`),
        )
      })
    })
  }
}
