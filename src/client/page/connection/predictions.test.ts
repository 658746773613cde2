import { expect, it } from 'vitest'
import { InvariantError } from '../../../shared/assert.js'
import { Prng } from '../../../simulation/doubles/prng.js'
import { type Bytes, type Prediction, Predictions, type ShownRecord } from './predictions.js'
import { HostWatches } from './watches.js'

/** An optimistic view of one key, whose writes never settle. */
function open() {
  const predictions = new Predictions()
  const watches = new HostWatches(
    () => {},
    () => {},
  )
  let shown: ShownRecord | null | undefined
  predictions.watch(watches, { type: 'store', key: 'k' }, ([changed]) => {
    shown = changed?.[1]
  })
  const confirm = (value: Bytes, ended: Prediction[] = []): void => {
    predictions.end(ended)
    watches.hear({ id: 1, value: { type: 'store', record: value ? { value, revision: 1 } : null } })
    predictions.show()
  }
  confirm(undefined)
  const begin = (one: Prediction): void => void predictions.during([one], () => new Promise(() => {}))
  return { begin, confirm, shown: () => shown }
}

const next = (value: Bytes): Bytes => Uint8Array.of((value?.[0] ?? 0) + 1)

it('ten times the waiting writes of a key take at most 12 times the steps', () => {
  const stepsOf = (writes: number): number => {
    const { begin, confirm } = open()
    let steps = 0
    const counting: ProxyHandler<Prediction> = { get: (one, field) => ++steps && Reflect.get(one, field) }
    const all = Array.from({ length: writes }, () => new Proxy({ key: 'k', apply: next }, counting))
    for (const one of all) begin(one)
    for (const [i, one] of all.entries()) confirm(Uint8Array.of(i + 1), [one])
    return steps
  }
  expect(stepsOf(500) / stepsOf(50)).toBeLessThanOrEqual(12)
})

it('[S17] a view is the confirmed value with the waiting writes on top, whichever of them end', () => {
  const refuseOdd = (value: Bytes): Bytes => {
    if ((value?.[0] ?? 0) % 2) throw new Error('odd')
    return next(value)
  }
  const changes = [next, next, refuseOdd, refuseOdd, () => Uint8Array.of(3), () => undefined]
  const random = new Prng('predictions')
  const { begin, confirm, shown } = open()
  const waiting: Prediction[] = []
  let confirmed: Bytes
  for (let step = 0; step < 3_000; step++) {
    if (random.chance(1 - waiting.length / 10)) {
      const one = { key: 'k', apply: random.pick(changes) }
      waiting.push(one)
      begin(one)
    } else {
      const ended = waiting.splice(random.pick([0, 0, 1, 2, 4]), random.pick([0, 1, 2]))
      confirmed = [confirmed, ended.at(-1)?.shown?.to, next(confirmed)][random.pick([0, 1, 2])]
      confirm(confirmed, ended)
    }
    let [value, isPending] = [confirmed, false]
    for (const { apply } of waiting) {
      if (apply === refuseOdd && (value?.[0] ?? 0) % 2) continue
      value = apply(value)
      isPending = true
    }
    expect([shown()?.value, shown()?.pending ?? false]).toEqual([value, isPending && Boolean(value)])
  }
})

it('[S17] a prediction ends once, and does not come back', () => {
  const { begin, confirm, shown } = open()
  const first = { key: 'k', apply: next }
  for (const one of [first, { key: 'k', apply: next }]) begin(one)
  confirm(Uint8Array.of(1), [first, first])
  expect(shown()?.value).toEqual(Uint8Array.of(2))
  expect(() => begin(first)).toThrow(InvariantError)
})
