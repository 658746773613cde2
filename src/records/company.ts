/** The room, once it is there: whether it is in reach, who is at which record, and the news between pages. */
import type { AnyRoom } from '../app/any-room.js'
import { observePeople } from '../app/people/people.js'
import type { Lock } from '../client/locks/lock.js'
import type { Clock, Timer } from '../shared/instant.js'
import { Editors } from './editors.js'
import { Listeners } from './listeners.js'
import type { Colleague, RecordVersion } from './types.js'

/** A room that is out of reach for less than this still counts as connected, ms. A start or an election is shorter. */
const grace = 3_000

/** All that passes through the room about a record, unless the option `live` is on. */
export type News = {
  readonly key: string
  /** Null if the record has changed to a version that the sender does not know. Absent if it has not changed. */
  readonly version?: RecordVersion
  readonly isDeleted?: true
  readonly isDeclined?: true
}

export class Company {
  readonly changed: Listeners = new Listeners()
  /** The room has come into reach, so the page may have missed news. */
  readonly returned: Listeners = new Listeners()
  readonly heard: Listeners<[news: News, from: string]> = new Listeners()
  /** Begins the name of each lock, intent and channel. */
  readonly prefix: string
  readonly editors: Editors
  /** The locks of the records that have closed with a draft in this task, by key. */
  readonly spareLocks = new Map<string, { readonly lock: Lock; readonly since: number }>()
  isLive = false
  isConnected = true
  readonly #clock: Clock
  /** The changes that this page has made while the room was out of reach. */
  readonly #untold = new Map<string, News>()
  #room: AnyRoom | undefined
  #timer: Timer | undefined

  constructor(kind: string, clock: Clock, signal: AbortSignal) {
    this.prefix = `comity:record/${kind}/`
    this.#clock = clock
    this.editors = new Editors(this.prefix, clock, this.changed.tell)
    this.heard.add(({ key }, from) => this.editors.free(key, this.userAt(from)), signal)
    this.#awaitRoom()
    signal.addEventListener('abort', () => this.#timer?.cancel())
  }

  /** Undefined before the room is there, and after it has ended. */
  get room(): AnyRoom | undefined {
    return /left|failed/.test(this.#room?.status ?? '') ? undefined : this.#room
  }

  /** A login that is back brings a new room. */
  enter(room: AnyRoom, signal: AbortSignal): void {
    this.#room = room
    if (!this.room) return
    this.editors.watch(room, signal).catch(() => {})
    const view = room.locks.observe(this.prefix)
    const review = (): unknown => this.#room === room && this.#setLive(Boolean(this.room && view.current.isLive))
    view.subscribe(review, { signal })
    room.observeStatus().subscribe(review, { signal })
    for (const source of [room.intents, room.members, observePeople(room)])
      source.subscribe(() => this.changed.tell(), { signal })
    room.channel<News>(this.prefix).listen((news, from) => this.heard.tell(Object(news), from), { signal })
    this.changed.tell()
  }

  tellChanged(news: News): void {
    if (this.isLive) this.tell(news)
    else if (news.version !== undefined || !this.#untold.has(news.key)) this.#untold.set(news.key, news)
  }

  /** A page that misses the news loads the record when the room is back. */
  tell(news: News, to?: string): void {
    this.editors.free(news.key, this.room?.user)
    this.room
      ?.channel<News>(this.prefix)
      .send(news, to ? { to } : {})
      .catch(() => {})
  }

  personOf(user: string): Colleague {
    return { user, name: this.#room && observePeople(this.#room).current.get(user)?.name }
  }

  /** Undefined until that page is connected. */
  userAt(peerId: string | undefined): string | undefined {
    return this.room?.members.current.find((member) => member.peerId === peerId)?.user
  }

  /** For each record, the users of the other people who have it open. */
  viewers(): Map<string, Set<string>> {
    const viewers = new Map<string, Set<string>>()
    for (const { resource, peerId } of (this.isConnected && this.room?.intents.current) || []) {
      const user = resource.startsWith(this.prefix) && this.userAt(peerId)
      const key = resource.slice(this.prefix.length)
      if (user && user !== this.room?.user) viewers.set(key, (viewers.get(key) ?? new Set<string>()).add(user))
    }
    return viewers
  }

  /** These users as people, without the editor. */
  peopleOf(users: Iterable<string> = [], editor?: string): Colleague[] {
    return [...users].flatMap((user) => (user === editor ? [] : this.personOf(user)))
  }

  #setLive(isLive: boolean): void {
    const wasLive = this.isLive
    this.isLive = isLive
    if (wasLive && !isLive) this.#awaitRoom()
    if (isLive && !wasLive) {
      this.#timer?.cancel()
      this.isConnected = true
      for (const news of this.#untold.values()) this.tell(news)
      this.#untold.clear()
      this.returned.tell()
    }
    this.changed.tell()
  }

  #awaitRoom(): void {
    this.#timer = this.#clock.after(grace, () => {
      this.isConnected = false
      this.changed.tell()
    })
  }
}
