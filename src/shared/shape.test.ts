import { expect, it } from 'vitest'
import * as s from './shape.js'

const message = s.variant('type', {
  ping: {},
  peers: {
    peers: s.list(s.object({ id: s.text(3, 1), port: s.optional(s.integer(1, 9)) }), 2),
    wait: s.nullable(s.number(0, 5)),
  },
})
const peers = (...list: unknown[]) => ({ type: 'peers', peers: list, wait: null })

it('returns the named fields and no others, at any depth', () => {
  expect(message({ type: 'ping', more: 1 })).toStrictEqual({ type: 'ping' })
  expect(message(peers({ id: 'a', more: 1 }, { id: 'abc', port: 9 }))).toStrictEqual(
    peers({ id: 'a' }, { id: 'abc', port: 9 }),
  )
})

it.each([
  [null, ''],
  ['ping', ''],
  [{ type: 'pong' }, 'type'],
  [{ type: 'constructor' }, 'type'],
  [{ type: ['ping'] }, 'type'],
  [{ type: 'peers', peers: [] }, 'wait'],
  [{ ...peers(), wait: 5.5 }, 'wait'],
  [{ ...peers(), wait: '1' }, 'wait'],
  [{ ...peers(), peers: { length: 0 } }, 'peers'],
  [peers({ id: 'a' }, { id: 'b' }, { id: 'c' }), 'peers'],
  [peers({ id: 'a' }, null), 'peers.1'],
  [peers({ id: '' }), 'peers.0.id'],
  [peers({ id: 'abcd' }), 'peers.0.id'],
  [peers({ id: 'a', port: null }), 'peers.0.port'],
  [peers({ id: 'a', port: 1.5 }), 'peers.0.port'],
  [peers({ id: 'a', port: 0 }), 'peers.0.port'],
])('refuses %j, and names the place "%s"', (value, path) => {
  expect(() => message(value)).toThrow(expect.objectContaining({ path: path.split('.').filter(Boolean) }))
  expect(s.fitting(message, value)).toBeUndefined()
})
