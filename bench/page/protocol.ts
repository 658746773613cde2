/**
 * What the benchmark calls in its pages, as `window.bench`, and what a page says to its probe
 * worker.
 */
import type { JoinOptions } from '../../src/index.js'

export type PageJoinOptions = Pick<JoinOptions, 'signaling' | 'links' | 'linger' | 'secret'>

/** Times are the page's `performance.timeOrigin + performance.now()`, durations are ms. */
export interface BenchApi {
  clock(): number
  /** From the call of `join` until it resolves, and until a lock asked for then is granted. */
  join(room: string, options: PageJoinOptions): Promise<{ peerId: string; joinMs: number; lockMs: number }>
  /** Joins these rooms one after the other, and stays in them. */
  joinRooms(rooms: readonly string[], options: PageJoinOptions): Promise<void>
  state(): Promise<PageState>
  /** Adds 1 to a shared number so many times, one call after the other. Returns the last sum. */
  addUp(way: 'store.update' | 'counter.add', name: string, calls: number): Promise<number>
  /** Writes that many keys. */
  fill(count: number): Promise<void>
  /** When this page had seen that many keys of `fill`. */
  filled(count: number): Promise<number>
  /** Leaves the room and joins it again with these options. Returns the time of its `reset`. */
  meet(options: PageJoinOptions): Promise<number>
  export(): Promise<{ ms: number; data: Uint8Array }>
  import(data: Uint8Array): Promise<{ ms: number; written: number }>
  /** Takes locks one after the other. Returns the duration of each acquire and each release. */
  acquireAndRelease(count: number): Promise<{ acquire: number[]; release: number[] }>
  /** `lease`: how long the lock outlives a silent page, ms; the room's own by default. */
  acquire(name: string, lease?: number): Promise<void>
  /** Holds or waits until `endClaim`, which rejects if the claim has ended by itself. */
  claim(kind: ClaimKind): Promise<void>
  endClaim(): Promise<void>
  /** Resolves once the request is in the queue. */
  queueFor(name: string): Promise<void>
  /** When the lock that was queued for was granted. */
  granted(name: string): Promise<number>
  /** When `release` was called; resolves when the room has agreed. */
  release(name: string): Promise<number>
  /**
   * Passes `count` phases of a barrier of three. This page arrives last in every third phase,
   * beginning with number `turn` (0 to 2).
   */
  passPhases(turn: number, count: number): Promise<Arrival[]>
  /**
   * Runs users that each take locks in sequence. Resolves with all holds, in the order of their
   * ends.
   */
  takeTurns(plan: TurnPlan): Promise<Hold[]>
  /**
   * Begins to acquire and release a lock of its own again and again, and to watch for another
   * leader than that one.
   */
  watchFailover(leader: string): void
  failover(): Promise<Failover>
  /** The `pagehide` of the last page of this browser that went, by its clock. */
  lastPageHide(): number | null
  /** The last `freeze` of this page, by its clock. */
  lastFreeze(): number | null
  /** The next page of this tab joins the same room in its first script. */
  rejoinAfterReload(): void
  /**
   * The times of that reload, on this page's clock: first script, `join` resolved, lock granted.
   */
  rejoined(): Promise<Rejoined>
  /** One end of the link to that probe: a BroadcastChannel. */
  openBroadcast(to: ProbeId, name: string): Promise<void>
  /**
   * One end of the link to that probe: an RTCDataChannel, handed to the worker. Descriptions carry
   * all candidates.
   */
  offer(to: ProbeId): Promise<string>
  answer(to: ProbeId, offer: string): Promise<string>
  accept(to: ProbeId, answer: string): Promise<void>
  /** Measures round trips between two workers. `rest`: the pause before each, ms. */
  roundTrips(to: ProbeId, count: number, rest: number): Promise<number[]>
  /** From the worker: one transaction with one put, made durable, and waited for. */
  writes(count: number, rest: number): Promise<number[]>
  /**
   * Runs bare hand-overs as probe `me` of three. Probe 0 leads and begins. Returns the times of
   * this page's turns.
   */
  passTurns(me: ProbeId, count: number): Promise<number[]>
  /**
   * Shares a Yjs document with the other pages that do, beside the room. `signaling`: addresses of
   * its servers; none in one browser.
   */
  openYjs(name: string, signaling: readonly string[]): Promise<void>
  /** What this page has sent of that document to other browsers. */
  yjsTraffic(): Promise<Traffic>
  /** Shares another Yjs document, by `comity/yjs` and without storing it. */
  openProvider(): Promise<void>
  /** Measures saves in a new room that has only this page, ms. */
  timeSaves(durability: Durability, count: number): Promise<Saves>
  /** Listens to a channel of the room, if this page does not yet. Returns the number of its peers. */
  openChannel(): number
  /** One step towards a bare data channel between two pages: null gives an offer, and an offer its answer. */
  negotiateBare(description: string | null): Promise<string>
  /** Measures the time until the other page has that many bytes, ms. That page has to answer sets. */
  pump(line: LineName, bytes: number): Promise<number>
  /** From now on this page answers what `askBySet` of another one sets. */
  answerSets(means: Means): void
  /**
   * Measures half the time from a `set` until its answer is seen. `rest`: the pause before each,
   * ms.
   */
  askBySet(means: Means, count: number, rest: number): Promise<number[]>
  /** Begins to set ten values in turns, each time to the number of the update. */
  pour(means: Means, perSecond: number, seconds: number): void
  /** Resolves when all updates of `pour` are saved. */
  poured(means: Means): Promise<Pouring>
  watchPouring(means: Means): void
  /** The updates of another page's `pour` that this page has seen. */
  seenPouring(means: Means): readonly Seen[]
}

/** What a page holds or waits for in a quiet room. */
export type ClaimKind = 'lock' | 'leadership' | 'wait for lock' | 'wait for task'

/** A channel of the room, or a data channel without the library. */
export type LineName = 'channel' | 'bare'
/** How pages share values: by variables, by a Yjs document over `y-webrtc` or `comity/yjs`, or as messages. `workers`: by the probes. */
export type Means = 'variables' | 'yjs' | 'provider' | 'workers' | LineName

export type Durability = 'strict' | 'relaxed'
/** Until a variable's `set` resolves, and until `flush()` does after an edit of a Yjs document. */
export type Saves = Record<'set' | 'flush', number[]>

export interface Traffic {
  readonly messages: number
  readonly bytes: number
}

export interface Pouring {
  /** By number of the update. */
  readonly setAt: readonly number[]
  readonly savedAt: number
}

export interface Seen {
  readonly number: number
  readonly seenAt: number
}

/** The number of a page among those that are probed together. */
export type ProbeId = 0 | 1 | 2

export interface TurnPlan {
  /** The room's locks, or `navigator.locks` in its place. */
  readonly locks: 'room' | 'browser'
  /** For each user, the names of the locks that it takes in sequence. */
  readonly users: readonly (readonly string[])[]
}

export interface Hold {
  readonly name: string
  readonly askedAt: number
  readonly grantedAt: number
  /** When the callback ended, and with it the hold. */
  readonly endedAt: number
}

export interface Rejoined {
  readonly peerId: string
  readonly scriptAt: number
  readonly readyAt: number
  readonly lockedAt: number
}

export interface PageState {
  readonly peerId: string
  readonly leader: string | null
  readonly term: number
  readonly ready: boolean
  readonly voters: number
  readonly connected: number
  readonly learners: number
  readonly commitIndex: number
  readonly writes: number
  /** The host's own smoothed time of one durable write. */
  readonly writeMs: number
  readonly framesSent: number
  readonly framesReceived: number
  readonly frameBytes: number
  readonly links: string
}

export interface Failover {
  /** When another leader was known. */
  readonly knownAt: number
  /** The first grant after that, and when it had been asked for. */
  readonly grantedAt: number
  readonly askedAt: number
}

export type ToProbe =
  | { readonly id: number; readonly type: 'broadcast'; readonly to: ProbeId; readonly name: string }
  | { readonly id: number; readonly type: 'channel'; readonly to: ProbeId; readonly channel: RTCDataChannel }
  | {
      readonly id: number
      readonly type: 'roundTrips'
      readonly to: ProbeId
      readonly count: number
      readonly rest: number
    }
  | { readonly id: number; readonly type: 'writes'; readonly count: number; readonly rest: number }
  | { readonly id: number; readonly type: 'passTurns'; readonly me: ProbeId; readonly count: number }
  /** The page gives back the turn that it was given. */
  | { readonly id: number; readonly type: 'passOn' }

/** The answer to the message of that id; with a number of its own, a turn for the page. */
export type FromProbe = { readonly id: number; readonly samples: number[] } | { readonly turn: number } | Text

/** From one page to another, through both probes. It gets no answer. */
export interface Text {
  readonly text: string
}

/** When a page arrived at a barrier, and when it saw the phase pass. */
export interface Arrival {
  readonly arrivedAt: number
  readonly passedAt: number
}
