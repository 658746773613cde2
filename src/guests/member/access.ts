/** Which guests a room admits, as this member knows it: the store's tickets, and each end that it has ever heard of (U6). */
import { type ComityError, LimitExceededError } from '../../client/errors.js'
import { LoadableValue } from '../../client/observable.js'
import type { Timer } from '../../shared/instant.js'
import { TicketError } from '../errors.js'
import { ticketsMax } from '../limits.js'
import type { TicketRefusal } from '../messages.js'
import type { MemberContext } from './context.js'
import { type End, endOf, joined, recordOf, type TicketRecord } from './ends.js'
import type { Guest, Ticket } from './types.js'

/** An end that the store still lacks after this long is written again, ms. Its first write has arrived by then. */
const mendAfter = 1_000
/** The longest wait for the next expiry, ms. A timer stands still while its device sleeps. */
const expiryLookMax = 60_000

export interface AccessEvents {
  /** A guest may have lost its access. */
  changed(): void
  /** This member has ended something, which the others should hear even without a majority. */
  ended(key: string, end: End): void
}

export class Access {
  readonly tickets = new LoadableValue<readonly Ticket[]>([])
  /** True once this member has read the tickets from a majority. Before that it may have last night's. */
  isCurrent = false
  readonly #context: MemberContext
  readonly #events: AccessEvents
  readonly #prefix: string
  /** Without the prefix. */
  #stored = new Map<string, { readonly value: unknown; readonly revision: number }>()
  /** Only grows, so no reset of the room brings a guest back. */
  readonly #ends = new Map<string, End>()
  /** The entries of `room.unmerged` that are among `#ends`. */
  #unmerged: string[] = []
  #inviting = 0
  #isReading = false
  #mending: Timer | undefined
  #expiry: Timer | undefined
  #listed = ''

  constructor(context: MemberContext, events: AccessEvents) {
    const { room, peer, address, signal } = context
    this.#context = context
    this.#events = events
    // After an `import` into a room with another secret, the old tickets are under another prefix.
    this.#prefix = `comity:guests/${address.slice(0, 8)}/`
    room.store.observeAll(this.#prefix).subscribe((all) => this.#take(all), { signal })
    const stop = peer.unmerged.follow((list) => {
      const own = list.filter(({ key }) => key.startsWith(this.#prefix))
      this.#unmerged = own.flatMap(({ id, key, kind, value }) => {
        const short = key.slice(this.#prefix.length)
        const isEnd = this.#note(short, kind === 'deletion' ? 'revoked' : value)
        return isEnd || !short.startsWith('ticket/') ? id : []
      })
      if (own.length > 0) queueMicrotask(() => this.#review())
    })
    signal.addEventListener('abort', () => {
      stop()
      this.#mending?.cancel()
      this.#expiry?.cancel()
      this.tickets.end()
    })
  }

  /** Call this whenever the room has become ready. */
  catchUp(): void {
    const { room, signal } = this.#context
    this.#mendLater()
    if (this.isCurrent || this.#isReading || signal.aborted) return
    this.#isReading = true
    room.store.entries(this.#prefix, { whenNoQuorum: 'reject' }).then(
      (entries) => {
        for (const { key, value } of entries) this.#note(key.slice(this.#prefix.length), value)
        this.isCurrent = true
        this.#review()
      },
      () => {
        this.#isReading = false
        this.#context.clock.after(mendAfter, () => room.status === 'ready' && this.catchUp())
      },
    )
  }

  /** The guest of this ticket, or why there is none. `own` is its user if the ticket names none. */
  judge(id: string, own: string): Guest | TicketRefusal {
    if (this.#ends.has(`ticket/${id}`)) return 'revoked'
    const ticket = this.#recordOf(id)
    if (!ticket) return 'unknown'
    const { role, user = own, uses = Number.POSITIVE_INFINITY } = ticket
    if (this.#hasExpired(ticket)) return 'expired'
    if (this.#list(`removed/${user}`)?.includes(id)) return 'removed'
    if (this.#list(`kept/${id}`)?.includes(user) === false) return 'revoked'
    const users = this.#list(`users/${id}`) ?? []
    return users.length >= uses && !users.includes(user) ? 'used-up' : Object.freeze({ user, role })
  }

  /** Whether this user has to take one of the ticket's `uses` first. */
  needsUse(id: string, user: string): boolean {
    return this.#recordOf(id)?.uses !== undefined && !this.#list(`users/${id}`)?.includes(user)
  }

  /** Resolves with false if no use is left. Rejects without a majority. */
  async takeUse(id: string, user: string): Promise<boolean> {
    const key = `users/${id}`
    const uses = this.#recordOf(id)?.uses ?? 0
    const add = (stored: unknown): string[] => {
      const users = [...new Set([...(endOf(key, stored) ?? []), ...(this.#list(key) ?? [])])]
      return users.length < uses && !users.includes(user) ? [...users, user] : users
    }
    const { value } = await this.#context.room.store.update<string[]>(this.#prefix + key, add, {
      whenNoQuorum: 'reject',
    })
    this.learn(key, value)
    return value.includes(user)
  }

  async invite(id: string, ticket: TicketRecord): Promise<void> {
    const { store } = this.#context.room
    await store.observeAll(this.#prefix).loaded
    const deletions = this.#spareKeys().map((key) => store.delete(this.#prefix + key))
    const keys = { [`kept/${id}`]: null, ...(ticket.uses && { [`users/${id}`]: [] }), [`ticket/${id}`]: ticket }
    this.#inviting += 1
    try {
      await Promise.all([
        ...deletions,
        ...Object.entries(keys).map(([key, value]) => store.set(this.#prefix + key, value)),
      ])
    } finally {
      this.#inviting -= 1
    }
  }

  /** `kept`: the users that keep their access, or null for none. */
  async revoke(id: string, kept: readonly string[] | null): Promise<void> {
    const isKnown = (): boolean => this.#stored.has(`ticket/${id}`)
    const key = kept ? `kept/${id}` : `ticket/${id}`
    this.#end(key, kept ?? 'revoked')
    if (!isKnown() && !(await this.#context.room.store.get(`${this.#prefix}ticket/${id}`)))
      throw new TicketError('unknown')
    await this.#write(key)
  }

  /** A ticket that is made later admits the user again. */
  async remove(user: string): Promise<void> {
    const key = `removed/${user}`
    const admitting = (entries: Iterable<readonly [string, unknown]>): string[] =>
      [...entries].flatMap(([key, value]) => {
        const ticket = key.startsWith('ticket/') && recordOf(value)
        return ticket && (ticket.user ?? user) === user && !this.#hasExpired(ticket) ? key.slice('ticket/'.length) : []
      })
    this.#end(key, admitting([...this.#stored].map(([key, { value }]) => [key, value])))
    // This member's copy may lack a ticket that another one has just made.
    const entries = await this.#context.room.store.entries(`${this.#prefix}ticket/`)
    this.#end(key, admitting(entries.map(({ key, value }) => [key.slice(this.#prefix.length), value])))
    await this.#write(key)
  }

  /** Takes an end that another member has told. */
  learn(key: string, value: unknown): void {
    if (this.#note(key, value)) this.#review()
  }

  #end(key: string, end: End): void {
    this.learn(key, end)
    this.#events.ended(key, end)
  }

  #write(key: string, options?: { whenNoQuorum: 'reject' }): Promise<number> {
    return this.#context.room.store.set(this.#prefix + key, this.#ends.get(key), options)
  }

  /** False if the value is no end. */
  #note(key: string, value: unknown): boolean {
    const end = endOf(key, value)
    if (end) this.#ends.set(key, joined(key, this.#ends.get(key), end))
    return end !== undefined
  }

  #take(all: ReadonlyMap<string, { readonly value: unknown; readonly revision: number }>): void {
    const before = this.#stored
    this.#stored = new Map([...all].map(([key, found]) => [key.slice(this.#prefix.length), found]))
    for (const [key, found] of this.#stored) if (found !== before.get(key)) this.#note(key, found.value)
    this.#review(true)
  }

  #review(isLoaded = this.tickets.isLoaded): void {
    const { clock, signal } = this.#context
    if (signal.aborted) return
    this.#events.changed()
    this.#mendLater()
    const tickets = this.#ids().flatMap((id) => this.#describe(id) ?? [])
    const listed = JSON.stringify(tickets)
    if (isLoaded && listed !== this.#listed) {
      this.#listed = listed
      this.tickets.set(tickets)
    }
    const next = Math.min(...tickets.map(({ expires }) => expires ?? Number.POSITIVE_INFINITY))
    this.#expiry?.cancel()
    if (Number.isFinite(next))
      this.#expiry = clock.after(Math.min(expiryLookMax, next - clock.now().wall + 1), () => this.#review())
  }

  #mendLater(): void {
    this.#mending ??= this.#context.clock.after(mendAfter, () => {
      this.#mending = undefined
      this.#mend().catch((error: ComityError) => error.code === 'limit-exceeded' && this.#context.fail(error))
    })
  }

  /** Writes the ends that the store has lost: in a merge, in a race of two members, or with a page that has closed. */
  async #mend(): Promise<void> {
    const { room, signal } = this.#context
    if (room.status !== 'ready' || !this.isCurrent || signal.aborted) return
    const unmerged = this.#unmerged
    const lacking = [...this.#ends].filter(([key, end]) => {
      const stored = endOf(key, this.#stored.get(key)?.value)
      return this.#matters(key, end) && joined(key, stored, end) !== stored
    })
    await Promise.all(lacking.map(([key]) => this.#write(key, { whenNoQuorum: 'reject' })))
    if (unmerged.length > 0) await room.dismiss(unmerged)
  }

  /** False once the tickets of this end have left the store, or admit no guest anyway. */
  #matters(key: string, end: End): boolean {
    const ids = key.startsWith('removed/') ? [...end] : [key.slice(key.indexOf('/') + 1)]
    return ids.some((id) => (key.startsWith('ticket/') ? this.#recordOf(id) : this.#describe(id)))
  }

  /** The keys that a new ticket replaces. An ended ticket stays until its place is needed, so that its guests hear why. */
  #spareKeys(): string[] {
    const ids = this.#ids()
    const spare = [...this.#stored].flatMap(([key, { value }]) =>
      key.startsWith('removed/') && !this.#matters(key, endOf(key, value) ?? []) ? key : [],
    )
    const ended = ids.filter((id) => !this.#describe(id))
    if (ids.length - ended.length + this.#inviting >= ticketsMax) {
      const message = `the room has ${ticketsMax} open tickets: revoke one, or let one ticket admit many guests`
      throw new LimitExceededError(message, 'tickets', ticketsMax)
    }
    const oldest = ended.slice(0, Math.max(0, ids.length + this.#inviting + 1 - ticketsMax))
    return [...spare, ...oldest.flatMap((id) => ['ticket', 'kept', 'users'].map((kind) => `${kind}/${id}`))]
  }

  /** Those of all stored tickets, by their last writes. */
  #ids(): string[] {
    return [...this.#stored]
      .filter(([key]) => key.startsWith('ticket/'))
      .sort(([, a], [, b]) => a.revision - b.revision)
      .map(([key]) => key.slice('ticket/'.length))
  }

  /** Undefined for a ticket that has ended. */
  #describe(id: string): Ticket | undefined {
    const ticket = this.#recordOf(id)
    if (!ticket || this.#ends.has(`ticket/${id}`) || this.#hasExpired(ticket)) return undefined
    const used = ticket.uses && { used: this.#list(`users/${id}`)?.length ?? 0 }
    return { id, ...ticket, ...used, isOpen: !this.#ends.has(`kept/${id}`) }
  }

  #recordOf(id: string): TicketRecord | undefined {
    return recordOf(this.#stored.get(`ticket/${id}`)?.value)
  }

  #list(key: string): readonly string[] | undefined {
    return this.#ends.get(key) as readonly string[] | undefined
  }

  #hasExpired({ expires }: TicketRecord): boolean {
    return expires !== undefined && this.#context.clock.now().wall >= expires
  }
}
