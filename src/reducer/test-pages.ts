/** Pages with a reducer in a simulated room, for the tests of this folder. */
import { onTestFinished } from 'vitest'
import type { JoinOptions, Room } from '../index.js'
import type { TestNetwork, TestPage } from '../testing/index.js'
import { createRepeatingNetwork } from '../testing/test-repeating.js'
import { type Replicated, type ReplicateOptions, replicate } from './index.js'

export interface Player<S, A> {
  readonly page: TestPage
  readonly room: Room
  readonly game: Replicated<S, A>
  /** What `onError` got. */
  readonly errors: unknown[]
  /** What `onAction` got. */
  readonly heard: A[]
}

/** Takes each word once. */
export const list: ReplicateOptions<string[], string> = {
  initial: [],
  reduce(state, word) {
    if (state.includes(word)) throw new RangeError(`${word} is taken`)
    return [...state, word]
  },
}

/** The options of `join` with which a group goes on by itself after 2 s. */
export const apart = { partition: 'continue', continueAfter: 2_000 } as const

export function words(count: number, stem = 'w'): string[] {
  return Array.from({ length: count }, (_, i) => stem + i)
}

export class Table {
  readonly network: TestNetwork = createRepeatingNetwork({ latency: 20 })
  readonly #options: JoinOptions

  /** Ends with the test. */
  constructor(options: JoinOptions = {}) {
    this.#options = { onWaiting() {}, ...options }
    onTestFinished(() => this.network.close())
  }

  /** Skips time until the promise has settled. */
  async run<T>(promise: Promise<T>): Promise<T> {
    let isOver = false
    const end = (): void => {
      isOver = true
    }
    promise.then(end, end)
    for (let i = 0; i < 1_500 && !isOver; i++) await this.network.advance(i < 100 ? 10 : 40)
    if (!isOver) throw new Error('the promise has not settled in a virtual minute')
    return promise
  }

  /** Opens a tab in the user's browser. */
  async open<S, A>(user: string, rules: ReplicateOptions<S, A>, options: JoinOptions = {}): Promise<Player<S, A>> {
    const page = this.network.page(user)
    const room: Room = await this.run(page.join('room', { user, ...this.#options, ...options }))
    const [errors, heard]: [unknown[], A[]] = [[], []]
    const game = replicate(room, 'game', { onError: (error) => errors.push(error), ...rules })
    game.onAction(({ action }) => heard.push(action))
    await this.run(game.loaded)
    return { page, room, game, errors, heard }
  }

  async seat<S, A, const U extends readonly string[]>(
    users: U,
    rules: ReplicateOptions<S, A>,
  ): Promise<{ [K in keyof U]: Player<S, A> }> {
    const players: Player<S, A>[] = []
    for (const user of users) players.push(await this.open(user, rules))
    await this.network.settle()
    return players as { [K in keyof U]: Player<S, A> }
  }

  /** Dispatches the actions in bursts, with a pause for a checkpoint after each. */
  async play<A>({ game }: Pick<Player<unknown, A>, 'game'>, actions: readonly A[], burst = 25): Promise<void> {
    for (let at = 0; at < actions.length; at += burst) {
      await this.run(Promise.all(actions.slice(at, at + burst).map((action) => game.dispatch(action))))
      await this.network.advance(500)
    }
  }

  /** Ends all partitions, and waits for the merges. */
  async meet(): Promise<void> {
    this.network.heal()
    await this.network.advance(8_000)
    await this.network.settle()
  }
}
