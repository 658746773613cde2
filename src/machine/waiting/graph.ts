/**
 * Finds deadlocks over all primitives by reducing the resource graph (Holt, 1972). A node that
 * waits for nothing is assumed to release everything that it holds. Each request that this unblocks
 * is granted, and its node releases everything in turn. The nodes that are left in the end would
 * wait for ever. A request that leaves its owner among them is refused and changes nothing. So is a
 * `resize` of a semaphore that leaves any node among them.
 *
 * A node is an owner, since an owner never waits for what it holds itself. A request without an
 * owner is a node of its own.
 */
import type { LockMode } from '../lock/command.js'

/** Identifies a node: equal for everything that one owner holds or waits for. */
export type NodeKey = string

/**
 * The node of a request: its owner within the session, or the request itself if it has no owner.
 */
export function nodeOf(target: {
  readonly session: number
  readonly request: number
  readonly owner: string | null
}): NodeKey {
  return target.owner === null
    ? `${target.session} request ${target.request}`
    : `${target.session} owner ${target.owner}`
}

/** The state of a reduction. */
export interface Reduction {
  /** The node has released everything, or never held or wanted anything. */
  isGone(node: NodeKey): boolean
  /** The request was granted. Its node holds the result until it is gone. */
  isGranted(wait: Wait): boolean
}

/**
 * Something that a request waits for: another request that holds the resource, or is ahead in the
 * queue.
 */
export interface Blocker {
  readonly node: NodeKey
  readonly session: number
  readonly owner: string | null
  /** The name of the lock or semaphore. */
  readonly name: string
  readonly state: 'held' | 'waiting'
}

/** A request that waits. */
export interface Wait {
  readonly node: NodeKey
  readonly session: number
  readonly owner: string | null
  /**
   * The number of the request's command. For an upgrade, that of the request that holds the lock.
   */
  readonly request: number
  readonly kind: 'lock' | 'upgrade' | 'semaphore'
  /** The names of the locks, or of the semaphore. */
  readonly names: readonly string[]
  /** Null for a semaphore. */
  readonly mode: LockMode | null
  /** Place in the queue from 1. An upgrade has 0: it is ahead of the queue. */
  readonly position: number
  /**
   * The blockers that are left in this state of the reduction; none if the request can be granted.
   * Their order follows from the machine's state. At the beginning of a reduction this lists every
   * possible blocker, and it only shrinks as nodes are released.
   */
  behind(reduction: Reduction): readonly Blocker[]
}

export interface CycleStep {
  readonly session: number
  readonly owner: string | null
  /** The name that it waits for. */
  readonly name: string
}

/**
 * A cycle of requests that would wait for each other for ever, or null. `nodes`: the owners of new
 * requests, and of requests that have become harder to grant. The cycle goes through the first of
 * them that has one. Expects that there was no deadlock before the change.
 */
export function deadlockOf(nodes: readonly NodeKey[], waits: readonly Wait[]): readonly CycleStep[] | null {
  const related = waitsBehind(nodes, waits)
  const stuck = reduce([...related.values()].flat())
  for (const node of nodes) {
    const cycle = stuck.isGone(node) ? null : cycleFrom(node, related, stuck)
    if (cycle) return cycle
  }
  return null
}

/** The requests of these nodes, and of every node that they depend on. */
function waitsBehind(nodes: readonly NodeKey[], waits: readonly Wait[]): Map<NodeKey, Wait[]> {
  const byNode = grouped(waits)
  const related = new Map<NodeKey, Wait[]>()
  const open = [...nodes]
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    const mine = byNode.get(next)
    if (!mine || related.has(next)) continue
    related.set(next, mine)
    for (const wait of mine) for (const blocker of wait.behind(beginning)) open.push(blocker.node)
  }
  return related
}

/** Whether the node blocks this request now, or could at any time. */
export function waitsFor(wait: Wait, node: NodeKey): boolean {
  return wait.behind(beginning).some((blocker) => blocker.node === node)
}

const beginning: Reduction = { isGone: () => false, isGranted: () => false }

function reduce(waits: readonly Wait[]): Reduction {
  const left = new Map([...grouped(waits)].map(([node, mine]) => [node, mine.length]))
  const granted = new Set<Wait>()
  const reduction: Reduction = { isGone: (node) => (left.get(node) ?? 0) === 0, isGranted: (wait) => granted.has(wait) }
  for (let before = -1; before < granted.size;) {
    before = granted.size
    for (const wait of waits) {
      if (granted.has(wait) || wait.behind(reduction).length > 0) continue
      granted.add(wait)
      left.set(wait.node, (left.get(wait.node) ?? 1) - 1)
    }
  }
  return reduction
}

/**
 * The shortest cycle through this node, or null if the node is only stuck behind a cycle of others.
 *
 * One of the `nodes` of `deadlockOf` always has a cycle. Among the stuck nodes there are some that
 * wait only for each other. If none of them had a new or harder request, they would have been stuck
 * before the change. Call this for stuck nodes only: a path back to a node that is not stuck does
 * not prove a deadlock, since any of several holders can return the permits that a request waits
 * for.
 */
function cycleFrom(
  node: NodeKey,
  waits: ReadonlyMap<NodeKey, readonly Wait[]>,
  reduction: Reduction,
): CycleStep[] | null {
  const ways = new Map<NodeKey, readonly CycleStep[]>([[node, []]])
  for (const [at, before] of ways) {
    for (const wait of waits.get(at) ?? []) {
      if (reduction.isGranted(wait)) continue
      for (const blocker of wait.behind(reduction)) {
        if (reduction.isGone(blocker.node)) continue
        const way = [...before, { session: wait.session, owner: wait.owner, name: blocker.name }]
        if (blocker.node === node) return way
        if (!ways.has(blocker.node)) ways.set(blocker.node, way)
      }
    }
  }
  return null
}

function grouped(waits: readonly Wait[]): Map<NodeKey, Wait[]> {
  const groups = new Map<NodeKey, Wait[]>()
  for (const wait of waits) {
    const group = groups.get(wait.node)
    if (group) group.push(wait)
    else groups.set(wait.node, [wait])
  }
  return groups
}
