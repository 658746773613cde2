// For tests: a Nostr relay in memory and its sockets, for a fake clock. All pages have one address, and get all topics.
import type { NostrEvent } from './event.js'
import { open, type Policy } from './test-policies.js'

export class FakeRelay {
  static readonly all = new Map<string, FakeRelay>()
  readonly url = `ws://127.0.0.1:${FakeRelay.all.size + 1}`
  readonly sockets = new Set<FakeSocket>()
  readonly stored: Partial<NostrEvent>[] = []
  readonly counts = { events: 0, requests: 0, sockets: 0 }
  /** How far the relay's clock is ahead of the page's, ms. */
  ahead = 0
  isSilent = false
  /** As chorus does: the `CLOSE` of an unknown subscription gets a `NOTICE`, and the 20th ends the socket. */
  countsErrors = false
  /** A proxy closes a socket that has sent nothing for so long, ms. */
  idleMax: number | null = null
  /** How it refuses an event. */
  refusesBy: 'OK' | 'NOTICE' | 'CLOSED' | 'closing' = 'OK'
  policy: Policy

  constructor(policy: Policy = open) {
    this.policy = policy
    FakeRelay.all.set(this.url, this)
  }

  /** Another page, whose clock is right, publishes. */
  publish(content: string): void {
    const created_at = Math.floor((Date.now() + this.ahead) / 1_000)
    this.#take({ id: content, pubkey: 'other', created_at, tags: [['t', 'a']], content })
  }

  receive(socket: FakeSocket, [type, first]: [string, NostrEvent]): void {
    if (this.isSilent) return
    if (type === 'CLOSE') {
      if (socket.subscriptions.delete(first)) socket.deliver(['CLOSED', first, ''])
      else if (!this.countsErrors) socket.deliver(['CLOSED', first, 'error: no such subscription'])
      else if (++socket.errors < 20) socket.deliver(['NOTICE', 'error: no such subscription'])
      else socket.close()
      return
    }
    const now = Date.now() + this.ahead
    if (type === 'REQ') {
      this.counts.requests++
      socket.subscriptions.add(first)
      const refusal = this.policy.request('hall', now)
      if (!refusal) for (const event of this.stored) socket.deliver(['EVENT', first, event])
      socket.deliver(refusal ? ['CLOSED', first, refusal] : ['EOSE', first])
      return
    }
    this.counts.events++
    const refusal = this.policy.event('hall', now, first.created_at)
    if (!refusal || this.refusesBy === 'OK') socket.deliver(['OK', first.id, !refusal, refusal ?? ''])
    else if (this.refusesBy === 'closing') socket.close(1008, refusal)
    else socket.deliver(this.refusesBy === 'NOTICE' ? ['NOTICE', refusal] : ['CLOSED', 'comity', refusal])
    if (!refusal) this.#take(first)
  }

  #take(event: Partial<NostrEvent>): void {
    if (this.policy.storesFor > 0) this.stored.push(event)
    for (const socket of this.sockets) socket.deliver(['EVENT', 'comity', event])
  }
}

/** Each way takes 10 ms. */
export class FakeSocket extends EventTarget {
  readonly subscriptions = new Set<unknown>()
  errors = 0
  readonly #relay: FakeRelay
  #idle: ReturnType<typeof setTimeout> | undefined

  constructor(url: string) {
    super()
    const relay = FakeRelay.all.get(url)
    if (!relay) throw new Error('this page may not open it')
    this.#relay = relay
    relay.counts.sockets++
    relay.sockets.add(this)
    this.#later('open', {})
  }

  send(text: string): void {
    clearTimeout(this.#idle)
    if (this.#relay.idleMax) this.#idle = setTimeout(() => this.close(1006), this.#relay.idleMax)
    setTimeout(() => this.#relay.receive(this, JSON.parse(text)), 10)
  }

  close(code = 1000, reason = ''): void {
    if (this.#relay.sockets.delete(this)) this.#later('close', { code, reason })
  }

  deliver(frame: unknown[]): void {
    this.#later('message', { data: JSON.stringify(frame) })
  }

  #later(type: string, fields: object): void {
    setTimeout(() => this.dispatchEvent(Object.assign(new Event(type), fields)), 10)
  }
}
