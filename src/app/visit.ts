/** One room that a page has opened: finds its secret and its person, and keeps a handle for the bar. */
import { whenAborted } from '../client/aborted.js'
import type { JoinOptions } from '../client/options.js'
import type { PageRooms } from '../client/page-rooms.js'
import { roomAddress } from '../client/secret.js'
import { observeSaving } from '../mailbox/index.js'
import { followLinks, roomOfAddress } from './address.js'
import { Bar } from './bar/bar.js'
import { type AnyRoom, noteOpened } from './opened.js'
import type { Opening } from './options.js'
import { OtherRooms } from './other-rooms.js'
import { namesOf, observePeople } from './people.js'
import { checkAnswer, type NameAnswer, readUser, storeUser } from './person.js'
import type { KnownRoom } from './rooms.js'

/** The options of `join` that a visit has chosen, and that each further handle needs. */
export type Chosen = Pick<JoinOptions, 'secret' | 'create' | 'user'>

export class Visit {
  readonly name: string
  /** Resolves when the page is in the room as its person. */
  readonly entered: Promise<Chosen>
  hasFailed = false
  readonly #opening: Opening
  readonly #join: PageRooms['join']
  readonly #end = new AbortController()
  readonly #bar: Bar | undefined
  readonly #others: OtherRooms | undefined
  #known: KnownRoom | undefined
  #room: AnyRoom | undefined
  #isEntering = true

  constructor(name: string, opening: Opening, join: PageRooms['join']) {
    const { signal } = this.#end
    const { secret, mailbox, worker } = opening.join
    this.name = name
    this.#opening = opening
    this.#join = join
    if (secret === undefined) {
      const present = (): string | undefined => this.#known?.secret
      const hasMailbox = Boolean(mailbox)
      this.#others = new OtherRooms({
        name,
        signal,
        hasMailbox,
        worker,
        present,
        join: (room) => this.#joinOther(room),
      })
      followLinks(present, signal)
    }
    if (opening.bar) this.#bar = new Bar(name, opening, this.#others, signal)
    this.entered = this.#enter()
    this.entered.catch((error: unknown) => this.fail(error))
  }

  /** Leaves the room. The bar stays, and tells why. */
  fail(error: unknown): void {
    this.hasFailed = true
    void this.#room?.leave()
    this.#bar?.fail(error)
  }

  /** Removes the bar. Resolves when the visit's own handle has left. */
  async end(): Promise<void> {
    this.#end.abort()
    await this.#room?.leave()
  }

  async #enter(): Promise<Chosen> {
    const { askName, join: given } = this.#opening
    if (given.secret === undefined) this.#known = await roomOfAddress(this.name)
    const secret = this.#known?.secret ?? (given.secret as string)
    const address = await roomAddress(this.name, secret)
    const chosen = { secret, create: given.create ?? this.#known?.isOwn ?? true, user: given.user ?? readUser(address) }
    let room = await this.#joinAs(chosen)
    while (askName && !(await this.#isListed(room))) {
      const answer = await this.#ask(room)
      // Another tab of this browser has answered.
      if (!answer) continue
      const user = 'user' in answer ? answer.user : room.user
      if ('name' in answer) await namesOf(room).get(user).set(answer.name)
      if (given.user === undefined) storeUser(address, user)
      if (user === room.user) continue
      chosen.user = user
      await room.leave()
      room = await this.#joinAs(chosen)
    }
    this.#isEntering = false
    this.#bar?.open({ room, address, changePerson: () => this.#changePerson(room, address) })
    this.#sendOthers(room)
    if (this.#opening.versions)
      void import('./versions/earlier-versions.js').then(
        (late) => late.start(room, this.#opening, this.#bar),
        console.warn,
      )
    return chosen
  }

  async #joinAs(chosen: Chosen): Promise<AnyRoom> {
    const { askName, words, join: given } = this.#opening
    const { signal } = this.#end
    const { onWaiting } = given
    const options: JoinOptions<never> = { ...given, ...chosen, until: 'local', signal }
    // Later the app's own handle tells it.
    if (typeof onWaiting === 'function') options.onWaiting = (why) => this.#isEntering && onWaiting(why)
    const room = await this.#join<unknown, unknown>(this.name, options)
    this.#room = room
    signal.throwIfAborted()
    const isOwn = Boolean(chosen.create && this.#known?.isOwn)
    noteOpened(room, { words, asksName: Boolean(askName), linkedSecret: this.#known?.secret, isOwn })
    this.#bar?.follow(room)
    return room
  }

  /** A browser that is new to the room waits for the room's names, so that a person can find herself among them. */
  async #isListed(room: AnyRoom): Promise<boolean> {
    const people = observePeople(room)
    await people.loaded
    return people.current.has(room.user)
  }

  /** Resolves with null if the room comes to list this page's user first. Rejects if the room or the visit ends. */
  #ask(room: AnyRoom): Promise<NameAnswer | null> {
    const asking = new AbortController()
    return new Promise<NameAnswer | null>((resolve, reject) => {
      const { signal } = this.#end
      asking.signal.addEventListener(
        'abort',
        whenAborted(signal, () => reject(signal.reason)),
      )
      room.observeStatus().subscribe(({ error }) => error && reject(error), asking)
      if (this.#opening.askName === true)
        observePeople(room).subscribe((all) => all.has(room.user) && resolve(null), asking)
      this.#question(room, asking.signal).then(resolve, reject)
    }).finally(() => asking.abort())
  }

  /** With `signal` the question has no "Cancel", and ends when that aborts. Null stands for no answer. */
  async #question(room: AnyRoom, signal?: AbortSignal): Promise<NameAnswer | null> {
    const { askName, join: given } = this.#opening
    const people = observePeople(room)
    if (typeof askName !== 'function') return (await this.#bar?.askName(room, signal)) ?? null
    const answer = checkAnswer(await askName(people.current), people.current)
    if (given.user !== undefined && 'user' in answer && answer.user !== given.user)
      throw new TypeError('the result of askName: expected { name }, since options.user names the person')
    return answer
  }

  /** The app has its room under the old user, so the page reloads. Resolves with false if the choice cannot be stored. */
  async #changePerson(room: AnyRoom, address: string): Promise<boolean> {
    const answer = await this.#question(room)
    if (!answer || ('user' in answer && answer.user === room.user)) return true
    const user = 'user' in answer ? answer.user : crypto.randomUUID()
    if (!storeUser(address, user)) return false
    if ('name' in answer) await namesOf(room).get(user).set(answer.name)
    location.reload()
    return true
  }

  /** The other rooms wait until this one has reached the server, so they do not slow its start, or open for nothing. */
  #sendOthers(room: AnyRoom): void {
    const stop = observeSaving(room).subscribe(({ state, error }) => {
      if (state !== 'saved' && error?.code !== 'conflict') return
      stop()
      this.#others?.send().catch(console.warn)
    }, this.#end)
  }

  async #joinOther({ secret, isOwn }: KnownRoom): Promise<AnyRoom> {
    const { signal: _ofCall, ...given } = this.#opening.join
    const user = given.user ?? readUser(await roomAddress(this.name, secret))
    const quietly = { until: 'local', warnOfUnsaved: false, linger: 0, onWaiting() {} } as const
    return this.#join(this.name, { create: isOwn, ...given, secret, user, ...quietly })
  }
}
