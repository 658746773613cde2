import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { emptyConfiguration } from '../raft/entry.js'
import { awakeLockName, identityLockName } from '../shared/life.js'
import { systemClock } from '../shared/system-clock.js'
import { MemoryDisk, MemoryStorage } from '../storage/memory.js'
import type { Storage } from '../storage/storage.js'
import { lookEvery, type OwnHost, type Resident, Residents } from './adopt.js'
import type { IdentityStore, LockService } from './browser.js'

/** Every lock is free: all of these died. */
const locks: LockService = { hold: async () => ({ release() {}, onlost: null }), heldNames: async () => [] }

const resident: Resident = {
  configuration: null,
  unreachableVoters: [],
  isOver: false,
  archiving: null,
  stop() {},
  kill() {},
}

function locksOfSuspended(peerIds: readonly string[]): LockService {
  const held = new Set(peerIds.flatMap((peerId) => [identityLockName('room', peerId), awakeLockName('room', peerId)]))
  const hold: LockService['hold'] = async (name, options) => {
    if (held.has(name) && !options?.steal) return null
    held.add(name)
    return { release: () => void held.delete(name), onlost: null }
  }
  return { hold, heldNames: async () => [...held] }
}

function identitiesOf(peerIds: readonly string[], open: IdentityStore['open']): IdentityStore {
  return {
    browserId: async () => 'browser',
    create: async () => ({ peerId: 'another' }),
    roomId: async () => null,
    setRoomId: async () => {},
    archive: async () => {},
    tokenFloor: async () => 0,
    archived: async () => [],
    list: async () => peerIds.map((peerId) => ({ peerId })),
    lastIncarnation: async () => ({ counter: 1, nonce: 'n' }),
    open,
  }
}

describe('[L4] residents', () => {
  it('closes a resident that cannot start, does not try it again, and starts the others', async () => {
    const opened: string[] = []
    const closed: string[] = []
    const open = (peerId: string): Storage => {
      const storage = new MemoryStorage(new MemoryDisk(), 'n')
      const close = storage.close.bind(storage)
      storage.close = () => {
        closed.push(peerId)
        close()
      }
      opened.push(peerId)
      return storage
    }
    const identities = identitiesOf(['newer', 'sound'], async (peerId) => open(peerId))
    const started: string[] = []
    const residents = new Residents({
      room: 'room',
      locks,
      identities,
      clock: systemClock,
      onDead: () => {},
      start: (peerId) => {
        if (peerId === 'newer') throw new Error('a snapshot of a later version')
        started.push(peerId)
        return resident
      },
    })
    const failures: unknown[] = []
    for (let i = 0; i < 3; i++) await residents.adopt(null).catch((error: unknown) => failures.push(error))
    expect(started).toEqual(['sound'])
    expect(closed).toEqual(['newer'])
    expect(opened).toEqual(['newer', 'sound'])
    // The failure is reported once.
    expect(failures).toHaveLength(1)
  })

  it('[N4] keeps a removed resident of another history until that history has ended', async () => {
    const own = { roomId: 'room', epoch: 1, forkId: 'fork' }
    const lineages = { stray: { roomId: 'room', epoch: 0, forkId: '' }, removed: own }
    const stopped: string[] = []
    const residents = new Residents({
      room: 'room',
      locks,
      identities: identitiesOf(['stray', 'removed'], async () => new MemoryStorage(new MemoryDisk(), 'n')),
      clock: systemClock,
      onDead: () => {},
      lineage: () => own,
      start: (peerId) => ({
        ...resident,
        lineage: lineages[peerId as keyof typeof lineages],
        configuration: { ...emptyConfiguration, voters: ['other'] },
        stop: () => stopped.push(peerId),
      }),
    })
    await residents.adopt(null)
    residents.review()
    expect(stopped).toEqual(['removed'])
  })

  it('takes over from other suspended tabs while one keeps its database locked', async () => {
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    const voters = ['locked', 'suspended', 'suspended later']
    const opened: string[] = []
    const started: string[] = []
    const residents = new Residents({
      room: 'room',
      locks: locksOfSuspended(voters),
      identities: identitiesOf(voters, async (peerId) => {
        opened.push(peerId)
        return peerId === 'locked' ? new Promise<never>(() => {}) : new MemoryStorage(new MemoryDisk(), 'n')
      }),
      clock: systemClock,
      onDead: () => {},
      start: (peerId) => {
        started.push(peerId)
        return resident
      },
    })
    const heard = new Set(['suspended later'])
    const host: OwnHost = {
      status: { leader: null, configuration: { ...emptyConfiguration, voters } },
      unreachableVoters: [],
      isHeard: (peerId) => heard.has(peerId),
    }
    setInterval(() => void residents.look(host, 5_000), lookEvery)
    await vi.advanceTimersByTimeAsync(7_000)
    expect(started).toEqual(['suspended'])
    heard.clear()
    await vi.advanceTimersByTimeAsync(10_000)
    expect(started).toEqual(['suspended', 'suspended later'])
    expect(opened).toEqual(voters)
  })

  it('[N2] does not take over an identity that its tab has archived while it was asked', async () => {
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    const voters = ['archived', 'suspended']
    const listed = [...voters]
    const start = vi.fn((_peerId: string) => resident)
    const residents = new Residents({
      room: 'room',
      locks: locksOfSuspended(voters),
      identities: identitiesOf(listed, async () => new MemoryStorage(new MemoryDisk(), 'n')),
      clock: systemClock,
      onDead: () => {},
      start,
    })
    const status = { leader: null, configuration: { ...emptyConfiguration, voters } }
    void residents.look({ status, unreachableVoters: [], isHeard: () => false }, 5_000)
    await vi.advanceTimersByTimeAsync(1_000)
    listed.shift()
    await vi.advanceTimersByTimeAsync(7_000)
    expect(start.mock.calls.map(([peerId]) => peerId)).toEqual(['suspended'])
  })
})
