import { beforeEach, describe, expect, it } from 'vitest'
import { type Room, type RoomMember, Rooms } from './rooms.js'

const limits = { rooms: 2, roomsPerAddress: 2, peersPerRoom: 2, roomIdleMs: 60_000, roomLeftMs: 2_000 }
let rooms: Rooms<RoomMember>
beforeEach(() => {
  rooms = new Rooms({ limits, settleMs: 2_000, now: 0 })
})

function member(peerId: string, incarnation?: number): RoomMember {
  return { peerId, browserId: 'browser', incarnation }
}

const broken = (now: number) => ({ now, isGoodbye: false })

function enter(name: string, who: RoomMember, now: number, fromOtherLife = false): Room<RoomMember> {
  const result = rooms.enter(name, who, { now, fromOtherLife })
  if (result.type === 'refused') throw new Error(result.reason)
  return result.room
}

describe('the registration of a room', () => {
  it('[N1] waits exactly until the server has settled', () => {
    const alice = member('alice')
    const room = enter('room', alice, 500)
    expect(rooms.register(room, alice, { roomId: 'id', existing: false }, 500)).toEqual({ type: 'wait', ms: 1_500 })
    expect(rooms.register(room, alice, { roomId: 'id', existing: false }, 1_999.5)).toEqual({ type: 'wait', ms: 1 })
    expect(rooms.register(room, alice, { roomId: 'id', existing: false }, 2_000)).toEqual({
      type: 'registered',
      roomId: 'id',
    })
  })

  it('[N1] gives a member from before the restart time to register the id, even if it comes late', () => {
    const [late, founder] = [member('late'), member('founder')]
    enter('room', late, 10_000, true)
    const room = enter('room', founder, 10_001)
    expect(rooms.register(room, founder, { roomId: 'new', existing: false }, 10_001)).toEqual({
      type: 'wait',
      ms: 1_999,
    })
    rooms.register(room, late, { roomId: 'old', existing: true }, 10_002)
    expect(rooms.register(room, founder, { roomId: 'new', existing: false }, 10_003)).toMatchObject({ roomId: 'old' })
  })

  it('[N1] waits four times as long once a peer of an earlier run shows that the server has restarted', () => {
    const [founder, other] = [member('founder'), member('other')]
    const room = enter('room', founder, 500)
    enter('another room', other, 600, true)
    const request = { roomId: 'new', existing: false }
    expect(rooms.register(room, founder, request, 2_000)).toEqual({ type: 'wait', ms: 6_000 })
    expect(rooms.register(room, founder, request, 8_000)).toMatchObject({ roomId: 'new' })
  })

  it('[N1] lasts for a minute after a restart of the server if no member comes back', () => {
    const alice = member('alice')
    const before = enter('room', alice, 5_000)
    rooms.register(before, alice, { roomId: 'id', existing: false }, 5_000)
    enter('without an id', member('bob'), 5_000)
    expect(rooms.ids(5_000)).toEqual([['room', 'id']])
    const restarted = () => new Rooms<RoomMember>({ limits, settleMs: 0, now: 0, ids: rooms.ids(5_000) })
    const [back, gone] = [restarted(), restarted()]
    rooms = back
    expect(enter('room', member('newcomer'), 1).roomId).toBe('id')
    rooms.register(enter('room', alice, 59_000), alice, { roomId: 'id', existing: true }, 59_000)
    expect(rooms.ids(1e9)).toEqual([['room', 'id']])
    rooms = gone
    expect(enter('room', member('newcomer'), 60_000).roomId).toBeNull()
    expect(rooms.ids(60_000)).toEqual([])
  })

  it('lasts until a minute after the last holder has left', () => {
    const alice = member('alice')
    const room = enter('room', alice, 5_000)
    rooms.register(room, alice, { roomId: 'id', existing: false }, 5_000)
    rooms.sweep(1e9)
    expect(rooms.size).toBe(1)
    rooms.leave(room, alice, broken(1e9))
    expect(enter('room', alice, 1e9 + 59_999).roomId).toBe('id')
    expect(rooms.register(room, alice, { roomId: 'id', existing: true }, 1e9 + 59_999)).toMatchObject({ roomId: 'id' })
    rooms.leave(room, alice, broken(2e9))
    expect(enter('room', alice, 2e9 + 60_000).roomId).toBeNull()
  })

  it('[N1] is forgotten soon after the last holder said goodbye, but not during a reload', () => {
    const [alice, bob] = [member('alice'), member('bob')]
    const room = enter('room', alice, 5_000)
    rooms.register(room, alice, { roomId: 'id', existing: false }, 5_000)
    enter('room', bob, 6_000)
    rooms.leave(room, alice, { now: 10_000, isGoodbye: true })
    expect(rooms.isForgotten(room, 11_999)).toBe(false)
    enter('room', alice, 11_999)
    expect(rooms.register(room, alice, { roomId: 'id', existing: true }, 11_999)).toMatchObject({ roomId: 'id' })
    expect(rooms.isForgotten(room, 1e6)).toBe(false)
    rooms.leave(room, alice, { now: 1e6, isGoodbye: true })
    expect(rooms.isForgotten(room, 1e6 + 2_000)).toBe(true)
    expect(rooms.register(room, bob, { roomId: 'new', existing: false }, 1e6 + 2_000)).toMatchObject({ roomId: 'new' })
  })

  it('[N1] is forgotten although peers wait for the room, and one of them founds it anew', () => {
    const [alice, bob] = [member('alice'), member('bob')]
    const room = enter('room', alice, 5_000)
    rooms.register(room, alice, { roomId: 'id', existing: false }, 5_000)
    enter('room', bob, 6_000)
    rooms.leave(room, alice, broken(10_000))
    expect(rooms.register(room, bob, { roomId: 'new', existing: false }, 69_999)).toMatchObject({ roomId: 'id' })
    expect(rooms.register(room, bob, { roomId: 'new', existing: false }, 70_000)).toMatchObject({ roomId: 'new' })
  })

  it('does not keep an empty room that never had an id', () => {
    const alice = member('alice')
    rooms.leave(enter('room', alice, 0), alice, broken(0))
    expect(rooms.size).toBe(0)
  })
})

describe('entering', () => {
  it('replaces the older connection of a peer, whose end then changes nothing', () => {
    const [old, young] = [member('bob'), member('bob')]
    const room = enter('room', old, 0)
    expect(rooms.enter('room', young, { now: 1, fromOtherLife: false })).toMatchObject({ replaced: old })
    expect(rooms.leave(room, old, broken(2))).toBe(false)
    expect([rooms.peers, room.members.get('bob')]).toEqual([1, young])
    expect(rooms.leave(room, young, broken(3))).toBe(true)
    expect(rooms.peers).toBe(0)
  })

  it('[F2] refuses an earlier incarnation', () => {
    enter('room', member('bob', 2), 0)
    expect(() => enter('room', member('bob', 1), 0)).toThrow('replaced')
  })

  it('[F2] lets an earlier incarnation in that still dials 2 s after its first refusal', () => {
    enter('room', member('bob', 2), 0)
    for (const now of [60_000, 61_999]) expect(() => enter('room', member('bob', 1), now)).toThrow('replaced')
    enter('room', member('bob', 1), 62_000)
    // The later life comes back at once, and the earlier one has to wait again.
    enter('room', member('bob', 2), 62_001)
    expect(() => enter('room', member('bob', 1), 70_000)).toThrow('replaced')
  })

  it('makes space by dropping the room that has been empty longest, never one in use', () => {
    const [alice, bob] = [member('alice'), member('bob')]
    for (const [name, who, now] of [
      ['one', alice, 10_000],
      ['two', bob, 10_000],
    ] as const) {
      rooms.register(enter(name, who, now), who, { roomId: name, existing: true }, now)
    }
    expect(() => enter('three', member('carol'), 10_000)).toThrow('server-full')
    rooms.leave(enter('two', bob, 10_001), bob, broken(10_001))
    rooms.leave(enter('one', alice, 10_002), alice, broken(10_002))
    enter('three', member('carol'), 10_003)
    expect(enter('one', alice, 10_004).roomId).toBe('one')
    expect(rooms.size).toBe(2)
  })
})
