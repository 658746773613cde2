/**
 * After the server's goodbye, tabs of other users are a page's company (X15). That lasts only while the browser keeps
 * finding that its line works and the server is down, since other browsers go on without it once the server is back.
 */
import type { MailboxParts } from '../../client/page/mailbox.js'
import type { MemberRecord } from '../../contract/messages.js'
import { directOf } from '../../signaling/transport/direct.js'
import type { Reader } from '../reading/reader.js'
import { serverProbeOf } from '../storage/ground.js'
import type { Line } from './outage.js'
import { type Note, noteLasts, renewEvery, TabNote } from './tab-note.js'

/** Tabs go on for this long after the server was last found down, ms: three renewals. */
const freshFor = 6_000
/** The pause after a question or a read that has shown nothing, ms. */
const againAfter = 1_000

export interface GoodbyeOwner {
  /** The result of `look` may have changed. */
  look(): void
  /** Another tab has reached the server, so this page's dial needs its time. */
  ended(): void
}

export class ServerGoodbye {
  /** How long ago the server was found down, ms. Undefined unless the last look has found company. */
  age: number | undefined
  readonly #parts: MailboxParts
  readonly #reader: Reader
  readonly #owner: GoodbyeOwner
  readonly #note: TabNote
  /** The last look at which signaling answered, if no other browser can have gone on without this one by then. */
  #sound: Note | undefined
  /** `newsAt` of signaling when the page last began a read that has found no later work. */
  #checkedNews: number | undefined
  /** The note at the last look. */
  #known: Note | undefined
  /** When the last withheld win was made, ms since 1970. */
  #wonAt = 0
  #wasAnswered = false
  #isBusy = false
  /** The earliest time of the next question or read, ms of monotonic time. */
  #retryAt = 0

  constructor(parts: MailboxParts, reader: Reader, owner: GoodbyeOwner) {
    this.#parts = parts
    this.#reader = reader
    this.#owner = owner
    this.#note = new TabNote(parts.peer, 'server-down')
  }

  /** True while a goodbye could count, or does. The page then has to look also while it is hidden. */
  get isAtStake(): boolean {
    return Boolean(this.#sound ?? this.#known)
  }

  /** Returns true if tabs count as company. `isSure`: the page is ready, and in no draft or visit. */
  look({ isAnswered, isOffline }: Line, isSure: boolean): boolean {
    const { peer, links } = this.#parts
    const before = this.#known
    this.age = this.#known = undefined
    if (isAnswered && !this.#wasAnswered) this.#note.remove()
    this.#wasAnswered = isAnswered
    if (isAnswered) {
      this.#wonAt = 0
      this.#sound = isSure ? this.#soundNow() : undefined
      return false
    }
    const { hasSaidGoodbye, newsAt } = links()?.peers ?? {}
    if (!hasSaidGoodbye || newsAt !== this.#checkedNews) this.#sound = undefined
    if (this.#sound && Math.abs(this.#wall - this.#sound.at) >= noteLasts) this.#sound = undefined
    const note = this.#note.read()
    this.#known = note
    if (note) this.#sound = undefined
    else if (before) this.#owner.ended()
    if (isOffline) return false
    if (this.#sound || (note && (this.#wall - note.at >= renewEvery || note.at < this.#wonAt))) this.#ask()
    if (!note || this.#wall - note.at >= freshFor || note.history !== peer.connection.status?.history) return false
    if (this.#hasOtherUser) this.age = this.#wall - note.at
    return this.age !== undefined
  }

  /** The page has just won something. The result says whether the server has been found down since then. */
  confirm(): () => boolean {
    const wonAt = this.#wall
    this.#wonAt = wonAt
    if (this.age !== undefined) this.#ask()
    return () => this.age !== undefined && (this.#known?.at ?? 0) >= wonAt
  }

  /** True if a connected tab of this browser has another user. */
  get #hasOtherUser(): boolean {
    const { peer, surroundings } = this.#parts
    const isOther = ({ user, connected }: MemberRecord): boolean => connected && (user ?? peer.user) !== peer.user
    return surroundings().others.some((one) => isOther(one) && one.browserId === this.#reader.browser)
  }

  #soundNow(): Note | undefined {
    const { peer, surroundings, links } = this.#parts
    const [{ urls, transports }, history] = [peer.joining, peer.connection.status?.history]
    // A further server or a public service would be the witness of other browsers.
    if (!history || !this.#hasOtherUser || urls.length !== 1 || !transports.every(directOf)) return
    const [{ shown, others, isUnsure }, newsAt] = [surroundings(), links()?.peers.newsAt]
    if (isUnsure || this.#reader.visit.stage !== 'applied') return
    if (newsAt !== this.#checkedNews) return this.#checkBox(newsAt)
    const isLinked = (id: string): boolean => others.some(({ peerId, connected }) => peerId === id && connected)
    return shown.every(isLinked) ? { at: this.#wall, history } : undefined
  }

  /** A browser that has come or gone may have saved a win while this one's line was silent. */
  #checkBox(newsAt: number | undefined): undefined {
    const [reader, { connection }] = [this.#reader, this.#parts.peer]
    this.#run(async () => {
      await reader.read()
      if (reader.error) return false
      await reader.take()
      if (!(await connection.call({ type: 'mail.mark', consistency: 'local' }))) return false
      this.#checkedNews = newsAt
      return true
    })
  }

  #ask(): void {
    const { peer, links } = this.#parts
    this.#run(async () => {
      const at = this.#wall
      const isDown = await serverProbeOf(peer)()
      // The server may have been back in between, unless the last finding is recent.
      const last = this.#note.read() ?? this.#sound
      if (!last || this.#wall - last.at >= noteLasts || this.#wasAnswered || peer.connection.ended) return false
      if (isDown) this.#note.write({ ...last, at: Math.max(at, last.at) })
      else links()?.ping(false)
      return isDown && this.#note.read() !== undefined
    })
  }

  /** Runs one step at a time. `step` resolves with false if it has shown nothing, and rejects only if the room has ended. */
  #run(step: () => Promise<boolean>): void {
    const { clock } = this.#parts.peer.connection
    if (this.#isBusy || clock.now().monotonic < this.#retryAt) return
    const end = (hasShown: boolean): void => {
      this.#isBusy = false
      this.#retryAt = hasShown ? 0 : clock.now().monotonic + againAfter
      // Browsers slow down a hidden page's chain of timers to one a minute, but not a timer that an answer has set.
      clock.after(renewEvery, this.#owner.look)
      this.#owner.look()
    }
    this.#isBusy = true
    step().then(end, () => end(false))
  }

  get #wall(): number {
    return this.#parts.peer.connection.clock.now().wall
  }
}
