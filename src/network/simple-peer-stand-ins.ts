/**
 * What simple-peer needs of six packages, as far as `webrtc.ts` uses simple-peer. The packages
 * themselves are polyfills of Node, and four times as large as simple-peer.
 */
import { hexOf } from '../shared/hex.js'

type Listener = (...values: unknown[]) => void

/** For `readable-stream`: events, and a stream that is always flowing and is never written to. */
export class Duplex {
  /** simple-peer reads these two when it is destroyed, and then leaves the stream alone. */
  readonly _readableState = { ended: true }
  readonly _writableState = { finished: true }
  readonly #listeners = new Map<string, readonly { readonly listener: Listener; readonly once: boolean }[]>()

  on(event: string, listener: Listener, once = false): void {
    this.#listeners.set(event, [...(this.#listeners.get(event) ?? []), { listener, once }])
  }

  once(event: string, listener: Listener): void {
    this.on(event, listener, true)
  }

  removeListener(event: string, listener: Listener): void {
    this.#listeners.set(event, this.#listeners.get(event)?.filter((one) => one.listener !== listener) ?? [])
  }

  emit(event: string, ...values: unknown[]): void {
    for (const { listener, once } of this.#listeners.get(event) ?? []) {
      if (once) this.removeListener(event, listener)
      listener(...values)
    }
  }

  push(chunk: unknown): void {
    this.emit('data', chunk)
  }
}

/** For `buffer`: wraps the messages of the data channel. */
export const Buffer = { from: (bytes: ArrayBuffer): Uint8Array => new Uint8Array(bytes) }

/** For `randombytes`: names the data channel. The text is hexadecimal. */
export function randomBytes(count: number): { toString(): string } {
  const bytes = crypto.getRandomValues(new Uint8Array(count))
  return { toString: () => hexOf(bytes) }
}

/** For `err-code`. An assignment would fail, since a DOMException has a getter `code`. */
export function withCode(error: Error, code: string): Error {
  return Object.defineProperty(error, 'code', { value: code, configurable: true })
}

/** For `queue-microtask`. */
export function later(task: () => void): void {
  queueMicrotask(task)
}

/** For `debug`: logs nothing. */
export function debug(): () => void {
  return () => {}
}
