/**
 * A host's side of locks and permits for client tests: the real session, requests and machine, with
 * two queues between page and host. Events keep their order. An answer comes after the events that
 * were sent before it, and maybe later than events that were sent after it.
 */

import type { Answers, Call, CallType, HostEvent, Notice, Reply } from '../contract/messages.js'
import type { HostPort } from '../contract/protocol.js'
import { PageRequests } from '../host/page/requests.js'
import { OwnSession } from '../host/page/session.js'
import { TestContext } from '../host/test-context.js'
import { decodeMachine, encodeMachine } from '../machine/machine.js'
import type { Applied } from '../machine/outcome.js'
import { findSessionOfPeer } from '../machine/session/view.js'
import type { Script } from '../machine/test-script.js'
import type { Instant } from '../shared/instant.js'

type Answer<T extends CallType> = (reply: Reply<Answers[T]>) => void

export class PageHost implements HostPort {
  readonly context: TestContext
  readonly session: OwnSession
  readonly #requests: PageRequests
  readonly #events: (() => void)[] = []
  readonly #answers: { readonly after: number; readonly run: () => void }[] = []
  #posted = 0
  #told = 0
  /** While true, the host sees nothing new of the log, until `catchUp`. */
  lags = false
  #isOver = false
  onevent: ((event: HostEvent) => void) | null = null

  /** `life` counts the lives of the page, from 1. */
  constructor(script: Script, life: number) {
    this.context = new TestContext(script)
    Object.assign(this.context.self, { incarnation: { counter: life, nonce: `nonce ${life}` } })
    this.context.emit = (event) => this.#post(() => this.onevent?.(structuredClone(event)))
    this.session = new OwnSession(this.context, {
      ...{ pendingMax: () => 128, state: null, tokenFloor: 0, opened: () => {} },
      ended: (_session, isSeen) => this.#requests.sessionEnded(isSeen),
    })
    this.#requests = new PageRequests(this.context, this.session)
    this.session.open()
  }

  call<T extends CallType>(call: Extract<Call, { type: T }>): Promise<Reply<Answers[T]>> {
    return new Promise((resolve) => {
      const reply: Answer<T> = (reply) =>
        this.#answers.push({ after: this.#posted, run: () => resolve(structuredClone(reply)) })
      if (!this.#isOver) this.#take(call, reply as (reply: Reply<never>) => void)
    })
  }

  #take(call: Call, reply: (reply: Reply<never>) => void): void {
    if (call.type === 'release') this.#requests.release(call, reply as Answer<'release'>)
    else throw new Error(`a call of ${call.type}`)
  }

  notice(notice: Notice): void {
    if (this.#isOver) return
    if (notice.type === 'request') this.#requests.ask(structuredClone(notice))
    if (notice.type === 'about') this.#requests.askAbout(structuredClone(notice))
  }

  close(): void {
    this.#isOver = true
  }

  applied(applied: Applied): void {
    if (this.lags || this.#isOver) return
    this.#requests.happened(applied.events)
    this.session.applied(applied)
  }

  /** Gives the host the present state as a snapshot (S10). */
  catchUp(): void {
    if (!this.lags) return
    this.lags = false
    const { script, self } = this.context
    script.state = decodeMachine(encodeMachine(script.state))
    this.session.reconcile(findSessionOfPeer(this.context.machine, self.peerId))
    this.#requests.reconcile()
  }

  /** Sends the echo of a message that the page sent at this time. */
  hear(sentAt: Instant): void {
    const { id } = this.session
    if (id === null || this.lags) return
    this.context.emit({ type: 'heard', session: id, sentAt, clusterTime: this.context.script.time })
  }

  /** Delivers up to so many events and answers. */
  async deliver(events: number, answers: number): Promise<void> {
    for (let i = 0; i < events && this.#events.length > 0; i += 1) {
      this.#told += 1
      this.#events.shift()?.()
      await settled()
    }
    for (let i = 0; i < answers && (this.#answers[0]?.after ?? Number.POSITIVE_INFINITY) <= this.#told; i += 1) {
      this.#answers.shift()?.run()
      await settled()
    }
  }

  #post(run: () => void): void {
    this.#posted += 1
    this.#events.push(run)
  }
}

/** Waits until all promises have run that need no timer. */
export async function settled(): Promise<void> {
  for (let i = 0; i < 12; i += 1) await null
}
