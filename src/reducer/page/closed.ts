/** Merges the copies of a game that this page has closed, so that the actions which it has made apart reach the room. */
import type { EntryPeer } from '../../client/entry-peer.js'
import type { Unmerged } from '../../client/unmerged.js'
import { readInitial } from '../game/initial.js'
import { Engine, type EngineRules } from '../game/rules.js'
import { isCopyFor } from '../merging/copies.js'
import { type Context, contextOf, type ReducerRoom } from './context.js'
import { Follower } from './follower.js'
import { Writer } from './writer.js'

/** What a page keeps of a closed game. It may close hundreds, so this has no state as objects. */
export interface ClosedGame<S, A> {
  readonly name: string
  readonly rules: Omit<EngineRules<S, A>, 'initial'>
  readonly initial: Uint8Array
  readonly hasGuests: boolean
}

/** The options that a merge needs. `onError` and the app's own fields can hold much memory. */
export function rulesIn<S, A>(options: EngineRules<S, A>): ClosedGame<S, A>['rules'] {
  const { reduce, version, dice, migrate, migrateAction, online } = options
  return { reduce, version, dice, migrate, migrateAction, online } as ClosedGame<S, A>['rules']
}

/** Follows the game only while the browser has a new copy of it. Returns a function that ends this. */
export function mergeWhileClosed<S, A>(room: ReducerRoom, peer: EntryPeer, game: ClosedGame<S, A>): () => void {
  const { name, rules, initial, hasGuests } = game
  const seen = new Set<string>()
  let stop: AbortController | null = null
  const unfollow = peer.unmerged.follow((writes) => {
    const isOwn = ({ id, key }: Unmerged): boolean => peer.unmerged.awaitsReducer(id) && isCopyFor(name, key)
    if (!writes.some((write) => isOwn(write) && !seen.has(write.id) && seen.add(write.id))) return
    if (stop && !stop.signal.aborted) return
    const engine = new Engine(name, { ...rules, initial: readInitial<S>(initial) })
    engine.hasGuests = hasGuests
    // The next call of `replicate` finds the same faults, and reports them.
    const context = contextOf({ room, peer, engine, report: () => {} })
    stop = context.stop
    // The reason of an aborted signal has a stack, which can hold the engine.
    void merge(context).then(() => {
      if (stop === context.stop) stop = null
    })
  })
  return () => {
    unfollow()
    stop?.abort()
  }
}

async function merge<S, A>(context: Context<S, A>): Promise<void> {
  const { peer, scope, engine, stop } = context
  const serve = (): void => writer.serve()
  const follower: Follower<S, A> = new Follower({
    ...context,
    statusChanged: serve,
    changed: ({ fault, hasSpentCopy }) => {
      if (fault || follower.copies.isEmpty) stop.abort()
      else if (hasSpentCopy) void follower.review()
      serve()
    },
  })
  const writer: Writer<S, A> = new Writer({
    ...context,
    follower,
    mirror: follower.mirror,
    mayWrite: () => follower.view.isPlan && !stop.signal.aborted,
    hasPending: () => false,
    seed: () => engine.newSeed(peer.platform.randomAuthor),
    wrote: serve,
  })
  // The copies stay in the browser if the page leaves the room first.
  const forget = scope.whenLeft(() => stop.abort())
  await follower.follow().catch(() => {})
  forget()
  stop.abort()
  serve()
}
