import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type Batch, lastNumberOf } from './batch.js'
import { apply, emptyReplica, fits, hasSeenBatch, join, printOf, type Replica, stateFor } from './replica.js'
import { contentOf, dotsOf, joined, valuesOf, Writer } from './test-replicas.js'

const replicas = 4
const place = fc.nat(replicas - 1)
const step = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      do: fc.constant('set' as const),
      at: place,
      values: fc.dictionary(fc.constantFrom('x', 'y'), fc.option(fc.constantFrom('1', '2', '3')), { minKeys: 1 }),
    }),
  },
  { weight: 3, arbitrary: fc.record({ do: fc.constant('deliver' as const), at: place, pick: fc.nat(1_000) }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('join' as const), at: place, from: place }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('new page' as const), at: place }) },
)
const histories = fc.array(step, { maxLength: 80 })

/**
 * A random history of several replicas. Each has one page at a time, and batches arrive in any
 * order with joins in between.
 */
class History {
  readonly replicas: Replica[]
  readonly batches: Batch[] = []
  readonly #writers: Writer[]
  #pages = 0
  #time = 0

  constructor(steps: readonly (typeof step extends fc.Arbitrary<infer S> ? S : never)[]) {
    this.replicas = Array.from({ length: replicas }, () => emptyReplica())
    this.#writers = this.replicas.map(() => this.#newPage())
    for (const one of steps) {
      const replica = this.replicas[one.at] as Replica
      this.#time += 1
      if (one.do === 'new page') this.#writers[one.at] = this.#newPage()
      else if (one.do === 'join') join(replica, stateFor(this.replicas[one.from] as Replica, replica.clock))
      else if (one.do === 'set')
        this.batches.push((this.#writers[one.at] as Writer).set(replica, one.values, this.#time))
      else {
        const next = this.batches.filter((batch) => !hasSeenBatch(replica, batch) && fits(replica, batch))
        if (next.length > 0) apply(replica, next[one.pick % next.length] as Batch)
      }
    }
  }

  #newPage(): Writer {
    this.#pages += 1
    return new Writer(`page ${this.#pages}`)
  }
}

describe('join', () => {
  it('is associative, commutative and idempotent', async () => {
    await fc.assert(
      fc.property(histories, (steps) => {
        const [a, b, c] = new History(steps).replicas as [Replica, Replica, Replica]
        const all = contentOf(joined(a, b, c))
        for (const other of [joined(c, b, a), joined(a, joined(b, c)), joined(b, a, c, a, b)])
          expect(contentOf(other)).toEqual(all)
        expect(contentOf(joined(a, a))).toEqual(contentOf(a))
      }),
    )
  })

  it('keeps every version that no update has replaced, and nothing else', async () => {
    await fc.assert(
      fc.property(histories, (steps) => {
        const { replicas, batches } = new History(steps)
        const all = joined(...replicas)
        const updates = batches.flatMap(({ author, number, updates }) =>
          updates.map((update, i) => ({ ...update, dot: `${author}:${number + i}` })),
        )
        const replaced = new Set(updates.flatMap(({ over }) => over))
        const standing = updates.filter(({ dot, value }) => value !== null && !replaced.has(dot))
        expect([...all.versions.keys()].sort()).toEqual(standing.map(({ dot }) => dot).sort())
      }),
    )
  })

  it('gives the same as applying every batch, in any possible order', async () => {
    await fc.assert(
      fc.property(histories, fc.iterator(fc.nat(1_000), { minLength: Number.POSITIVE_INFINITY }), (steps, picks) => {
        const { replicas, batches } = new History(steps)
        const alone = emptyReplica()
        let left = [...batches]
        while (left.length > 0) {
          const next = left.filter((batch) => fits(alone, batch))
          const batch = next[(picks.next().value ?? 0) % next.length] as Batch
          apply(alone, batch)
          left = left.filter((one) => one !== batch)
        }
        expect(contentOf(alone)).toEqual(contentOf(joined(...replicas)))
      }),
    )
  })

  it('keeps a version that was set after the other replica was asked', () => {
    const [here, there] = [emptyReplica(), emptyReplica()]
    const answer = stateFor(there, here.clock)
    new Writer('ann').set(here, { x: 'new' }, 1)
    join(here, answer)
    expect(valuesOf(here, 'x')).toEqual(['new'])
  })
})

it('a deletion is final, even if another replica still has the old value', () => {
  const [a, b, c] = [emptyReplica(), emptyReplica(), emptyReplica()]
  new Writer('ann').set(a, { x: '1' }, 1)
  for (const other of [b, c]) join(other, stateFor(a, other.clock))
  new Writer('bob').set(b, { x: null }, 2)
  join(a, stateFor(b, a.clock))
  expect(valuesOf(a, 'x')).toEqual([])
  join(a, stateFor(c, a.clock))
  expect(valuesOf(a, 'x')).toEqual([])
  join(c, stateFor(a, c.clock))
  expect(valuesOf(c, 'x')).toEqual([])
})

it('an update waits for those that its author had seen, and for the one before it', () => {
  const [a, b, c] = [emptyReplica(), emptyReplica(), emptyReplica()]
  const question = new Writer('ann').set(a, { question: 'why?' }, 1)
  apply(b, question)
  const bob = new Writer('bob')
  const answer = bob.set(b, { answer: 'so' }, 2)
  const more = bob.set(b, { answer: 'so there' }, 3)
  expect([question, answer, more].map((batch) => fits(c, batch))).toEqual([true, false, false])
  apply(c, question)
  expect([answer, more].map((batch) => fits(c, batch))).toEqual([true, false])
  apply(c, answer)
  expect(fits(c, more)).toBe(true)
  // A batch is applied only once.
  expect(fits(c, answer)).toBe(false)
})

it('updates that were set together count as one step', () => {
  const replica = emptyReplica()
  const batch = new Writer('ann').set(replica, { x: '1', y: '2', z: null }, 1)
  expect(lastNumberOf(batch)).toBe(3)
  expect([...replica.tips]).toEqual(['ann:3'])
  expect(replica.clock.get('ann')?.number).toBe(3)
})

it('[V1] a replaced value does not come back from a replica that was away for 5,000 authors', () => {
  const [away, here] = [emptyReplica(), emptyReplica()]
  apply(here, new Writer('old').set(away, { x: 'old', y: 'old' }, 1))
  new Writer('new').set(here, { x: 'new', y: null }, 2)
  for (let i = 0; i < 5_000; i++) new Writer(`page ${i}`).set(here, { z: `${i}` }, 10 + i)
  join(here, stateFor(away, here.clock))
  join(away, stateFor(here, away.clock))
  expect([valuesOf(here, 'x'), valuesOf(here, 'y')]).toEqual([['new'], []])
  expect(printOf(away)).toBe(printOf(here))
})

describe('a fingerprint', () => {
  it('is the same for equal replicas, and for no others', async () => {
    await fc.assert(
      fc.property(histories, (steps) => {
        const { replicas } = new History(steps)
        const contents = new Set(replicas.map((replica) => JSON.stringify(contentOf(replica))))
        expect(new Set(replicas.map(printOf)).size).toBe(contents.size)
      }),
    )
  })

  it('differs if two authors have swapped their numbers', () => {
    const prints = new Set<number>()
    for (let i = 0; i < 100; i++)
      for (const [a, b] of [
        [1, 2],
        [2, 1],
      ] as const) {
        const clock = new Map([
          [`a${i}`, { number: a, at: 0 }],
          [`b${i}`, { number: b, at: 0 }],
        ])
        prints.add(printOf({ clock, tips: new Set(), versions: new Map() }))
      }
    expect(prints.size).toBe(200)
  })
})

it('a new value replaces every version that its page knew, and no other', () => {
  const [a, b] = [emptyReplica(), emptyReplica()]
  new Writer('ann').set(a, { x: 'a' }, 1)
  new Writer('bob').set(b, { x: 'b' }, 1)
  join(a, stateFor(b, a.clock))
  expect(dotsOf(a, 'x').sort()).toEqual(['ann:1', 'bob:1'])
  new Writer('cid').set(a, { x: 'c' }, 2)
  new Writer('dan').set(b, { x: 'd' }, 2)
  join(b, stateFor(a, b.clock))
  expect(valuesOf(b, 'x')).toEqual(['c', 'd'])
})
