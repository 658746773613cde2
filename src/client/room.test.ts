import { beforeEach, describe, expect, it } from 'vitest'
import type { HostStatus } from '../contract/messages.js'
import { defaultLimits, defaultTiming } from '../machine/settings.js'
import { PageDocuments } from './documents/documents.js'
import { DocumentKeepers } from './documents/keepers.js'
import { RoomConnection } from './page/connection/connection.js'
import type { Room } from './room.js'
import { RoomHandle } from './room-handle.js'
import { TestClock, TestPort } from './test-port.js'
import { PageUnmerged } from './unmerged.js'
import { PageVariables } from './variables/page-variables.js'

const settings = {
  durability: 'strict',
  partition: 'pause',
  timing: defaultTiming,
  limits: defaultLimits,
} as const

let port: TestPort
let connection: RoomConnection
let room: Room<null>

const open = (whenNoQuorum: 'wait' | 'reject' = 'wait'): Room<null> => {
  const nothing = () => () => {}
  const shared = {
    name: 'r',
    peerId: 'ann',
    user: 'ann',
    storage: 'indexeddb',
    isPersisted: false,
    hasSecret: false,
    suspended: false,
    learnerOnly: false,
    connection,
    partition: 'pause' as const,
    waiting: { listen: () => () => {} },
    unmerged: new PageUnmerged(connection, () => {}),
    documents: new PageDocuments(() => null, new DocumentKeepers(connection, () => [])),
    recover: async () => {},
    settings,
  } as const
  const variables = new PageVariables(Date.now, () => 'author')
  return new RoomHandle(
    {
      ...shared,
      variables,
      members: [],
      onpeerchange: nothing,
      onfailure: nothing,
      persist: async () => false,
      release: async () => {},
    },
    whenNoQuorum,
  )
}

beforeEach(() => {
  port = new TestPort()
  connection = new RoomConnection(new TestClock())
  connection.attach(port)
  room = open()
})

const tell = (status: Partial<HostStatus>) =>
  port.tell({
    type: 'status',
    status: { phase: 'ready', raftLeader: 'bob', term: 1, role: 'follower', missing: [], ...status },
  })

describe('missing', () => {
  it('is known to a handle that is opened after the quorum was lost, and to its calls', async () => {
    tell({ phase: 'no-quorum', missing: ['bob'] })
    const later = open('reject')
    expect([later.status, later.missing]).toEqual(['no-quorum', ['bob']])
    await expect(later.locks.acquire('doc')).rejects.toMatchObject({ name: 'NoQuorumError', missing: ['bob'] })
    tell({ missing: ['bob'] })
    expect([room.missing, later.missing]).toEqual([[], []])
    await later.leave()
    expect(later.missing).toEqual([])
  })
})

describe('statuschange', () => {
  it('fires again when the missing peers become known, which may be later than the loss of the quorum', () => {
    const told: unknown[] = []
    room.addEventListener('statuschange', ({ detail }) => told.push(detail))
    tell({})
    tell({ phase: 'no-quorum' })
    tell({ phase: 'no-quorum', missing: ['bob'] })
    tell({ phase: 'no-quorum', missing: ['bob'], term: 2 })
    tell({})
    expect(told).toEqual([
      { status: 'ready', missing: [] },
      { status: 'no-quorum', missing: [] },
      { status: 'no-quorum', missing: ['bob'] },
      { status: 'ready', missing: [] },
    ])
  })
})
