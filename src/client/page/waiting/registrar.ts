/** Passes the worker's questions on to the signaling servers, and can stop waiting for them (N1). */

import type { Reply } from '../../../contract/messages.js'
import type { RegistrarApi } from '../../../contract/protocol.js'

export class PageRegistrar implements RegistrarApi {
  /** True while the worker cannot find or found the room without an answer of the servers. */
  isNeeded = false
  readonly #servers: RegistrarApi
  readonly #onVacant: () => void
  #skipLookUp: () => void = () => {}
  #skipRegistration: () => void = () => {}
  readonly #lookUpSkipped: Promise<void> = new Promise((resolve) => {
    this.#skipLookUp = resolve
  })

  /** `onVacant`: the servers say that the room does not exist, after the worker has gone on without them. */
  constructor(servers: RegistrarApi, onVacant: () => void) {
    this.#servers = servers
    this.#onVacant = onVacant
  }

  async lookUp(): Promise<Reply<string | null | undefined>> {
    const answer = this.#need(this.#servers.lookUp())
    const first = await Promise.race([answer, this.#lookUpSkipped])
    if (first) return first
    void answer.then((late) => late.ok && late.value === null && this.#onVacant())
    return { ok: true, value: undefined }
  }

  register(roomId: string, existing: boolean): Promise<Reply<string>> {
    const answer = this.#servers.register(roomId, existing)
    if (existing) return answer
    return new Promise((resolve) => {
      this.#skipRegistration = () => resolve({ ok: true, value: roomId })
      void this.#need(answer).then(resolve)
    })
  }

  /** Lets the worker start without a room, so that it can answer local reads. */
  skipLookUp(): void {
    this.#skipLookUp()
  }

  /** Also lets a founding count that the servers have not confirmed (N6). */
  skipAll(): void {
    this.#skipLookUp()
    this.#skipRegistration()
  }

  async #need<T>(answer: Promise<T>): Promise<T> {
    this.isNeeded = true
    const value = await answer
    this.isNeeded = false
    return value
  }
}
