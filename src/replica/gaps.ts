import { authorOf, type Batch, type Dot, dotOf, numberOf } from './batch.js'

/**
 * The updates of a leftover whose predecessors the disk has lost, each under an author of its own.
 * Under its real author the clock would count the lost updates as seen, which deletes their values
 * on every replica.
 */
export function detached({ author, number, updates }: Batch): Batch[] {
  const standIn = (dot: Dot) => `${authorOf(dot)}/${numberOf(dot)}`
  return updates.map((update, i) => {
    const dot = dotOf(author, number + i)
    const earlier = update.over.filter((one) => authorOf(one) === author).map((one) => dotOf(standIn(one), 1))
    return { author: standIn(dot), number: 1, after: [], updates: [{ ...update, over: [...update.over, ...earlier] }] }
  })
}
