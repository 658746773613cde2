import { expect, it } from 'vitest'
import type { Ice } from '../protocol.js'
import type { Connection } from '../server/connection.js'
import { KeeperStun } from './stun-keeper.js'

const ice: Ice = { stunPort: 3478, servers: [] }
const at = (host: string): Ice => ({ servers: [{ urls: [`stun:${host}:3478`] }] })
const page = (headers: Record<string, string>) => ({ handshake: { headers } }) as unknown as Connection

function keeperIn(stun: KeeperStun, room: string): Connection {
  const keeper = { handshake: { headers: {}, isKeeper: true } } as unknown as Connection
  stun.enter(keeper, room)
  stun.offer(keeper, ice)
  return keeper
}

it.each<[Record<string, string>, Ice]>([
  [{ host: 'app.example:8443' }, at('app.example')],
  [{ host: '[2001:db8::1]:443' }, at('[2001:db8::1]')],
  [{ host: '127.0.0.1:4444', 'x-forwarded-host': 'app.example, inner.example' }, at('app.example')],
  [{}, ice],
  [{ host: 'user:secret@app.example/?' }, ice],
  [{ host: 'a'.repeat(254) }, ice],
])('gives the keeper the host of %j', (headers, told) => {
  const stun = new KeeperStun()
  const keeper = keeperIn(stun, 'room')
  expect(stun.enter(page(headers), 'room')).toBe(told === ice ? null : keeper)
  expect(stun.offer(keeper, ice)).toEqual(told)
})

it('prefers a public host to loopback, for one room and until that room is empty', () => {
  const stun = new KeeperStun()
  const pages = ['localhost:4444', 'app.example', '127.0.0.1:4444'].map((host) => page({ host }))
  for (const connection of pages) stun.enter(connection, 'room')
  const keeper = keeperIn(stun, 'room')
  expect(stun.offer(keeper, ice)).toEqual(at('app.example'))
  expect(stun.offer(keeperIn(stun, 'other'), ice)).toEqual(ice)
  for (const connection of pages) expect(stun.offer(connection, ice)).toEqual(ice)
  for (const connection of [...pages, keeper]) stun.leave(connection)
  expect(stun.offer(keeperIn(stun, 'room'), ice)).toEqual(ice)
})

it('gives the keeper only the STUN server that the operator has named', () => {
  const stun = new KeeperStun()
  stun.enter(page({ host: 'cdn.example' }), 'room')
  expect(stun.offer(keeperIn(stun, 'room'), { ...ice, ...at('machine.example') })).toEqual(at('machine.example'))
})
