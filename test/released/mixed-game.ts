/**
 * A random game in which pages of two versions of Comity race, reload and lose their network. The rules refuse some
 * moves after a draw. The checker of the nights judges what the pages were told and shown.
 */
import { ComityError } from '../../src/client/errors.js'
import { GameError, type Replicated, type ReplicateOptions } from '../../src/reducer/index.js'
import { settled } from '../../src/simulation/doubles/macrotask.js'
import { Prng } from '../../src/simulation/doubles/prng.js'
import { Trace } from '../../src/simulation/doubles/trace.js'
import { Violation, World } from '../../src/simulation/doubles/world.js'
import { GamesChecker, type Player } from '../simulation/checkers/games.js'
import { seedCrypto } from '../simulation/doubles/seeded-crypto.js'
import { type Dice, type Match, type Move, rulesOf, type Step } from '../simulation/nights/night-rules.js'
import { type MixedPage, MixedRoom, type PeerCode } from './mixed-room.js'

export interface Versions {
  readonly older: PeerCode
  readonly newer: PeerCode
  /** True if an older page may be told that it cannot read the game. It then reloads with the newer code. */
  readonly mayTell: boolean
  /** False if the older code gives rules no `madeAt`. All moves then have the moment 0. */
  readonly hasMoments: boolean
  readonly dice: Dice
}

export interface MixedResult {
  readonly violation: string | null
  /** The hash of all events, which is the same for two runs of one seed. */
  readonly hash: string
  readonly confirmed: number
  /** How many calls of `dispatch` were refused for their die. */
  readonly refusedDraws: number
}

interface Seat {
  readonly code: PeerCode
  readonly page: MixedPage
  player?: Player
  isTold?: boolean
}

/** The rounds of a game: enough for more than the 64 batches at which a checkpoint is due. */
const rounds = 50
/** Time until the room is at rest after its last fault, ms: several leases, and a merge. */
const restsWithin = 30_000
const lowDie = 'the die is too low'

/** One game, which its seed decides. `print` is called with each line of the run. */
export async function playMixedGame(
  seed: number,
  versions: Versions,
  print: ((line: string) => void) | null = null,
): Promise<MixedResult> {
  const world = new World(`mixed game ${seed}`, new Trace(print))
  const restoreCrypto = seedCrypto(world.prng.fork('crypto'))
  const game = new MixedGame(world, new Prng(`plan of mixed game ${seed}`), versions)
  try {
    await game.play()
  } catch (error) {
    if (!(error instanceof Violation)) throw error
  } finally {
    restoreCrypto()
  }
  const { hash } = world.trace
  const { checker, refusedDraws } = game
  return { violation: world.violation?.message ?? null, hash, confirmed: checker.confirmed, refusedDraws }
}

class MixedGame {
  readonly checker: GamesChecker
  refusedDraws = 0
  readonly #world: World
  readonly #prng: Prng
  readonly #versions: Versions
  readonly #room: MixedRoom
  readonly #partition: 'pause' | 'continue'
  /** By user. */
  readonly #seats = new Map<string, Seat>()
  /** These fail the game only at its end, since a lost action says more. */
  readonly #reported: string[] = []
  #pages = 0
  #moves = 0
  #hasMerged = false

  constructor(world: World, prng: Prng, versions: Versions) {
    this.#world = world
    this.#prng = prng
    this.#versions = versions
    this.#room = new MixedRoom(world, prng.pick([2, 20, 60]))
    this.#partition = prng.pick(['pause', 'continue'])
    // With this kind of deploy the checker allows the rules to refuse a joker.
    this.checker = new GamesChecker(world, 'forgotten')
  }

  async play(): Promise<void> {
    const [world, prng] = [this.#world, this.#prng]
    const { older, newer } = this.#versions
    for (const [i, code] of prng.shuffled([older, older, newer]).entries()) {
      this.#open(`user${i}`, code)
      await world.run(2_000)
    }
    for (let round = 0; round < rounds; round++) {
      for (const { player } of this.#seats.values())
        for (let moves = prng.pick([0, 1, 1, 2]); player && moves > 0; moves--)
          void this.checker.dispatch(player, this.#moveOf(player))
      // A move that its own page refuses has its answer before any fault, as in a browser.
      await settled()
      await world.run(prng.pick([5, 50, 300, 1_000]))
      if (prng.chance(0.15)) await this.#disturb()
      if (prng.chance(0.2)) this.#reloadTold()
    }
    this.#room.cutOff(null)
    do await world.run(restsWithin)
    while (this.#reloadTold())
    // A newcomer has only what the room has stored.
    this.#open('newcomer', newer)
    await world.run(5_000)
    const players = [...this.#seats.values()].flatMap(({ player }) => player ?? [])
    if (players.length < this.#seats.size || players.some(({ game }) => game.pending > 0))
      world.convict('liveness', 'a page has not joined, or its actions stay pending')
    this.checker.check(players, this.#hasMerged)
    for (const error of this.#reported) world.convict('uncaught', error)
  }

  async #disturb(): Promise<void> {
    const prng = this.#prng
    const [user, { code, page }] = prng.pick([...this.#seats])
    if (prng.chance(0.5)) {
      this.#room.cutOff(prng.pick([user, null]))
      await this.#world.run(prng.pick([0, 15_000]))
      return
    }
    if (prng.chance(0.7)) page.close()
    else page.thread.die()
    this.#open(user, prng.chance(0.2) ? this.#versions.newer : code)
  }

  /** False if no page was told. */
  #reloadTold(): boolean {
    const told = [...this.#seats].filter(([, { isTold }]) => isTold)
    for (const [user, { page }] of told) {
      page.close()
      this.#open(user, this.#versions.newer)
    }
    return told.length > 0
  }

  #open(user: string, code: PeerCode): void {
    const name = `${user}.${++this.#pages} (${code === this.#versions.older ? 'older' : 'newer'})`
    const page = this.#room.open(code, user, name, { partition: this.#partition })
    const seat: Seat = { code, page }
    this.#seats.set(user, seat)
    const onError = (error: ComityError): void => {
      if (this.#isTelling(seat, error)) seat.isTold = true
      else this.#reported.push(`onError of ${name}: ${error}`)
    }
    page.joined
      .then((room) => {
        room.addEventListener('reset', () => (this.#hasMerged = true))
        const game = code.replicate(room, 'match', { ...luckyRules(this.#versions), onError })
        seat.player = { name, user, game: this.#forChecker(seat, game), isAlive: () => !page.thread.isDead }
        this.checker.watch(seat.player)
      })
      .catch((error) => this.#world.convict('uncaught', `${name}: ${error}`))
  }

  #isTelling({ code }: Seat, error: ComityError): boolean {
    return this.#versions.mayTell && code === this.#versions.older && Reflect.get(error, 'reason') === 'unreadable'
  }

  /** The checker knows errors by today's classes, and a page that has to reload by the reason `outdated`. */
  #forChecker(seat: Seat, game: Replicated<Match, Step>): Replicated<Match, Step> {
    const dispatch = (step: Step): Promise<void> =>
      game.dispatch(step).catch((error: ComityError) => {
        if (error.message.includes(lowDie)) this.refusedDraws += 1
        if (this.#isTelling(seat, error)) throw new GameError('outdated', error.message)
        throw new ComityError(error.code, error.message)
      })
    const replaced = { dispatch, ...(!this.#versions.hasMoments && { now: () => 0 }) }
    return new Proxy(game, {
      get(_, key) {
        const member: unknown = Reflect.get(replaced, key) ?? Reflect.get(game, key)
        return typeof member === 'function' ? member.bind(game) : member
      },
    })
  }

  #moveOf({ user, game }: Player): Move {
    const id = `${user}#${++this.#moves}`
    if (this.#prng.chance(0.2)) return { type: 'seat', id, seat: Object.keys(game.current?.seats ?? {}).length + 1 }
    return { type: this.#prng.pick(['goal', 'joker']), id }
  }
}

/** The rules of the nights, which also refuse a joker if its die is in the lower half. */
function luckyRules({ dice, hasMoments }: Versions): ReplicateOptions<Match, Step> {
  const rules = rulesOf(1, 'forgotten', false, dice)
  return {
    ...rules,
    reduce(state, step, context) {
      const next = rules.reduce(state, step, hasMoments ? context : { ...context, madeAt: 0 })
      const [, , die = 0] = next.rows.at(-1) ?? []
      if (step.type === 'joker' && die < 500) throw new Error(lowDie)
      return next
    },
  }
}
