import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { isThorough } from '../../../test/thorough.js'
import { applyEntry, decodeMachine, encodeMachine } from '../machine.js'
import { lock, put } from '../test-script.js'
import { queue } from './queue.js'
import { isResting } from './retries.js'
import { Works } from './test-queue.js'

// Random histories of two queues, one of them within the other, with the rules that must hold in
// each.

const peers = ['ann', 'bob', 'cid'] as const
const operation = fc.record({
  do: fc.constantFrom(
    ...['push', 'take', 'take', 'take', 'take', 'release', 'fail', 'fail', 'start', 'pass', 'crash', 'done'],
    ...['sleep', 'delete', 'retry'],
  ),
  peer: fc.constantFrom(...peers),
  key: fc.constantFrom('jobs/1', 'jobs/2', 'jobs/a/1', 'jobs/a/2', 'other'),
  prefix: fc.constantFrom('jobs/', 'jobs/a/'),
  pick: fc.nat(99),
})
type Operation = typeof operation extends fc.Arbitrary<infer T> ? T : never

function perform(w: Works<(typeof peers)[number]>, { do: what, peer, key, prefix, pick }: Operation): void {
  const { sessions, script } = w.room
  const held = [...queue.in(script.state).tasks.values()].flatMap(({ holder }) =>
    holder?.session === sessions[peer] ? [holder.request] : [],
  )
  const request = held[pick % Math.max(1, held.length)]
  if (what === 'push') w.send(peer, put(key, { value: Uint8Array.of(pick), ephemeral: pick > 90 }))
  else if (what === 'take') w.take(peer, { prefix, lease: pick > 50 ? 10_000 : 5_000 })
  else if (what === 'delete') w.send(peer, { type: 'store.delete', key, fence: null })
  else if (what === 'crash') w.crash(peer)
  else if (what === 'sleep') w.expire(peer, pick > 50 ? 10_000 : 5_000)
  else if (what === 'retry') w.send(peer, { type: 'queue.retry', prefix, key: pick > 50 ? null : key })
  else if (what === 'pass') w.pass(pick * 100)
  else if (request && what === 'start') w.start(peer, request, { tries: 1 + (pick % 2) })
  else if (request && what === 'fail') w.fail(peer, request, pick > 50 ? null : pick)
  else if (request && what === 'release') w.send(peer, { type: 'queue.release', request })
  else if (request) expect(w.done(peer, request)).toMatchObject({ type: 'store.deleted', existed: true })
}

it('no request waits while there is a task for it, no task has two workers, and a restored state equals a replayed one', async () => {
  const seen = new Set<string>()
  const steps = fc.array(operation, { maxLength: 80, size: 'max' })
  await fc.assert(
    fc.property(steps, (steps) => {
      const w = new Works(...peers)
      const { script } = w.room
      // With this lock ann's session outlives the lease of its tasks.
      w.send('ann', lock('a', { lease: 60_000 }))
      let follower = decodeMachine(encodeMachine(script.state))
      for (const step of steps) {
        const from = script.entries.length
        perform(w, step)
        for (const entry of script.entries.slice(from)) applyEntry(follower, entry)
        const bytes = encodeMachine(script.state)
        expect(Buffer.compare(encodeMachine(follower), bytes)).toBe(0)
        follower = decodeMachine(bytes)
        const { waits, tasks } = queue.in(script.state)
        const holders = [...tasks.values()].flatMap(({ holder }) =>
          holder ? [`${holder.session} ${holder.request}`] : [],
        )
        expect(new Set(holders).size).toBe(holders.length)
        const free = [...script.state.store.items.keys()].filter((key) => {
          const task = tasks.get(key)
          return !task || (!task.holder && !task.pause && !isResting(task))
        })
        expect(waits.filter(({ prefix }) => free.some((key) => key.startsWith(prefix)))).toEqual([])
        if (waits.length > 0) seen.add('waits')
        for (const task of tasks.values()) {
          if (isResting(task)) seen.add('rests')
          if (task.pause) seen.add('pauses')
        }
      }
    }),
    { numRuns: isThorough ? 400 : 50 },
  )
  expect([...seen].sort()).toEqual(['pauses', 'rests', 'waits'])
})
