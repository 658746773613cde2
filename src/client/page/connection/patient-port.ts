/**
 * The port to a host that may turn out to belong to no room and is then replaced. Such a host has
 * agreed on nothing with other peers, so its unanswered calls are sent to the next host, and the
 * page does not notice the change.
 */

import type { Answers, Call, CallType, HostEvent, Notice, Reply } from '../../../contract/messages.js'
import type { HostPort } from '../../../contract/protocol.js'

interface Unanswered {
  readonly call: Call
  readonly answer: (reply: Reply<unknown>) => void
}

export class PatientPort implements HostPort {
  /** Null once the host has gone. Later calls wait for the next one. */
  #port: HostPort | null
  readonly #unanswered = new Map<Unanswered, Promise<unknown>>()

  constructor(port: HostPort) {
    this.#port = port
  }

  get onevent(): ((event: HostEvent) => void) | null {
    return this.#port?.onevent ?? null
  }

  set onevent(listener: ((event: HostEvent) => void) | null) {
    if (this.#port) this.#port.onevent = listener
  }

  call<T extends CallType>(call: Extract<Call, { type: T }>): Promise<Reply<Answers[T]>> {
    let answer: (reply: Reply<Answers[T]> | Promise<Reply<Answers[T]>>) => void = () => {}
    const answered = new Promise<Reply<Answers[T]>>((resolve) => {
      answer = resolve
    })
    const unanswered: Unanswered = { call, answer: (reply) => answer(reply as Reply<Answers[T]>) }
    this.#unanswered.set(unanswered, answered)
    const asked = this.#port?.call<T>(call)
    const settle = () => {
      if (asked && this.#unanswered.delete(unanswered)) answer(asked)
    }
    asked?.then(settle, settle)
    return answered
  }

  /** Resolves when all calls made so far are answered. */
  async answered(): Promise<void> {
    await Promise.allSettled(this.#unanswered.values())
  }

  notice(notice: Notice): void {
    this.#port?.notice(notice)
  }

  close(): void {
    this.#port?.close()
  }

  /** Ends the host. Another one will come. */
  endHost(): void {
    this.#port?.close()
    this.#port = null
  }

  /**
   * Sends the unanswered calls to the next host. The page's connection must be attached to it
   * already.
   */
  passOn(next: HostPort): void {
    const unanswered = [...this.#unanswered.keys()]
    this.#unanswered.clear()
    for (const { call, answer } of unanswered) void next.call(call).then(answer)
  }
}
