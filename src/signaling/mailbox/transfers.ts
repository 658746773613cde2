/** Bounds the mailbox requests under way, and the memory that their copies take. */
import type { Limits } from './limits.js'
import { overLimit } from './refusal.js'

interface Usage {
  requests: number
  bytes: number
}

/** One request, until its answer is sent. */
export interface Transfer {
  /** Waits until memory is free for a copy. Rejects with `MailboxRefusal` after half of `stalledMs`. */
  reserve(bytes: number): Promise<void>
  /** Corrects what `reserve` took. */
  resize(bytes: number): void
  /** Idempotent. */
  end(): void
}

export class Transfers {
  readonly #limits: Limits
  readonly #all: Usage = { requests: 0, bytes: 0 }
  readonly #addresses = new Map<string, Usage>()
  /** Each lets one waiting transfer go on, if its copy fits now. A small copy does not wait behind a large one. */
  readonly #waiting = new Set<() => void>()
  /** What outlasts its request, the oldest first, by the function that drops it. */
  readonly #kept = new Map<() => void, { readonly address: string; readonly bytes: number }>()

  constructor(limits: Limits) {
    this.#limits = limits
  }

  /** Throws `MailboxRefusal` if the server or this network address has too many requests. */
  begin(address: string): Transfer {
    const limits = this.#limits
    const own = this.#addresses.get(address) ?? { requests: 0, bytes: 0 }
    if (own.requests >= limits.addressRequests)
      throw overLimit(limits, 'addressRequests', 'the network address of this page has too many requests under way')
    if (this.#all.requests >= limits.requests)
      throw overLimit(limits, 'requests', 'the server has too many requests under way')
    this.#addresses.set(address, own)
    const usages = [own, this.#all]
    for (const usage of usages) usage.requests += 1
    let held = 0
    let hasEnded = false
    const resize = (bytes: number): void => {
      const growth = bytes - held
      held = bytes
      for (const usage of usages) usage.bytes += growth
      if (growth < 0) for (const retry of this.#waiting) retry()
      else if (growth > 0) this.#dropKept(address)
    }
    const end = (): void => {
      if (hasEnded) return
      hasEnded = true
      for (const usage of usages) usage.requests -= 1
      if (own.requests === 0) this.#addresses.delete(address)
      resize(0)
    }
    return { reserve: (bytes) => this.#whenFree(own, bytes, resize), resize, end }
  }

  /** Counts bytes that outlast their request. They give way to each transfer: `drop` has to `release` them then. */
  keep(address: string, bytes: number, drop: () => void): void {
    this.#kept.set(drop, { address, bytes })
    this.#dropKept(address)
  }

  release(drop: () => void): void {
    this.#kept.delete(drop)
  }

  /** That address has just taken more memory. */
  #dropKept(address: string): void {
    const { transferBytes } = this.#limits
    const trim = (spare: number, kept: (readonly [() => void, { readonly bytes: number }])[]): void => {
      let excess = kept.reduce((sum, [, { bytes }]) => sum + bytes, -spare)
      for (const [drop, { bytes }] of kept) {
        if (excess > 0) drop()
        excess -= bytes
      }
    }
    const own = [...this.#kept].filter(([, one]) => one.address === address)
    trim(transferBytes / 2 - (this.#addresses.get(address)?.bytes ?? 0), own)
    trim(transferBytes - this.#all.bytes, [...this.#kept])
  }

  async #whenFree(own: Usage, bytes: number, take: (bytes: number) => void): Promise<void> {
    if (this.#fits(own, bytes)) return take(bytes)
    return new Promise((resolve, reject) => {
      const retry = (): void => {
        if (!this.#fits(own, bytes)) return
        clearTimeout(timer)
        this.#waiting.delete(retry)
        resolve(take(bytes))
      }
      // The page hears the cause before it gives up by itself.
      const timer = setTimeout(() => {
        this.#waiting.delete(retry)
        reject(overLimit(this.#limits, 'transferBytes', 'the server is busy with other copies'))
      }, this.#limits.stalledMs / 2)
      this.#waiting.add(retry)
    })
  }

  /** A single copy always fits, so that `copyBytes` alone decides which copies are too large. */
  #fits(own: Usage, bytes: number): boolean {
    const within = (usage: Usage, max: number): boolean => usage.bytes === 0 || usage.bytes + bytes <= max
    return within(this.#all, this.#limits.transferBytes) && within(own, this.#limits.transferBytes / 2)
  }
}
