/** What the pages of a week of nights play. A page keeps the release that was deployed when it loaded. */
import type { Visit } from '../../../src/guests/index.js'
import { droppedMax, pendingMax } from '../../../src/guests/limits.js'
import type { Replicated, replicate } from '../../../src/reducer/index.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { Thread } from '../../../src/simulation/doubles/thread.js'
import type { World } from '../../../src/simulation/doubles/world.js'
import type { SimPage } from '../../../src/simulation/page.js'
import { GamesChecker, type Player } from '../checkers/games.js'
import {
  type Deploys,
  type Dice,
  isPaused,
  type Match,
  type MatchView,
  type Move,
  releaseMax,
  rulesOf,
  type Step,
} from './night-rules.js'

export type OpenGame = typeof replicate<Match, Step>

/** Most moves of a week: fewer than a checkpoint keeps, so that each merge is possible. */
const movesMax = 600
/** Moves of a long burst: more than the 64 batches at which a checkpoint is due. */
const longBurst = 70
/** A bulk write is so many values of so many bytes: 1 MB, which a merge carries in several commands. */
const bulk = { keys: 20, bytes: 50 * 1024 }

interface NightPlayer extends Player {
  readonly release: number
  /** Absent for a guest. */
  readonly page?: SimPage
}

export class NightGames {
  readonly checker: GamesChecker
  /** Called when the page of a member has opened the game. */
  onopen: ((page: SimPage, user: string, game: Replicated<Match, Step>) => void) | null = null
  /** Called when a page begins a burst of moves. */
  onburst: ((page: Thread) => void) | null = null
  readonly #world: World
  readonly #prng: Prng
  readonly #replicate: OpenGame
  readonly #deploys: Deploys
  readonly #hasOnline: boolean
  readonly #players = new Map<Thread, NightPlayer>()
  readonly #dice: Dice
  /** The chance of a deploy at each step of the week. */
  readonly #deployChance: number
  /** The chance that a page deletes the game before a burst of moves. */
  readonly #deleteChance: number
  #release = 0
  #moves = 0
  /** How many more long bursts and bulk writes this week may have. Each takes as long as the rest of a run. */
  #longBursts: number
  #bulks: number
  #isOver = false

  constructor(world: World, prng: Prng, open: OpenGame, hasGuests: boolean) {
    this.#world = world
    this.#prng = prng
    this.#replicate = open
    this.#deploys = prng.pick(['forgotten', 'version', 'converted'])
    this.#deployChance = prng.pick([0, 0.1, 0.3])
    this.#hasOnline = prng.chance(0.5)
    this.#longBursts = prng.pick([0, 0, 0, 1, 3])
    this.#bulks = Number(prng.chance(0.25))
    this.#deleteChance = prng.pick([0, 0, 0.03, 0.1])
    this.#dice = prng.fork('dice').pick<Dice>(hasGuests ? ['secret', 'secret', 'none'] : ['open', 'open', 'secret'])
    this.checker = new GamesChecker(world, this.#deploys)
  }

  /** True if each of these pages has the game, and no pending action. */
  isResting(pages: readonly Thread[]): boolean {
    return pages.every((page) => this.#players.get(page)?.game.pending === 0)
  }

  isOutdated(page: Thread): boolean {
    return this.#players.get(page)?.game.outdated ?? false
  }

  /** For a new page. Some open the game before the room is ready, as with `until: 'local'`, and some never do. */
  loaded(page: SimPage, user: string): void {
    if (!this.#isOver && this.#prng.chance(0.1)) return
    const release = this.#release
    const start = (): Promise<void> => {
      const { name } = page.thread
      const game = this.#replicate(page.room, 'match', {
        ...rulesOf(release, this.#deploys, this.#hasOnline, this.#dice),
        onError: (error) => this.checker.reported(name, error),
      })
      this.onopen?.(page, user, game)
      return this.#begin(page.thread, { user, game, release, page })
    }
    const opened = this.#prng.chance(0.3) ? page.thread.sleep(50) : page.room.ready.catch(() => {})
    void opened.then(start).catch((error) => this.#world.convict('uncaught', `${page.thread.name}: ${error}`))
  }

  /** For the page of a guest that a member has admitted. It may play before it has a view. */
  admitted(page: Thread, table: Visit): Promise<void> {
    const release = this.#release
    // The moves of the first release are valid in all others, so its pages can leave the version to the game.
    const version = release > 0 && this.#deploys !== 'forgotten' ? release : this.#prng.pick([0, null])
    const game = table.game<MatchView, Step>('match', version === null ? {} : { version })
    return this.#begin(page, { user: table.user, game, release })
  }

  /** One step of the week: perhaps a deploy, and moves of some open pages. */
  step(pages: readonly Thread[]): void {
    if (this.#release < releaseMax && this.#prng.chance(this.#deployChance))
      this.#world.note(`release ${++this.#release} is deployed (${this.#deploys})`)
    for (const page of pages) if (this.#prng.chance(0.6)) void this.#play(page)
  }

  /** Pages make no more moves, and each new page opens the game. */
  end(): void {
    this.#isOver = true
  }

  /** A guest sees only a part of a long list of dropped actions, until it dismisses that. False if no list is full. */
  dismissFullLists(pages: readonly Thread[]): boolean {
    const full = pages
      .flatMap((page) => this.#players.get(page) ?? [])
      .filter(({ game }) => game.dropped.length >= droppedMax)
    for (const player of full) this.checker.dismiss(player)
    return full.length > 0
  }

  check(pages: readonly Thread[], hasMerged: boolean): void {
    const players = pages.flatMap((page) => this.#players.get(page) ?? [])
    this.checker.check(players, hasMerged)
    this.checkOnline(pages)
  }

  checkOnline(pages: readonly Thread[]): void {
    const players = pages.flatMap((page) => this.#players.get(page) ?? [])
    this.checker.checkOnline(players, (state) => this.#hasOnline && !isPaused(state))
  }

  #begin(page: Thread, opened: Omit<NightPlayer, 'name' | 'isAlive'>): Promise<void> {
    const player = { ...opened, name: page.name, isAlive: () => !page.isDead }
    this.#world.note(`${page.name} opens the game of release ${player.release}`)
    this.#players.set(page, player)
    this.checker.watch(player)
    return this.#play(page)
  }

  /** A few bursts of moves. A long one has a write for each move, so that checkpoints fall into it. */
  async #play(page: Thread): Promise<void> {
    const prng = this.#prng
    const player = this.#players.get(page)
    if (!player) return
    if (!this.#isOver && player.game.dropped.length > 0 && prng.chance(0.3)) this.checker.dismiss(player)
    for (let bursts = prng.integer(0, 3); bursts > 0; bursts--) {
      if (!this.#isOver && prng.chance(this.#deleteChance)) void this.checker.delete(player)
      this.onburst?.(page)
      const isLong = this.#longBursts > 0 && prng.chance(0.1)
      if (isLong) this.#longBursts -= 1
      const length = isLong ? longBurst : prng.pick([1, 1, 1, 2, 2, 5])
      const pause = prng.pick(isLong ? [5, 20] : [0, 5, 100])
      for (let i = 0; i < length && this.#moves < movesMax && !this.#isOver; i++) {
        if (!player.page && player.game.pending >= pendingMax) break
        void this.checker.dispatch(player, this.#moveOf(player, player.release))
        if (pause > 0) await page.sleep(pause)
      }
      if (isLong && this.#bulks > 0 && !this.#isOver && player.page) this.#writeBulk(player.page)
      await page.sleep(prng.pick([0, 50, 400, 1_500]))
    }
  }

  #moveOf({ name, game }: Player, release: number): Move {
    const id = `${name}#${++this.#moves}`
    // The next free seat, so that groups which play apart want the same one.
    if (this.#prng.chance(0.2)) return { type: 'seat', id, seat: Object.keys(game.current?.seats ?? {}).length + 1 }
    return { type: release > 0 && this.#prng.chance(0.3) ? 'joker' : 'goal', id }
  }

  #writeBulk({ room }: SimPage): void {
    this.#bulks -= 1
    // The week's own checker follows what becomes of writes.
    for (let i = 0; i < bulk.keys; i++) room.store.set(`bulk ${i}`, 'x'.repeat(bulk.bytes)).catch(() => {})
  }
}
