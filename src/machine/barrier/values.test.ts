import { expect, it } from 'vitest'
import { decodeMachine, encodeMachine } from '../machine.js'
import { viewOf } from '../registry.js'
import { AnsweringRoom } from '../test-answers.js'
import { roomAt } from '../test-script.js'
import { barrier } from './barrier.js'
import type { BarrierCommand } from './commands.js'
import { rememberedBytesMax, rememberedMax } from './limits.js'

const options = { parties: 1, share: null, timeout: null, stages: [] }
const wait = (name: string, bytes: number, parties = 1): BarrierCommand => {
  return { type: 'barrier.wait', ...options, name, parties, value: new Uint8Array(bytes).fill(7) }
}

it.each([
  [1, rememberedMax],
  [64 * 1024, rememberedBytesMax / (64 * 1024)],
])('of the barriers whose last value had %i bytes, a room of version 9 remembers the newest %i', (bytes, kept) => {
  const { script, sessions } = roomAt(9, 'ann')
  const names = Array.from({ length: kept + 3 }, (_, i) => `game ${i}`)
  for (const name of names) script.send(sessions.ann, wait(name, bytes))
  expect([...barrier.in(script.state).keys()]).toEqual(names.slice(3))
})

it('[S10] a snapshot keeps the values that wait and those of the last phase, and a view shows only the latter', () => {
  const room = new AnsweringRoom('ann', 'bob')
  for (const [peer, bytes] of [
    ['ann', 1],
    ['bob', 2],
    ['ann', 3],
  ] as const)
    room.send(peer, wait('b', bytes, 2))
  room.script.state = decodeMachine(encodeMachine(room.script.state))
  const view = viewOf(room.script.state, 'barrier', 'b')
  expect(view).toMatchObject({ phase: 2, last: { values: [{ name: 'ann' }, { name: 'bob' }] } })
  expect(JSON.stringify(view).match(/"value"/g)).toHaveLength(2)
  expect(room.told('bob', room.send('bob', wait('b', 4, 2)))).toMatchObject({
    phase: 2,
    values: [{ value: Uint8Array.of(7, 7, 7) }, { value: Uint8Array.of(7, 7, 7, 7) }],
  })
})

it('a party that asks again after two phases is told that its values are gone', () => {
  const room = new AnsweringRoom('ann', 'bob')
  const join = { type: 'barrier.join', ...options, name: 'b', share: 5_000, parties: 2, lease: 10_000 } as const
  const requests = { ann: room.send('ann', join), bob: room.send('bob', join) }
  const arrive = (peer: 'ann' | 'bob', phase: number) =>
    room.told(
      peer,
      room.send(peer, { type: 'barrier.arrive', request: requests[peer], phase, value: Uint8Array.of(phase) }),
    )
  arrive('ann', 1)
  arrive('bob', 2)
  expect(arrive('ann', 1)).toMatchObject({ phase: 1, late: false, values: null })
})
