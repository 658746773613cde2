/** Which guests a room admits, as this member knows it: the store's tickets, and each end that it has ever heard of (U6). */
import { type ComityError, OutcomeUnknownError } from '../../client/errors.js'
import { LoadableValue } from '../../client/observable.js'
import type { TransactionOutcome } from '../../client/store/transaction.js'
import type { Timer } from '../../shared/instant.js'
import { endedMax } from '../../shared/tickets.js'
import { TicketError } from '../errors.js'
import type { TicketRefusal } from '../messages.js'
import type { MemberContext } from './context.js'
import { covers, type End, endOf, joined, recordOf, type TicketRecord, ticketsOf } from './ends.js'
import { SavedEnds } from './saved-ends.js'
import { spareTickets } from './spare-tickets.js'
import type { Guest, OnlineGuest, Ticket } from './types.js'

/** An end that the store still lacks after this long is written again, ms. Its first write has arrived by then. */
const mendAfter = 1_000
/** An end that the store still lacks after this long is saved as a variable, ms. Its guests wait to hear of it. */
const saveAfter = 500
/** A member that makes no ticket deletes an expired one only after this long, ms. Its clock may be hours ahead. */
const expiredFor = 86_400_000
/** The longest wait for the next expiry, ms. A timer stands still while its device sleeps. */
const expiryLookMax = 60_000

export interface AccessEvents {
  /** A guest may have lost its access. */
  changed(): void
  /** This member has ended something, which the others should hear even without a majority. */
  ended(key: string, end: End): void
  /** Asks each member in reach for the users of this ticket that are online. */
  askOnline(id: string): Promise<string[]>
}

export class Access {
  readonly tickets = new LoadableValue<readonly Ticket[]>([])
  readonly #context: MemberContext
  readonly #events: AccessEvents
  readonly #prefix: string
  /** Without the prefix. */
  #stored = new Map<string, { readonly value: unknown; readonly revision: number }>()
  /** Only grows, so no reset of the room brings a guest back. */
  readonly #ends = new Map<string, End>()
  /** The part of `#ends` that outlives this page. A guest is told only of that. */
  readonly #lasting = new Map<string, End>()
  readonly #saved: SavedEnds
  /** The entries of `room.unmerged` that are among `#ends`. */
  #unmerged: string[] = []
  /** The tickets that are being written, and those that are being deleted, by their ids. */
  readonly #inviting = new Map<string, TicketRecord>()
  readonly #deleting = new Set<string>()
  /** For each removal under way, the keys of the tickets that this page has made since its call. */
  readonly #laterTickets = new Set<Set<string>>()
  /** The ids of the closing tickets whose users this member is asking for. */
  readonly #asking = new Set<string>()
  /** True once `#stored` has this member's copy of the store. */
  #hasStore = false
  #hasRead = false
  #isReading = false
  #mending: Timer | undefined
  #saving: Timer | undefined
  #expiry: Timer | undefined
  /** When the next ticket expires, by the last review, ms of wall time. */
  #expiresAt = Number.POSITIVE_INFINITY
  #listed = ''

  constructor(context: MemberContext, events: AccessEvents) {
    const { room, peer, address, signal } = context
    this.#context = context
    this.#events = events
    // After an `import` into a room with another secret, the old tickets are under another prefix.
    this.#prefix = `comity:guests/${address.slice(0, 8)}/`
    for (const [key, end] of context.keeping?.ends?.read() ?? []) this.#note(key, end)
    this.#saved = new SavedEnds(context, this.#prefix, (ends) => {
      for (const [key, value] of ends) this.#note(key, value)
      this.#review()
    })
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
      this.#saving?.cancel()
      this.#expiry?.cancel()
      this.tickets.end()
    })
  }

  /** True once this member has its saved ends, and the tickets of a majority. Before that it may have last night's. */
  get isCurrent(): boolean {
    if (this.#context.keeping?.ends) return this.#hasStore && this.#saved.isLoaded
    return this.#hasRead && this.#saved.isLoaded && !this.#context.peer.mailbox?.mayLackWork
  }

  /** True if a ticket has expired, and its timer has not fired yet. */
  get hasNewExpiry(): boolean {
    return this.#context.clock.now().wall >= this.#expiresAt
  }

  /** Call this whenever the room has become ready. */
  catchUp(): void {
    const { room, signal } = this.#context
    this.#mendLater()
    if (this.#isReading || signal.aborted) return
    this.#isReading = true
    room.store.entries(this.#prefix, { whenNoQuorum: 'reject' }).then(
      (entries) => {
        for (const { key, value } of entries) this.#note(key.slice(this.#prefix.length), value)
        this.#hasRead = true
        this.#review()
      },
      () => {
        this.#isReading = false
        this.#context.clock.after(mendAfter, () => room.status === 'ready' && this.catchUp())
      },
    )
  }

  /**
   * The guest of this ticket, or why there is none. `own` is its user if the ticket names none.
   * `ending`: its access has ended, but a reload of this page could still undo that.
   */
  judge(id: string, own: string): Guest | TicketRefusal | 'ending' {
    const verdict = this.#judgeBy(this.#lasting, id, own)
    return typeof verdict !== 'string' && typeof this.#judgeBy(this.#ends, id, own) === 'string' ? 'ending' : verdict
  }

  #judgeBy(ends: ReadonlyMap<string, End>, id: string, own: string): Guest | TicketRefusal {
    if (ends.has(`ticket/${id}`)) return 'revoked'
    const ticket = this.#recordOf(id)
    if (!ticket) return 'unknown'
    const { role, user = own, uses = Number.POSITIVE_INFINITY } = ticket
    if (this.#hasExpired(ticket)) return 'expired'
    if (ends.get(`removed/${user}`)?.includes(id)) return 'removed'
    if (ends.get(`kept/${id}`)?.includes(user) === false) return 'revoked'
    const users = this.#list(`users/${id}`) ?? []
    return users.length >= uses && !users.includes(user) ? 'used-up' : Object.freeze({ user, role })
  }

  /** Whether this user has to wait until the members know which users a closing ticket keeps. */
  mustWait(id: string, user: string): boolean {
    return !this.#ends.has(`kept/${id}`) && this.#list(`closing/${id}`)?.includes(user) === false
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
      batch: false,
      merge: 'store',
      whenNoQuorum: 'reject',
    })
    this.#note(key, value)
    this.#review()
    return value.includes(user)
  }

  async invite(id: string, ticket: TicketRecord, online: () => readonly OnlineGuest[]): Promise<void> {
    const { store } = this.#context.room
    for (const later of this.#laterTickets) later.add(`${this.#prefix}ticket/${id}`)
    await store.observeAll(this.#prefix).loaded
    const ids = this.#ids().filter((id) => !this.#deleting.has(id) && !this.#inviting.has(id))
    const spare = spareTickets({
      ended: ids.filter((id) => !this.#describe(id)),
      valid: ids.flatMap((id) => this.#describe(id) ?? []),
      coming: [...this.#inviting.values(), ticket],
      online: online(),
    })
    const deletions = [
      ...spare.map((id) => this.#delete(id)),
      ...this.#spareKeys().map((key) => store.delete(this.#prefix + key)),
    ]
    const keys = { [`kept/${id}`]: null, ...(ticket.uses && { [`users/${id}`]: [] }), [`ticket/${id}`]: ticket }
    this.#inviting.set(id, ticket)
    try {
      await Promise.all([
        ...deletions,
        ...Object.entries(keys).map(([key, value]) => store.set(this.#prefix + key, value)),
      ])
      // The other voters may have committed the ticket without this disk (W4).
      if (this.#context.keeping?.ends) await this.#context.keeping.whenStored()
    } finally {
      this.#inviting.delete(id)
    }
  }

  /** `kept`: the users that keep their access, or null for none. */
  async revoke(id: string, kept: readonly string[] | null): Promise<void> {
    const key = kept ? `kept/${id}` : `ticket/${id}`
    this.#end(key, kept ?? 'revoked')
    if (!this.#stored.has(`ticket/${id}`)) await this.#confirm(id)
    await this.#record(key)
  }

  /**
   * Closes a ticket to newcomers at once, and keeps the `known` users and all others that are online. A list of kept
   * users can never grow again, so it is made only when a majority is in reach and has been asked.
   */
  async keepOnline(id: string, known: readonly string[]): Promise<void> {
    const { room, signal } = this.#context
    const key = `closing/${id}`
    const wasInTouch = room.status === 'ready'
    this.#end(key, known)
    void this.#saved.save(key, this.#list(key) ?? known)
    this.#asking.add(id)
    try {
      await this.#confirm(id)
      const online = await this.#events.askOnline(id)
      // After `close()` this member hears no answer. If it was cut off before, another one has to make the list.
      if (wasInTouch || !signal.aborted) await this.revoke(id, [...new Set([...known, ...online])])
    } finally {
      this.#asking.delete(id)
      this.#mendLater()
    }
  }

  /** Makes the list of a closing ticket, since its caller may have failed or gone. The next mending writes it. */
  async #finishClosing(id: string): Promise<void> {
    const key = `kept/${id}`
    if (this.#asking.has(id) || this.#ends.has(key)) return
    this.#asking.add(id)
    try {
      await this.#confirm(id, { whenNoQuorum: 'reject' })
      const online = await this.#events.askOnline(id)
      if (this.#context.signal.aborted || this.#ends.has(key)) return
      this.#end(key, [...new Set([...(this.#list(`closing/${id}`) ?? []), ...online])])
    } finally {
      this.#asking.delete(id)
      this.#mendLater()
    }
  }

  /** Asks a majority for this ticket. Rejects with `TicketError` if the room lacks it, and as a read of the store does. */
  async #confirm(id: string, options?: { whenNoQuorum: 'reject' }): Promise<void> {
    await this.#decide(`ticket/${id}`, options)
    if (!(await this.#context.room.store.get(`${this.#prefix}ticket/${id}`, options))) throw new TicketError('unknown')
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
    const later = new Set<string>()
    this.#laterTickets.add(later)
    const entries = await this.#decide('ticket/')
      .then(() => this.#context.room.store.entries(`${this.#prefix}ticket/`))
      .then((all) => all.filter(({ key }) => !later.has(key)))
      .finally(() => this.#laterTickets.delete(later))
    this.#end(key, admitting(entries.map(({ key, value }) => [key.slice(this.#prefix.length), value])))
    await this.#record(key)
  }

  /** Writes an end, and resolves when each member that reads the room or its box will find it. */
  async #record(key: string): Promise<void> {
    const end = this.#ends.get(key) as End
    for (;;) {
      await this.#write(key)
      const outcome = await this.#decide(key)
      // A merge lists the write if a colleague has written that key meanwhile.
      const [read] = outcome?.results ?? []
      if (!read || !('found' in read) || covers(key, endOf(key, read.found?.value), end)) return
      // A ticket that has left the store admits no guest.
      if (!this.#hasTicket(key, end)) return
    }
  }

  /**
   * A draft serves plain writes and reads, and the other members know nothing of it (X10). This comparison changes nothing,
   * and waits as each decision does. Its result has the key's value. Undefined in a room without drafts.
   */
  async #decide(short: string, options?: { whenNoQuorum: 'reject' }): Promise<TransactionOutcome | undefined> {
    const { room, peer } = this.#context
    if (!peer.mailbox) return undefined
    const key = this.#prefix + short
    return room.store
      .transact({ compare: [{ key, exists: true }], then: [{ get: key }], else: [{ get: key }] }, options)
      .catch((error) =>
        error instanceof OutcomeUnknownError && !options ? this.#decide(short) : Promise.reject(error),
      )
  }

  /** Takes an end that another member has told. */
  learn(key: string, value: unknown): void {
    if (this.#note(key, value, [this.#ends])) this.#review()
  }

  #end(key: string, end: End): void {
    this.learn(key, end)
    this.#events.ended(key, end)
  }

  async #write(key: string, options?: { whenNoQuorum: 'reject' }): Promise<void> {
    try {
      await this.#context.room.store.set(this.#prefix + key, this.#ends.get(key), options)
    } catch (error) {
      await this.#save()
      throw error
    }
    const isNeeded = ([key, end]: [string, End]): boolean =>
      !this.#hasStore || ticketsOf(key, end).some((id) => this.#stored.has(`ticket/${id}`))
    await this.#context.keeping?.ends?.write([...this.#ends].filter(isNeeded))
    // X3: a member that returns alone learns of this end only from there.
    await this.#context.peer.mailbox?.flush()
  }

  /** The ends that would be lost with this page. */
  get #unsaved(): [string, End][] {
    return [...this.#ends].filter(
      ([key, end]) =>
        this.#hasTicket(key, end) && !covers(key, this.#lasting.get(key), end) && !this.#isStored(key, end),
    )
  }

  async #save(): Promise<void> {
    const { room, signal } = this.#context
    if (!this.#saved.isLoaded || signal.aborted || room.status === 'left') return
    await Promise.all(this.#unsaved.map(([key, end]) => this.#saved.save(key, end)))
  }

  #saveSoon(): void {
    const { room, clock } = this.#context
    if (this.#unsaved.length === 0) {
      this.#saving?.cancel()
      this.#saving = undefined
    } else if (room.status !== 'ready') void this.#save()
    else
      this.#saving ??= clock.after(saveAfter, () => {
        this.#saving = undefined
        void this.#save()
      })
  }

  /** False if the value is no end. */
  #note(key: string, value: unknown, into = [this.#ends, this.#lasting]): boolean {
    const end = endOf(key, value)
    if (end) for (const ends of into) ends.set(key, joined(key, ends.get(key), end))
    return end !== undefined
  }

  #take(all: ReadonlyMap<string, { readonly value: unknown; readonly revision: number }>): void {
    this.#hasStore = true
    const before = this.#stored
    this.#stored = new Map([...all].map(([key, found]) => [key.slice(this.#prefix.length), found]))
    for (const [key, found] of this.#stored) if (found !== before.get(key)) this.#note(key, found.value)
    this.#review(true)
  }

  #review(isLoaded = this.tickets.isLoaded): void {
    const { clock, signal } = this.#context
    if (signal.aborted) return
    this.#events.changed()
    this.#saveSoon()
    this.#mendLater()
    const ids = this.#ids()
    const tickets = ids.flatMap((id) => this.#describe(id) ?? [])
    const listed = JSON.stringify(tickets)
    if (isLoaded && listed !== this.#listed) {
      this.#listed = listed
      this.tickets.set(tickets)
    }
    const next = Math.min(...tickets.map(({ expires }) => expires ?? Number.POSITIVE_INFINITY))
    this.#expiresAt = next
    this.#expiry?.cancel()
    if (Number.isFinite(next) || ids.length - tickets.length > endedMax)
      this.#expiry = clock.after(Math.min(expiryLookMax, next - clock.now().wall + 1), () => this.#review())
  }

  #mendLater(): void {
    if (this.#context.signal.aborted) return
    this.#mending ??= this.#context.clock.after(mendAfter, () => {
      this.#mending = undefined
      this.#mend().catch((error: ComityError) => error.code === 'limit-exceeded' && this.#context.fail(error))
    })
  }

  /** Writes the ends that the store has lost: in a merge, in a race of two members, or with a page that has closed. */
  async #mend(): Promise<void> {
    const { room, signal } = this.#context
    if (room.status !== 'ready' || !this.isCurrent || !this.tickets.isLoaded || signal.aborted) return
    const unmerged = this.#unmerged
    const lacking = [...this.#ends].filter(([key, end]) => this.#hasTicket(key, end) && !this.#isStored(key, end))
    this.#saved.keepOnly((saved) => lacking.some(([key]) => key === saved))
    const options = { whenNoQuorum: 'reject' } as const
    await Promise.all([
      ...this.#longEnded().map((id) => this.#delete(id, options)),
      ...lacking
        .filter(([key, end]) => this.#matters(key, end))
        .map(([key]) =>
          key.startsWith('closing/') ? this.#finishClosing(key.slice('closing/'.length)) : this.#write(key, options),
        ),
    ])
    if (unmerged.length > 0) await room.dismiss(unmerged)
  }

  #isStored(key: string, end: End): boolean {
    if (key.startsWith('closing/')) return Array.isArray(this.#stored.get(key.replace('closing', 'kept'))?.value)
    return covers(key, endOf(key, this.#stored.get(key)?.value), end)
  }

  /** False once the tickets of this end have left the store, or admit no guest anyway. */
  #matters(key: string, end: End): boolean {
    return ticketsOf(key, end).some((id) => (key.startsWith('ticket/') ? this.#recordOf(id) : this.#describe(id)))
  }

  /** Whether the store has a ticket of this end that is not revoked. Unlike `#matters`, it asks no clock. */
  #hasTicket(key: string, end: End): boolean {
    return ticketsOf(key, end).some((id) => typeof this.#stored.get(`ticket/${id}`)?.value === 'object')
  }

  /** The ticket's own key goes first: without the others, it would admit more guests. */
  async #delete(id: string, options?: { whenNoQuorum: 'reject' }): Promise<void> {
    const keys = ['ticket', 'kept', 'users'].map((kind) => `${kind}/${id}`).filter((key) => this.#stored.has(key))
    this.#deleting.add(id)
    try {
      await Promise.all(keys.map((key) => this.#context.room.store.delete(this.#prefix + key, options)))
    } finally {
      this.#deleting.delete(id)
    }
  }

  /** The ended tickets that any member may delete. */
  #longEnded(): string[] {
    const before = this.#context.clock.now().wall - expiredFor
    return this.#ids()
      .filter((id) => !this.#describe(id) && !this.#deleting.has(id))
      .slice(0, -endedMax)
      .filter((id) => (this.#recordOf(id)?.expires ?? 0) <= before)
  }

  /** The keys of removed users whose tickets have all ended. */
  #spareKeys(): string[] {
    return [...this.#stored].flatMap(([key, { value }]) =>
      key.startsWith('removed/') && !this.#matters(key, endOf(key, value) ?? []) ? key : [],
    )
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
    return { id, ...ticket, ...used, isOpen: !this.#ends.has(`kept/${id}`) && !this.#ends.has(`closing/${id}`) }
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
