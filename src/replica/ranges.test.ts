import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { type Delta, deltaFor, joinDelta } from './delta.js'
import { decodeMessage, encodeMessage, type Message } from './message.js'
import { findingsOf, firstOutline, nextOutline } from './ranges.js'
import { emptyReplica, join, printOf, type Replica, stateFor } from './replica.js'
import { contentOf, joined, Writer } from './test-replicas.js'

function sent<M extends Message>(message: M): M {
  return decodeMessage(encodeMessage(message).slice()) as M
}

/** Runs a comparison up to its answer. `meanwhile` is called while each outline travels. */
function compare(asker: Replica, answerer: Replica, meanwhile: () => void = () => {}): Delta {
  for (let next = firstOutline(asker); ;) {
    const { outline } = sent({ type: 'outline', outline: next })
    meanwhile()
    const findings = findingsOf(answerer, outline)
    if (!findings) return sent({ type: 'delta', delta: deltaFor(answerer, outline) }).delta
    next = nextOutline(asker, outline.round, sent({ type: 'findings', round: outline.round, findings }).findings)
  }
}

const place = fc.nat(2)
const step = fc.oneof(
  { weight: 4, arbitrary: fc.record({ at: place, name: fc.nat(40), isDeleted: fc.boolean(), author: fc.nat(30) }) },
  fc.record({ at: place, from: place }),
)

it('a delta has the effect of the whole state, whatever changes during the comparison', async () => {
  const steps = fc.array(step, { maxLength: 80, size: 'max' })
  await fc.assert(
    fc.property(fc.nat(400), steps, steps, (common, before, during) => {
      const past = emptyReplica()
      for (let i = 0; i < common; i++) new Writer(`past ${i}`).set(past, { [i % 60]: 'old' }, i)
      const replicas = [joined(past), joined(past), joined(past)] as const
      const writers = new Map<string, Writer>()
      const run = (some: typeof before) => {
        for (const one of some) {
          const replica = replicas[one.at] as Replica
          if ('from' in one) join(replica, stateFor(replicas[one.from] as Replica, replica.clock))
          else {
            const author = `${one.at} ${one.author}`
            const writer = writers.get(author) ?? new Writer(author)
            writers.set(author, writer)
            writer.set(replica, { [one.name]: one.isDeleted ? null : 'new' }, 1_000 + writers.size)
          }
        }
      }
      run(before)
      const [asker, answerer] = replicas
      const left = [...during]
      const delta = compare(asker, answerer, () => run(left.splice(0, 5)))
      const answered = joined(answerer)
      run(left)
      const expected = joined(asker, answered)
      joinDelta(asker, delta)
      expect(contentOf(asker)).toEqual(contentOf(expected))
      expect(delta.print).toBe(printOf(answered))
    }),
    { numRuns: 40 },
  )
})

it('a comparison ends although each round finds other ranges changed', () => {
  const [asker, answerer] = [emptyReplica(), emptyReplica()]
  for (let i = 0; i < 3_000; i++) new Writer(`past ${i}`).set(answerer, { x: 'old' }, i)
  join(asker, stateFor(answerer, asker.clock))
  let rounds = 0
  joinDelta(
    asker,
    compare(asker, answerer, () => new Writer(`new ${++rounds}`).set(answerer, { x: 'new' }, 5_000)),
  )
  // Ten outlines with digests, and one that lists everything.
  expect(rounds).toBe(11)
  expect(printOf(asker)).toBe(printOf(answerer))
})

it('the answer to a replica that had seen more changes nothing, since it lacks values', () => {
  const [asker, answerer, other] = [emptyReplica(), emptyReplica(), emptyReplica()]
  const ann = new Writer('ann')
  ann.set(answerer, { x: '1' }, 1)
  join(asker, stateFor(answerer, asker.clock))
  ann.set(answerer, { y: '2' }, 2)
  joinDelta(other, compare(asker, answerer))
  expect(other).toEqual(emptyReplica())
})
