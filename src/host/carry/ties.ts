/**
 * Keys that one entry changed together are tied: a merge carries all their last writes, or lists all
 * of them (N4). A snapshot has no ties, so each browser keeps those of the entries that it has applied.
 */

import type { MergeRecords, Tie } from '../../contract/merges.js'
import type { CarriedChange } from '../../machine/store/command.js'
import { transactionOpsMax } from '../../machine/store/limits.js'
import { reducerPrefixOf } from '../../shared/reducer-copy.js'

/** Most code units of the stored ties: 10,000 ties of two short keys. Each worker reads them at its start. */
const storedMax = 512 * 1024
/** Code units that a dot and the field names add to a stored tie, rounded up. */
const tieUnits = 32

/** Moves ties from a peer's memory to the browser's disk. A failure of the disk only loses them. */
export function keepTies(ties: Set<Tie>, records: Pick<MergeRecords, 'update'> | undefined): void {
  const all = [...ties]
  const added = relevant(all)
  const drop = (): void => {
    for (const tie of all) ties.delete(tie)
  }
  if (!records || added.length === 0) drop()
  else void records.update(({ ties: stored = [] }) => ({ ties: latest([...stored, ...added]) })).then(drop, drop)
}

/** Those of the ties that a browser would store. */
export function tiesToKeep(ties: readonly Tie[]): Tie[] {
  return latest(relevant(ties))
}

/**
 * Joins the revisions that ties connect, also by way of other keys. A group takes the place of its last revision.
 * A group of any size is one command: a group that fits the store is smaller than the largest frame.
 */
export function joinTied(revisions: readonly (readonly CarriedChange[])[], ties: readonly Tie[]): CarriedChange[][] {
  const parents = new Map<string, string>()
  const rootOf = (key: string): string => {
    let root = key
    for (let parent = parents.get(root); parent !== undefined; parent = parents.get(root)) root = parent
    if (root !== key) parents.set(key, root)
    return root
  }
  const keysOf = revisions.map((revision) => revision.map(({ key }) => key))
  for (const [first = '', ...others] of [...relevant(ties).map(({ keys }) => keys), ...keysOf]) {
    const root = rootOf(first)
    for (const other of others.map(rootOf)) if (other !== root) parents.set(other, root)
  }
  const groups = new Map<string, CarriedChange[]>()
  for (const revision of revisions) {
    const root = rootOf(revision[0]?.key ?? '')
    const group = groups.get(root) ?? []
    group.push(...revision)
    groups.delete(root)
    groups.set(root, group)
  }
  return [...groups.values()]
}

/**
 * Leaves out the keys of reducers, which are not carried. An entry with more keys than a transaction
 * is a carry of release 0.4.0, and its keys are unrelated.
 */
function relevant(ties: readonly Tie[]): Tie[] {
  return ties
    .filter(({ keys }) => keys.length <= transactionOpsMax)
    .map(({ dot, keys }) => ({ dot, keys: keys.filter((key) => !reducerPrefixOf(key)) }))
    .filter(({ keys }) => keys.length > 1)
}

/** The last ties that fit. Of the ties of one writer with the same keys, the latest says all. */
function latest(ties: readonly Tie[]): Tie[] {
  const byKeys = new Map<string, Tie>()
  for (const tie of ties) {
    const id = JSON.stringify([tie.dot[0], ...[...tie.keys].sort()])
    if ((byKeys.get(id)?.dot[1] ?? 0) >= tie.dot[1]) continue
    byKeys.delete(id)
    byKeys.set(id, tie)
  }
  let units = 0
  const fits = ({ keys }: Tie): boolean => {
    units += keys.reduce((sum, key) => sum + key.length, tieUnits)
    return units <= storedMax
  }
  return [...byKeys.values()].reverse().filter(fits).reverse()
}
