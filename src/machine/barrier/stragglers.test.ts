import { expect, it } from 'vitest'
import { decodeMachine } from '../machine.js'
import { barrier } from './barrier.js'
import { Meeting } from './test-barrier.js'

/** Two of four peers have passed, and the state has been through a snapshot. */
function passed(): Meeting<'a' | 'b' | 'c' | 'd' | 'e'> {
  const m = new Meeting({ parties: 4, share: 5_000 }, 'a', 'b', 'c', 'd', 'e')
  m.wait('a')
  m.wait('b')
  m.script.state = decodeMachine(m.bytes())
  return m
}

it('each missing peer is told late once, also after the next round has begun', () => {
  const m = passed()
  const next = m.wait('a')
  for (const peer of ['c', 'd'] as const)
    expect(m.told(peer, m.wait(peer))).toMatchObject({ late: true, arrived: ['a', 'b'] })
  expect(m.told('a', next)).toBeNull()
  expect(m.told('e', m.wait('e'))).toMatchObject({ late: false, arrived: ['a', 'e'] })
  m.wait('c')
  expect(m.told('c', m.wait('c'))).toBeNull()
})

it('stragglers are forgotten after the time-out, which breaks no later phase', () => {
  const [m, unused] = [passed(), passed()]
  unused.pass(30_000)
  expect(barrier.in(unused.script.state).size).toBe(0)
  m.pass(20_000)
  m.wait('a')
  m.pass(10_000)
  expect(m.told('c', m.wait('c'))).toMatchObject({ late: false, arrived: ['a', 'c'] })
})

it('barriers that only expect stragglers are bounded, and take no place from others', () => {
  const m = new Meeting({}, 'a')
  for (let i = 0; i < 300; i++) {
    const wait = m.send('a', {
      type: 'barrier.wait',
      name: `${i}`,
      parties: 2,
      share: 5_000,
      timeout: 30_000,
      stages: [],
    })
    expect(m.told('a', wait)).toMatchObject({ type: 'barrier.passed' })
  }
  expect(barrier.in(m.script.state).size).toBe(256)
})
