/** One page of the app: it makes a person's calls, and shows the judge its screen. */
import { Doc } from 'yjs'
import { type Cause, openRoom } from '../../../src/app/index.js'
import {
  ComityError,
  type Lock,
  LockLostError,
  type Room,
  RoomLeftError,
  StaleFenceError,
  UnsentWorkError,
} from '../../../src/index.js'
import { type Replicated, replicate } from '../../../src/reducer/index.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { MemoryPage } from '../../../src/testing/page.js'
import { ComityProvider } from '../../../src/yjs/index.js'
import { type App, calls, documents, lockOf, sharedKey } from './calls.js'
import { storedWithin, type Witness } from './judge.js'
import type { Hold } from './leases.js'
import type { Saving } from './saving.js'
import { Seat } from './table.js'
import type { Person, Town } from './town.js'
import { turnOptions } from './votes.js'
import { judgeWait, type Reason, type Wait } from './waits.js'
import { describe, isOnScreen, type Kind, type Screen, type Work } from './work.js'

export const roomName = 'trip'

/** The time between two looks at the screen, ms. A change of `saving` is seen at once. */
const lookEvery = 250
/** A page that is shown again has read the box after this long with a sound network, ms. */
const readWithin = 6_000

/** A person reads a conflict for this long before she dismisses it, ms: longer than the judge lets a view lag. */
const dismissesAfter = 1_500

/** The time between two writes of a person who keeps writing, ms. */
const writeEvery = 1_000

/** How a person works for some seconds. */
export interface Sitting {
  /** She holds a lock meanwhile, and each second write has it as its fence. The others set her own key. */
  readonly holds: boolean
  /** She writes only at the beginning and at the end, so the room may become idle. */
  readonly rests: boolean
  /** Gets the number of seconds that she has sat. */
  isOver(seconds: number): boolean
}

const rules = { initial: [] as string[], reduce: (moves: string[], move: string): string[] => [...moves, move] }

/** A second game, whose action names the number of moves before it. So it refuses a move that was made offline, if another has come first. */
const duel = {
  initial: 0,
  reduce(moves: number, after: number): number {
    if (after !== moves) throw new Error('another move has come first')
    return moves + 1
  },
}

/** The share of pages that take a place at the table by themselves, and of calls that come with a move there. */
const atTable = { places: 0.25, moves: 0.1 } as const

export class Tab {
  readonly name: string
  readonly person: Person
  readonly page: MemoryPage
  /** Since when its browser keeps it frozen, true ms. */
  frozenAt: number | undefined
  /** Once the page has its room. */
  seat: Seat | undefined
  readonly #town: Town
  /** The table has draws of its own, so that it takes none from the calls. */
  readonly #tablePrng: Prng
  readonly #prng: Prng
  readonly #witness: Witness
  readonly #joined: Promise<Room>
  /** The calls that have not settled, each with its present wait while online, ms. */
  readonly #waits = new Map<Work, number>()
  /** Those, and all other calls that wait for no person, in their order. */
  readonly #calls = new Set<Wait>()
  /** The promises `loaded` that have resolved. */
  readonly #loaded = new Set<Promise<unknown>>()
  readonly #providers = new Map<string, ComityProvider>()
  readonly #holds = new Map<Lock, Hold>()
  readonly #memory: App['memory'] = {}
  /** While the page is blocked, the calls that its person makes as soon as it runs again. */
  #clicks: Kind[] | null = null
  #sittings = 0
  #room: Room | undefined
  #readViews: () => Screen = () => ({})
  #game: Replicated<string[], string> | undefined
  #duel: Replicated<number, number> | undefined
  #saving: Saving = 'loading'
  /** The last one that the story has told. */
  #cause: Cause | null = null
  /** For how long the page has run without a line, ms. */
  #cutOffFor = 0
  /** When the page last stopped for a block. True ms. */
  #blockedAt = 0
  /** When the page was last shown again, until it has had the time to read. True ms. */
  #shownAt: number | null = null
  #hasCounted = false
  /** Whether its person dismisses conflicts. The others leave them for a later visit. */
  #dismisses: boolean
  #isTidying = false
  /** For how long the page has listed a conflict, ms. */
  #listsFor = 0
  #isLeaving = false
  /** For how long a call has waited online in a room without a majority, ms. */
  #lacksMajorityFor = 0

  /** `opensAll`: the page shows the game and all documents. Others pass on what they never open. */
  constructor(town: Town, person: Person, name: string, opensAll: boolean) {
    this.#town = town
    this.person = person
    this.name = name
    this.#prng = town.world.prng.fork(`tab ${name}`)
    this.#tablePrng = this.#prng.fork('table')
    this.#dismisses = this.#prng.fork('conflicts').chance(0.5)
    this.page = town.doubles.page(person.name)
    this.#witness = town.judge.opened(name, person.browser)
    this.page.thread.onDeath(() => {
      this.#witness.hasEnded = true
    })
    const installation = this.page.install()
    this.#joined = this.#follow('openRoom', openRoom(roomName, { ...town.roomOptions(), user: person.name }))
    installation.dispose()
    town.awaitKeys()
    this.page.thread.clock.after(lookEvery, () => this.#judgeWaits())
    this.#joined.then((room) => this.#start(room, opensAll)).catch((error) => this.#rejected('join', error))
  }

  get isOpen(): boolean {
    return !this.page.thread.isDead
  }

  get peerId(): string | undefined {
    return this.#room?.peerId
  }

  get isBusy(): boolean {
    return this.#waits.size > 0 || this.#sittings > 0 || Boolean(this.#clicks?.length)
  }

  get isBlocked(): boolean {
    return this.#clicks !== null
  }

  get isHolding(): boolean {
    return this.#holds.size > 0
  }

  get isReady(): boolean {
    return this.#room?.status === 'ready'
  }

  get saving(): Saving {
    return this.#saving
  }

  /** Whether `room.unmerged` has a conflict, which only a person removes. */
  get hasConflict(): boolean {
    return this.#room?.unmerged.current.some(({ reason }) => reason !== 'pending') ?? false
  }

  hasMember(other: Tab): boolean {
    return this.#room?.members.current.some(({ peerId }) => peerId === other.#room?.peerId) ?? false
  }

  /** Stops the page's thread for so many ms while its worker runs, as `confirm()` does. */
  block(ms: number): void {
    const clicks: Kind[] = []
    this.#clicks = clicks
    this.#blockedAt = this.#town.world.now
    this.#shownAt = null
    this.page.thread.block()
    this.#town.world.after(ms, 'block ends', () => {
      this.#clicks = null
      this.#witness.runsSince = this.#town.world.now
      this.#witness.lacks.clear()
      this.page.thread.unblock()
      if (!this.isOpen || this.person.asleepSince !== null) return
      this.#town.tell(`${this.name} runs again`)
      // The code after `confirm()` runs before all tasks that have waited.
      for (const kind of clicks) this.begin(kind)
    })
  }

  /** Call it just before the page is closed or killed. */
  ends(): void {
    const { world, judge } = this.#town
    const blockedAt = this.isBlocked ? this.#blockedAt : world.now
    const ranUntil = Math.min(this.person.asleepSince ?? world.now, this.frozenAt ?? world.now, blockedAt)
    const storedUpTo = ranUntil - storedWithin
    if (this.#isLeaving || storedUpTo < this.#witness.runsSince) return
    // A first visit stores no write until the room has loaded.
    if (storedUpTo < (this.#town.firstReady.get(this.#witness.browser) ?? Infinity)) return
    judge.ended(this.#witness, storedUpTo)
    this.seat?.ended(storedUpTo)
  }

  /** Ends the page with its day. `openRoom` keeps a room in memory until it has left. */
  discard(): void {
    this.#isLeaving = true
    this.page.discard()
    void this.#room?.leave()
  }

  /** The page loses its line, is blocked, or sleeps. */
  goesAway(): void {
    for (const hold of this.#holds.values()) hold.awayAt ??= this.#town.world.now
  }

  /** The holds that read `held`. Call it after each event while the page is awake. A long task can read them too. */
  readHolds(): Hold[] {
    if (!this.isHolding) return []
    const town = this.#town
    if (this.isBlocked || !town.isOnline(this.person)) this.goesAway()
    const isExcused = town.doesBoxFail || !town.serverShows(this) || !town.couldKnow()
    const held: Hold[] = []
    for (const [lock, hold] of this.#holds) {
      const { state } = lock
      if (isExcused) hold.isExcused = true
      if (state === 'held') held.push(hold)
      else if (state !== 'unsure') this.#holds.delete(lock)
    }
    return held
  }

  /** Begins some seconds of writes, and does not wait for them. */
  sit({ holds, rests, isOver }: Sitting): void {
    const town = this.#town
    const write = async (lock?: Lock): Promise<void> => {
      const writes: Promise<void>[] = []
      for (let seconds = 0; !lock?.signal.aborted; seconds++) {
        const isLast = isOver(seconds)
        if (!rests || seconds === 0 || isLast)
          writes.push(this.#call(lock && seconds % 2 === 0 ? 'fenced' : 'own', lock))
        if (isLast) break
        await this.page.thread.sleep(writeEvery)
      }
      await Promise.all(writes)
    }
    const wait = this.#beginWait(holds ? 'the lock desk' : 'its room', undefined, holds ? 'desk' : undefined)
    let isWriting = false
    wait.awaitsPeople = () => isWriting
    const hold = async (lock: Lock): Promise<void> => {
      isWriting = true
      town.tell(`${this.name} gets the lock ${lock.name}`)
      this.#watch(lock)
      lock.addEventListener('statechange', ({ detail }) => town.tell(`${this.name}: its lock is ${detail.state}`))
      await write(lock)
      isWriting = false
    }
    town.tell(`${this.name} ${holds ? 'asks for the lock desk' : 'begins to set its own key'}`)
    this.#sittings += 1
    this.#joined
      .then((room) => {
        isWriting = !holds
        return holds ? room.locks.request('desk', hold) : write()
      })
      .catch((error) => this.#rejected('hold', error))
      .finally(() => {
        this.#calls.delete(wait)
        this.#sittings -= 1
      })
  }

  /** The page has become visible, or its device has woken. */
  shown(): void {
    this.frozenAt = undefined
    this.#shownAt = this.#witness.runsSince = this.#town.world.now
    this.#witness.lacks.clear()
  }

  /** From now on its person does what `local` asks of her: she dismisses conflicts, and opens the game. */
  tidy(): void {
    this.#dismisses = this.#isTidying = true
  }

  /** Leaves the room, and calls `forget` with `ifSaved`, in any state of the page. Resolves with whether that has deleted the room. */
  async logOut(): Promise<boolean> {
    const [town, room] = [this.#town, this.#room]
    if (!room) return false
    this.look()
    const screen = this.#screen()
    town.tell(`${this.name} logs out with ifSaved, while it says "${this.#saving}"`)
    this.#isLeaving = true
    try {
      await room.leave()
      const forgotten = this.page.forget(room.name, { secret: town.roomOptions().secret, ifSaved: true })
      town.awaitKeys()
      await forgotten
    } catch (error) {
      if (error instanceof UnsentWorkError) town.tell(`${this.name} is refused the logout: ${error.message}`)
      else town.judge.convict('uncaught', `${this.name}: the logout rejects with ${(error as Error)?.stack}`)
      return false
    }
    town.judge.loggedOut(this.#witness, screen)
    return true
  }

  /** Call it after each task of the page. */
  follow(): void {
    if (this.#room && this.#town.savingOf(this.#room) !== this.#saving) this.look()
  }

  /** Begins a call, and does not wait for it. Half of the comparisons follow a `set` of their key. */
  begin(kind: Kind): void {
    if (!this.#clicks && this.#tablePrng.chance(atTable.moves)) this.seat?.move()
    if (this.#clicks) this.#clicks.push(kind)
    else if (kind === 'swap' && this.#prng.chance(0.5))
      void this.#call('shared').then(() => (this.#isLeaving ? undefined : this.#call(kind)))
    else void this.#call(kind)
  }

  /** Resolves when the call has settled. */
  #call(kind: Kind, fence?: Lock): Promise<void> {
    const { judge, world } = this.#town
    const { person } = this
    const work: Work = {
      id: `${person.name}${++person.works}`,
      kind,
      browser: person.browser,
      begunAt: world.now,
      key: '',
    }
    judge.works.push(work)
    this.#waits.set(work, 0)
    const wait = this.#beginWait(`${work.id} (${kind})`, work, lockOf[kind])
    return this.#joined
      .then(async (room) => {
        const isDone = await calls[kind](this.#appOf(room, fence), work)
        const took = ((world.now - work.begunAt) / 1_000).toFixed(1)
        this.#town.tell(`${this.name} ${isDone ? 'has done' : 'is refused'} ${describe(work)} after ${took} s`, work)
        this.#noteCompany()
        if (isDone) judge.done(this.#witness, work, !work.hadCompany || this.#town.isOnline(person))
      })
      .catch((error) => this.#rejected(kind, error, work))
      .finally(() => {
        this.#waits.delete(work)
        this.#calls.delete(wait)
        work.typedAt = undefined
      })
  }

  #beginWait(call: string, work?: Work, lock?: string): Wait {
    const text = `${this.name}, with ${call},`
    const wait = { text, begunAt: this.#town.world.now, work, lock, silentFor: 0, desertedFor: 0 }
    this.#calls.add(wait)
    return wait
  }

  #follow<T>(call: string, result: Promise<T>, awaitsPeople = (): boolean => false): Promise<T> {
    const wait = Object.assign(this.#beginWait(call), { awaitsPeople })
    return result.finally(() => this.#calls.delete(wait))
  }

  #judgeWaits(): void {
    if (this.#isLeaving) return
    // The doubles have no `navigator`, from which the status line learns that its browser is offline.
    const cause = this.#town.isOffline(this.person) ? 'offline' : this.#room ? this.#town.causeOf(this.#room) : null
    if (cause !== this.#cause && this.#calls.size > 0) this.#town.tell(`${this.name} gives the reason "${cause}"`)
    if (this.#calls.size > 0) this.#cause = cause
    if (this.frozenAt === undefined)
      for (const wait of this.#calls)
        judgeWait(this.#town.judge, wait, cause ? 'cause' : this.#holderFor(wait), lookEvery)
    this.page.thread.clock.after(lookEvery, () => this.#judgeWaits())
  }

  #holderFor(wait: Wait): Reason {
    if (wait.awaitsPeople?.()) return 'holder'
    const holder = wait.lock && this.#room?.locks.observe(wait.lock).current.holder
    if (!holder) return null
    const tab = this.#town.presentPage(holder)
    const first = tab && [...tab.#calls].find(({ lock }) => lock === wait.lock)
    if (first === wait) return null
    return first ? 'holder' : 'absent holder'
  }

  #noteCompany(): void {
    const members = this.#room?.members.current ?? []
    const own = members.find(({ self }) => self)?.browserId
    if (!this.isReady || !members.some(({ browserId, role }) => role === 'voter' && browserId !== own)) return
    for (const work of this.#waits.keys()) work.hadCompany = true
  }

  look(): void {
    this.#noteCompany()
    const room = this.#room
    if (!room || this.#isLeaving) return
    const { firstReady, world } = this.#town
    if (this.isReady && !firstReady.has(this.#witness.browser)) firstReady.set(this.#witness.browser, world.now)
    this.#saving = this.#town.savingOf(room)
    this.#town.judge.look(this.#witness, this.isReady, this.#saving, this.#screen())
    this.seat?.look(this.#saving === 'saved', this.#cutOffFor)
    const turn = room.barrier('turn', turnOptions).observe().current
    if (turn.isLive && this.#saving === 'saved') this.#town.judge.votes.look(this.#witness, turn)
    if (this.#hasCounted || !this.isReady || this.#saving !== 'saved') return
    this.#hasCounted = true
    const { now } = this.#town.world
    const counted = (count: number): void => this.#town.judge.counted(this.#witness, count, now)
    // A read that a merge ends proves nothing.
    room
      .counter('tickets')
      .get()
      .then(counted, () => {})
  }

  #start(room: Room, opensAll: boolean): void {
    const { judge, people } = this.#town
    const store = room.store.observeAll('')
    const variables = people.map(({ name }) => room.variable(`mood/${name}`))
    const { unmerged } = room
    for (const view of [store, unmerged, ...variables]) {
      view.subscribe(() => {})
      this.#await(view.loaded)
    }
    for (const name of ['desk', ...Object.values(lockOf)]) room.locks.observe(name).subscribe(() => {})
    // A bar follows the status line from the start.
    this.#town.causeOf(room)
    this.#readViews = () => ({
      store: this.#loaded.has(store.loaded) ? store.current : undefined,
      variables: new Map(variables.flatMap((one) => (this.#loaded.has(one.loaded) ? [[one.name, one.current]] : []))),
      unmerged: unmerged.current,
    })
    room.addEventListener('reset', ({ detail: { cause } }) => {
      this.#town.tell(`${this.name} gets a reset: ${cause}`)
      if (cause === 'merged') judge.merged(this.#witness, this.#town.doesBoxFail)
    })
    this.#room = room
    this.#watchSharedKey(room).catch((error) => this.#rejected('watch', error))
    this.page.setCondition({ visible: true, phone: true, frozen: false })
    this.#sitAtTable(room)
    if (opensAll || this.#prng.chance(0.4)) this.#openGame(room)
    for (const name of documents)
      if (opensAll || this.#prng.chance(0.3))
        this.#openDocument(room, name).catch((error) => this.#rejected('document', error))
    this.#tick()
  }

  #sitAtTable(room: Room): void {
    const town = this.#town
    this.seat = new Seat(room, {
      page: this.#witness,
      judge: town.judge,
      now: () => town.world.now,
      tell: (text) => town.tell(`${this.name} ${text}`),
      follows: (...call) => this.#follow(...call),
      threw: (error) => this.#rejected('table', error),
    })
    if (this.#tablePrng.chance(atTable.places)) this.seat.takePlace()
  }

  async #watchSharedKey(room: Room): Promise<void> {
    for await (const change of room.store.watch(sharedKey))
      if (change.type === 'set' && !change.resync)
        this.#town.judge.comparisons.replaced(change.previous?.value, change.value)
  }

  #attend(room: Room): void {
    if (this.#isTidying && this.isReady && this.#saving === 'local' && !this.hasConflict) this.#openGame(room)
    this.#listsFor = this.hasConflict ? this.#listsFor + lookEvery : 0
    if (!this.#dismisses || this.#listsFor < dismissesAfter) return
    this.#listsFor = 0
    const unmerged = room.unmerged.current.filter(({ reason }) => reason !== 'pending')
    this.#town.tell(`${this.name} dismisses the conflicts of ${unmerged.map(({ key }) => key).join(', ')}`)
    this.#town.judge.dismissed({ unmerged })
    this.#follow('dismiss', room.dismiss(unmerged.map(({ id }) => id))).catch((error) =>
      this.#rejected('dismiss', error),
    )
  }

  #tick(): void {
    if (this.#isLeaving) return
    const { world, figures } = this.#town
    const isOnline = this.#town.isOnline(this.person)
    for (const [work, waited] of this.#waits) {
      this.#waits.set(work, isOnline ? waited + lookEvery : 0)
      if (isOnline && figures.waited(waited, waited + lookEvery, work.kind))
        this.#town.tell(
          `${this.name} has waited long for ${work.id} (${work.kind}), and is ${this.#room?.status}`,
          work,
        )
    }
    const lacksMajority = isOnline && this.isBusy && this.#room?.status === 'no-quorum'
    this.#lacksMajorityFor = lacksMajority ? this.#lacksMajorityFor + lookEvery : 0
    figures.lackedMajority(this.#lacksMajorityFor)
    if (this.#shownAt !== null && (!isOnline || this.#town.doesBoxFail)) this.#shownAt = null
    if (this.#shownAt !== null && world.now > this.#shownAt + readWithin) {
      this.#witness.dueFrom = this.#shownAt
      this.#shownAt = null
    }
    this.#cutOffFor = this.#town.hasLine(this.person) ? 0 : this.#cutOffFor + lookEvery
    this.look()
    if (this.#room) this.#attend(this.#room)
    const isSound = isOnline && this.isReady && !this.#town.doesBoxFail
    const isAnswered = this.#game !== undefined && !this.#room?.unmerged.current.length
    const isFree = isSound && isAnswered && !this.person.tabs.some(({ isBusy }) => isBusy)
    this.#town.judge.awaitsSaved(this.#witness, this.#saving, isFree)
    this.page.thread.clock.after(lookEvery, () => this.#tick())
  }

  #screen(): Screen {
    const game = this.#game && this.#loaded.has(this.#game.loaded) ? this.#game : undefined
    const synced = [...this.#providers].filter(([, { synced }]) => synced)
    return {
      ...this.#readViews(),
      texts: new Map(synced.map(([name, { doc }]) => [name, doc.getText().toString()])),
      // A stored action is all that `local` promises.
      moves: this.#saving === 'local' ? game?.current : game?.confirmed,
      dropped: game?.dropped.map(({ action }) => action),
    }
  }

  #appOf(room: Room, fence: Lock | undefined): App {
    return {
      room,
      fence,
      holds: (lock) => this.#watch(lock),
      person: this.person.name,
      prng: this.#prng,
      works: this.#town.judge.works,
      memory: this.#memory,
      comparisons: this.#town.judge.comparisons,
      typed: (work) => this.#town.judge.typed(this.#witness, work, () => this.#screen()),
      shows: (work) => isOnScreen(work, this.#readViews()) === true,
      game: () => {
        const game = this.#openGame(room)
        // A refusal is the purpose of that game.
        this.#duel?.dispatch(this.#duel.current).catch(() => {})
        return game
      },
      document: (name) => this.#openDocument(room, name),
    }
  }

  #watch(lock: Lock): void {
    const { browser } = this.person
    this.#holds.set(lock, { lock: lock.name, page: this.name, browser, grantedAt: this.#town.world.now })
  }

  #openGame(room: Room): Replicated<string[], string> {
    this.#game ??= replicate(room, 'game', rules)
    this.#duel ??= replicate(room, 'duel', { ...duel, onError() {} })
    this.#await(this.#game.loaded)
    return this.#game
  }

  async #openDocument(room: Room, name: string): Promise<Doc> {
    const provider =
      this.#providers.get(name) ??
      new ComityProvider(room, name, Object.assign(new Doc(), { clientID: this.#prng.uint32() }))
    // This timer runs in real time.
    clearInterval(provider.awareness._checkInterval)
    this.#providers.set(name, provider)
    await provider.loaded
    // The end of the room ends that wait too, and no person types into a page that has left.
    if (this.#isLeaving) throw new RoomLeftError()
    return provider.doc
  }

  #await(loaded: Promise<unknown>): void {
    loaded.then(
      () => this.#loaded.add(loaded),
      () => {},
    )
  }

  #rejected(call: string, error: unknown, work?: Work): void {
    const { judge, figures } = this.#town
    const reason = error instanceof LockLostError ? ` (${error.reason})` : ''
    const what = `${this.name}: ${work ? `${work.id} (${call})` : call} rejects with`
    this.#town.tell(`${what} ${error}`, work)
    if (this.#isLeaving && error instanceof ComityError) return
    if (work && error instanceof StaleFenceError) work.isRefused = true
    if (work && work.kind !== 'edit') judge.rejected(work)
    // The key that follows a vote is a write like any other.
    const isVote = work?.kind === 'vote' && work.number === undefined && error instanceof ComityError
    if (isVote && judge.votes.rejected(work, this.person.name, error))
      figures.rejected('vote: its round went on', false)
    else if (error instanceof ComityError)
      figures.rejected(`${call}: ${error.code}${reason}`, judge.leases.rejected(`${what} ${error.name}${reason}`, work))
    else judge.convict('uncaught', `${this.name}: ${call} rejects with ${(error as Error)?.stack}`, work)
  }
}
