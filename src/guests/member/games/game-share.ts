/** One shared game: each guest gets its view of the confirmed state, together with the verdicts on its actions (U11). */
import { contentOf, idOf } from '../../../reducer/game/action.js'
import type { Game, Notice } from '../../../reducer/game/game.js'
import type { GuestPort } from '../../../reducer/page/guest-port.js'
import type { Timer } from '../../../shared/instant.js'
import { encodeValue } from '../../../shared/value.js'
import { ShareError } from '../../errors.js'
import { droppedMax, inFlightMax } from '../../limits.js'
import { type Verdict, writeMessage } from '../../messages.js'
import type { MemberContext } from '../context.js'
import { Round, type Viewer } from '../shares/round.js'
import { type Move, type Request, type Seat, type Share, type ShareContext, sendFault } from '../shares/shares.js'
import type { Turns } from '../shares/turns.js'
import type { GameOptions } from '../types.js'
import { type Mark, Marks } from './mark.js'
import { hasOpenDice, Referee } from './referee.js'
import { TurnQueue } from './turn-queue.js'

/** The pause before a member tries again what had to wait, ms: the time of one action at the highest rate. */
const retryAfter = 50
/** A member asks the majority whether it is behind a guest after this long, ms. Mostly it has caught up by then. */
const askAfter = 250
/** The time between two looks at the clock for the guests that show it, ms. A game stores a clock that is in use. */
const readClockEvery = 500

export interface GameSetup<S, A> {
  readonly member: MemberContext
  readonly share: ShareContext
  readonly port: GuestPort<S, A>
  readonly options: GameOptions<S, A>
  /** `isStale` may have changed. */
  staleChanged(): void
}

/** Why no guest gets a view. */
type Trouble = 'dice' | 'old-member' | null

/** A guest that has opened the game. */
interface Player<S, A> extends Viewer {
  /** The mark of its last view at another member, until this member has caught up with that. */
  ahead: Mark | null
  /** What it was sent last. The epoch is null before the first message. */
  epoch: string | null
  droppedIds: string
  trouble: Trouble
  readonly queue: TurnQueue<S, A>
  /** The ids of the notices that it has dismissed, while the game has them. */
  dismissed: readonly string[]
  /** True once the member's app has heard of a fault with its actions. A guest must not flood `onError`. */
  hasFaulted: boolean
  showsClock: boolean
}

export class GameShare<S, A> implements Share {
  readonly answers = 'play'
  readonly #setup: GameSetup<S, A>
  readonly #marks: Marks
  readonly #referee: Referee<S, A>
  readonly #players = new Map<Seat, Player<S, A>>()
  /** The guests that may have news. */
  readonly #due = new Set<Seat>()
  readonly #detach: () => void
  /** What the views were last made from. */
  #seen: readonly unknown[] = []
  #trouble: Trouble = null
  /** True once the member's app has heard of a guest with newer rules. Any guest can claim them. */
  #hasMetNewer = false
  #retryTimer: Timer | null = null
  #askTimer: Timer | null = null
  #clockTimer: Timer | null = null

  constructor(setup: GameSetup<S, A>) {
    const { member, share, port, options } = setup
    this.#setup = setup
    this.#marks = new Marks(member, port.engine.name)
    this.#referee = new Referee({
      ...{ member, port, name: share.name, marks: this.#marks, options },
      moved: (seat) => this.#advance(seat),
      retry: () => this.#retry(),
    })
    this.#detach = port.attach({
      users: () => [...this.#players.keys()].map(({ guest }) => guest.user),
      changed: () => this.#look(),
    })
    port.signal.addEventListener('abort', share.end)
  }

  get isStale(): boolean {
    return this.#setup.port.hasFault()
  }

  add(seat: Seat, request: Request): void {
    if (request.type === 'play') this.#noteVersion(request.version ?? 0)
    const ahead = request.type === 'play' && request.mark !== null ? this.#marks.read(request.mark) : null
    this.#players.set(seat, {
      ...{ ahead, isFailing: false, epoch: null, droppedIds: '', trouble: null },
      ...{ queue: new TurnQueue(seat, this.#referee), dismissed: [], hasFaulted: false, showsClock: false },
    })
    this.#setup.port.usersChanged()
    this.#tell(seat)
    this.#look()
  }

  delete(seat: Seat): void {
    this.#players.get(seat)?.queue.stop()
    this.#players.delete(seat)
    this.#due.delete(seat)
    this.#setup.port.usersChanged()
  }

  move(seat: Seat, move: Move): void {
    const player = this.#players.get(seat)
    if (!player) return
    if (move.type === 'act') player.queue.add(move)
    else if (move.type === 'dismiss') player.dismissed = move.ids
    else {
      player.showsClock = true
      this.#readClock()
    }
    this.#advance(seat)
  }

  refresh(): void {
    for (const seat of this.#players.keys()) this.#tell(seat)
  }

  flush(turns: Turns): void {
    if (this.#due.size === 0) return
    const { share, port, options } = this.#setup
    const { name } = share
    const game = port.stored()
    const round = game && new Round(name, game.point.state, options.view, turns.recent)
    let header: { version: number; now: number; mark: string } | undefined
    for (const seat of turns.of(this.#due)) {
      const player = this.#players.get(seat)
      if (!player || !seat.link.isIdle) continue
      if (this.#trouble && player.trouble !== this.#trouble) sendFault(seat, name, this.#trouble)
      player.trouble = this.#trouble
      if (!game || !round || player.ahead) continue
      this.#due.delete(seat)
      const mark = this.#marks.of(game)
      const news = this.#newsFor(seat, player, game, `${mark.history}${mark.game ?? ''}`)
      const view = this.#trouble ? null : round.messageFor(seat.guest, player)
      if (!view && !news.hasAny) continue
      header ??= { version: game.version, now: port.now(), mark: this.#marks.write(mark) }
      seat.link.send(writeMessage({ type: 'game', name, view, ...header, ...news.fields }))
    }
    if (round?.fault) share.fail(round.fault)
  }

  close(): void {
    const { port, share } = this.#setup
    this.#players.clear()
    this.#due.clear()
    this.#retryTimer?.cancel()
    this.#askTimer?.cancel()
    this.#clockTimer?.cancel()
    this.#detach()
    port.signal.removeEventListener('abort', share.end)
  }

  #noteVersion(ofGuest: number): void {
    const { port, share } = this.#setup
    // The game itself tells a page that is outdated.
    if (ofGuest <= port.engine.version || this.#hasMetNewer || this.isStale) return
    this.#hasMetNewer = true
    queueMicrotask(() => share.fail(new ShareError('old-member', share.name)))
  }

  /** Runs with each change of the game, since the next checkpoint takes the messages of its refusals away. */
  #look(): void {
    const { port, share, staleChanged } = this.#setup
    const game = port.stored()
    const trouble = this.isStale ? 'old-member' : hasOpenDice(port) ? 'dice' : null
    if (trouble !== this.#trouble) {
      this.#trouble = trouble
      staleChanged()
      if (trouble === 'dice') queueMicrotask(() => share.fail(new ShareError('dice', share.name)))
    }
    const notices = game?.notices.length ? game.notices : null
    const seen = [game?.point.state, game?.ids[0], notices, this.#marks.history, trouble]
    const isChanged = seen.some((one, i) => one !== this.#seen[i])
    this.#seen = seen
    for (const seat of this.#players.keys()) {
      if (isChanged) this.#tell(seat)
      this.#advance(seat)
    }
  }

  #advance(seat: Seat): void {
    const { port, share } = this.#setup
    const game = port.stored()
    const player = this.#players.get(seat)
    if (!game || !player || this.#isBehind(seat, player, game)) return
    if (player.dismissed.length > 0) {
      const listed = noticesOf(game, seat).map(({ action }) => idOf(action))
      player.dismissed = player.dismissed.filter((id) => listed.includes(id))
      if (player.dismissed.length > 0) this.#referee.dismiss(seat, player.dismissed)
    }
    const rulings = player.queue.advance(game)
    if (rulings.length === 0) return
    const fault = rulings.find((ruling) => ruling.fault)?.fault
    if (fault && !player.hasFaulted) queueMicrotask(() => share.fail(fault))
    player.hasFaulted ||= fault !== undefined
    this.#tell(seat)
    share.hurry(seat)
  }

  /** True while this member's view would be older than one that the guest has had. */
  #isBehind(seat: Seat, player: Player<S, A>, game: Game<S>): boolean {
    if (!player.ahead) return false
    if (this.#marks.isBefore(game, player.ahead)) {
      this.#askTimer ??= this.#setup.share.clock.after(askAfter, () => void this.#askMajority())
      return true
    }
    player.ahead = null
    this.#tell(seat)
    return false
  }

  /** After a deletion or a merge, no member ever catches up with an older mark. */
  async #askMajority(): Promise<void> {
    const { member, port } = this.#setup
    const asked = [...this.#players].filter(([, { ahead }]) => ahead)
    // A read without a majority would begin a fork under `partition: 'continue'`.
    const mayAsk = member.room.status === 'ready' && asked.length > 0
    const game = mayAsk ? await port.review() : null
    this.#askTimer = null
    for (const [, player] of asked) if (game && player.ahead) player.ahead = this.#marks.of(game)
    if (mayAsk) this.#look()
  }

  /** What the guest lacks beside its view. It counts as sent. */
  #newsFor(seat: Seat, player: Player<S, A>, game: Game<S>, epoch: string): News {
    const notices = noticesOf(game, seat)
    const droppedIds = notices.map(({ action }) => idOf(action)).join()
    const [verdict = null, ...later] = player.queue.takeVerdicts()
    const isFirst = player.epoch === null
    const dropped = isFirst || droppedIds !== player.droppedIds ? notices.map(entryOf) : null
    const hasAny = verdict !== null || dropped !== null || epoch !== player.epoch
    Object.assign(player, { epoch, droppedIds })
    return {
      hasAny,
      fields: { isFirst, epoch, verdict, later, dropped, ...(isFirst && { inFlightMax, storesClock: true }) },
    }
  }

  #tell(seat: Seat): void {
    this.#due.add(seat)
    this.#setup.share.changed()
  }

  #readClock(): void {
    this.#clockTimer ??= this.#setup.share.clock.after(readClockEvery, () => {
      this.#clockTimer = null
      if (![...this.#players.values()].some(({ showsClock }) => showsClock)) return
      this.#setup.port.now()
      this.#readClock()
    })
  }

  #retry(): void {
    if (this.#players.size === 0) return
    this.#retryTimer ??= this.#setup.share.clock.after(retryAfter, () => {
      this.#retryTimer = null
      this.#look()
    })
  }
}

type DroppedEntry = Pick<Notice, 'reason' | 'message'> & { readonly id: string; readonly action: Uint8Array }

interface News {
  readonly hasAny: boolean
  readonly fields: {
    isFirst: boolean
    epoch: string
    verdict: Verdict | null
    later: Verdict[]
    dropped: DroppedEntry[] | null
  }
}

/** A ticket may name the user of a member, whose own actions stay hidden. */
function noticesOf<S>({ notices }: Game<S>, { guest }: Seat): Notice[] {
  return notices.filter(({ action }) => action.user === guest.user && contentOf(action).guest).slice(0, droppedMax)
}

function entryOf({ action, reason, message }: Notice): DroppedEntry {
  return { id: idOf(action), action: encodeValue(contentOf(action).value), reason, message }
}
