/** Reads the box again for an export or a provider, since another page may have come and gone during this visit (X8). */
import type { MailboxParts } from '../../client/page/mailbox.js'
import { knowsKeeper } from '../../client/page/waiting/waiting.js'
import type { Timer } from '../../shared/instant.js'
import type { Outage } from '../witness/outage.js'
import type { Reader } from './reader.js'

/** A read is fresh for this long in a page that has been alone, ms: the least time between two copies. */
const freshFor = 2_000
/** Longest wait of an export, ms: as long as a visit tries a failing box. */
const exportWithin = 15_000
/** Longest wait of a provider whose page is in company, ms, since connected members need no server. */
const companyWithin = 3_000
/** Time between two looks during a wait, ms. No event tells that signaling has fallen silent. */
const lookEvery = 50

export interface CatchingPage {
  hasRoom(): boolean
  /** The host has the copies of a read. */
  readonly taken: () => unknown
}

export class CatchUp {
  readonly #parts: MailboxParts
  readonly #reader: Reader
  readonly #outage: Outage
  readonly #page: CatchingPage
  /** The read that is about to begin. The providers of one task share it. */
  #next: Promise<void> | undefined
  #hasCompany = false
  /** When the page was last in company, ms of monotonic time. */
  #metAt = Number.NEGATIVE_INFINITY

  constructor(parts: MailboxParts, reader: Reader, outage: Outage, page: CatchingPage) {
    this.#parts = parts
    this.#reader = reader
    this.#outage = outage
    this.#page = page
    parts.peer.connection.listen({
      members: (members) => {
        const hasCompany = members.some(({ link }) => link && link !== 'memory')
        if (hasCompany || this.#hasCompany) this.#metAt = this.#now
        this.#hasCompany = hasCompany
      },
    })
  }

  /** Resolves when the page has a room and the documents of the box, or cannot have those now. Never rejects. */
  async forDocument(): Promise<void> {
    const { peer } = this.#parts
    await new Promise<void>((resolve) => {
      const look = (): unknown => (this.#page.hasRoom() || peer.connection.ended) && resolve(void stop())
      const stop = peer.connection.listen({ status: look, ended: look })
      look()
    })
    const [{ readAt }, since] = [this.#reader, this.#now]
    const isFresh = since <= readAt + freshFor && !this.#hasCompany && this.#metAt < readAt - freshFor
    const isLate = (): boolean => this.#hasCompany && this.#now > since + companyWithin
    await this.#until(isFresh ? this.#reader.reading : this.#read(), isLate)
  }

  /** Resolves when the room has what the box has now, or cannot have it. Never rejects. */
  async forExport(): Promise<void> {
    const { connection } = this.#parts.peer
    const since = this.#now
    const isLate = (): boolean => this.#now > since + exportWithin
    const apply = async (): Promise<void> => {
      await this.#read()
      while (!isLate() && !this.#isFutile) {
        const isApplied = this.#reader.visit.stage === 'applied' && connection.status?.phase === 'ready'
        if (isApplied && (await connection.call({ type: 'mail.mark', consistency: 'local' }))) return
        // The export itself waits for the room then, or rejects.
        if (connection.status?.phase !== 'ready' && !connection.keepsCalls) return
        await new Promise<void>((resolve) => connection.clock.after(lookEvery, resolve))
      }
    }
    if (!this.#isFutile && this.#parts.surroundings().answer) await this.#until(apply(), isLate)
  }

  /** The start of a visit reads and takes by itself. */
  #read(): Promise<void> {
    const reader = this.#reader
    if (reader.visit.stage === 'begun' || this.#isFutile) return reader.reading
    this.#next ??= Promise.resolve().then(async () => {
      this.#next = undefined
      await reader.read()
      if (!reader.error && reader.visit.stage !== 'listed') await reader.take().then(this.#page.taken)
    })
    return this.#next
  }

  #until(work: Promise<void>, isLate: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      let timer: Timer | undefined
      const look = (): void => {
        if (this.#isFutile || isLate()) resolve()
        else timer = this.#parts.peer.connection.clock.after(lookEvery, look)
      }
      const end = (): void => resolve(timer?.cancel())
      work.then(end, end)
      look()
    })
  }

  get #isFutile(): boolean {
    const { peer, surroundings } = this.#parts
    return Boolean(peer.connection.ended || this.#reader.error || this.#outage.offline || knowsKeeper(surroundings()))
  }

  get #now(): number {
    return this.#parts.peer.connection.clock.now().monotonic
  }
}
