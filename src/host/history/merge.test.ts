import { beforeEach, describe, expect, it, vi } from 'vitest'
import { put } from '../../machine/test-script.js'
import { noEntry } from '../../raft/entry.js'
import { Late } from '../../shared/late.js'
import type { Lineage } from '../../storage/storage.js'
import { lateCode } from '../late-code.js'
import { TestContext } from '../test-context.js'
import type { Stranger } from '../wire/peers.js'
import type { HistoryClaim } from './compare.js'
import { OwnHistory } from './history.js'
import { HistoryMerge } from './merge.js'

const mine: Lineage = { roomId: 'room', epoch: 0, forkId: '' }
/** A fork that left the room after the third entry, and has agreed on something since. */
const fork: Lineage = {
  ...{ roomId: 'room', epoch: 1, forkId: 'f' },
  foundation: { term: 4, index: 4, previousTerm: 1, members: 2 },
}

let context: TestContext
let merge: HistoryMerge
let lineage: Lineage
let left: { readonly lineage: Lineage; readonly partsAt: number }[]

beforeEach(() => {
  context = new TestContext()
  left = []
  lineage = mine
  merge = new HistoryMerge(context, () => lineage, {
    leaveFor: (lineage, partsAt) => left.push({ lineage, partsAt }),
    logged: () => context.machine,
    archived: () => [],
  })
  context.strangers.push(stranger(fork))
})

function stranger(lineage: Lineage): Stranger {
  const incarnation = { counter: 1, nonce: 'n' }
  const peer = { peerId: 'eve', incarnation, browserId: 'e', founded: true, joined: true, resident: false, canApply: 1 }
  return { ...peer, lineage }
}

/** Contains the history up to the third entry, the session's first command. */
function claimOf({ forkId, foundation }: Lineage, others: Partial<HistoryClaim> = {}): HistoryClaim {
  const lastCommand = { term: 1, index: 3 }
  const branches = [{ forkId, members: foundation?.members ?? 1, lastCommand }]
  return {
    hasQuorum: true,
    foundedAt: context.machine.foundedAt,
    lastCommand: { term: 4, index: 9 },
    branches,
    ...others,
  }
}

function lead(): void {
  Object.assign(context.core, { role: 'leader', leader: 'me', hasQuorum: true })
}

function write(): void {
  context.script.send(context.script.open('bob'), put('k'))
  const last = context.machine.appliedIndex
  Object.assign(context.core, { commitIndex: last, lastIndex: last })
}

function follow(): void {
  Object.assign(context.core, { role: 'follower', leader: 'ann', hasQuorum: true, committedInTerm: false })
}

/** The leader answers the last question. */
function confirm(index: number): void {
  merge.confirmed([{ id: context.core.reads.at(-1) ?? 0, index }])
  merge.serve()
}

describe.each([
  ['leader', lead],
  ['follower', follow],
])('[N3] a %s makes claims for its history', (_role, begin) => {
  beforeEach(begin)

  it('only after a quorum has answered a round that its leader began for this', () => {
    merge.tick()
    expect([context.core.reads.length, context.claims]).toEqual([1, []])
    merge.confirmed([{ id: 7, index: 0 }])
    merge.confirmed([{ id: context.core.reads[0] ?? 0, index: null }])
    merge.serve()
    expect(context.claims, 'the page has asked for something; and no quorum has answered').toEqual([])
    confirm(0)
    merge.serve()
    expect(context.claims).toMatchObject([{ to: 'eve', claim: { hasQuorum: true, lastCommand: noEntry } }])
  })

  it('only after it has applied everything that was agreed on', () => {
    merge.tick()
    confirm(3)
    expect(context.claims).toEqual([])
    write()
    merge.serve()
    expect(context.claims).toMatchObject([{ claim: { lastCommand: { term: 1, index: 3 } } }])
  })

  it('not for a history that it has entered meanwhile', () => {
    merge.tick()
    confirm(3)
    lineage = fork
    write()
    merge.serve()
    expect(context.claims).toEqual([])
  })

  it('again after a second, and at once to a stranger that has just connected', () => {
    merge.tick()
    context.wait(999)
    merge.tick()
    expect(context.core.reads).toHaveLength(1)
    context.wait(1)
    merge.tick()
    merge.met()
    merge.tick()
    expect(context.core.reads).toHaveLength(3)
  })
})

describe('[N3] a follower that hears of a history that goes on', () => {
  beforeEach(() => {
    follow()
    write()
  })

  it('asks its leader to end their own history, once it knows what that has agreed on', () => {
    merge.heard(stranger(fork), claimOf(fork))
    expect(context.taken()).toEqual([])
    merge.tick()
    confirm(3)
    merge.heard(stranger(fork), claimOf(fork))
    const { roomId, epoch, forkId, foundation } = fork
    expect(context.taken()).toEqual([{ type: 'yield', to: { roomId, epoch, forkId, foundation }, lastCommand: 3 }])
    expect(left).toEqual([])
  })
})

describe('[N3] a leader that hears of a history that goes on', () => {
  beforeEach(lead)

  it.each([
    [2, { partsAt: 4 }],
    [1, {}],
  ])(
    'ends its own by an entry, which names where the two part if the machine supports that: version %i',
    (version, parting) => {
      write()
      if (version > 1) context.script.raise(version)
      merge.heard(stranger(fork), claimOf(fork))
      const { roomId, epoch, forkId, foundation } = fork
      const to = { roomId, epoch, forkId, foundation, ...parting }
      expect(context.taken()).toEqual([{ type: 'yield', to, lastCommand: 3 }])
    },
  )

  it('keeps its own if the other one has no quorum, or has agreed on less', () => {
    write()
    merge.heard(stranger(fork), claimOf(fork, { hasQuorum: false }))
    merge.heard(stranger(mine), claimOf(mine, { branches: [], lastCommand: noEntry }))
    expect(context.taken()).toEqual([])
  })

  it('makes no further claims, until that entry turns out to be void', () => {
    write()
    context.core.lastIndex = 4
    merge.heard(stranger(fork), claimOf(fork))
    merge.tick()
    expect(context.core.reads).toEqual([])
    context.script.raise(2)
    context.wait(1_000)
    merge.tick()
    expect(context.core.reads).toHaveLength(1)
  })
})

describe('[N3] a peer without a quorum', () => {
  it('says so after two seconds, and leaves alone for a history that has one', () => {
    write()
    merge.tick()
    merge.heard(stranger(fork), claimOf(fork))
    expect([context.claims, left]).toEqual([[], []])
    context.wait(2_000)
    merge.tick()
    expect(context.claims).toMatchObject([{ claim: { hasQuorum: false, lastCommand: { index: 3 } } }])
    merge.heard(stranger(fork), claimOf(fork, { hasQuorum: false }))
    expect(left).toEqual([])
    merge.heard(stranger(fork), claimOf(fork))
    expect(left).toEqual([{ lineage: fork, partsAt: 4 }])
  })

  it('tells a stranger as soon as it has one', () => {
    write()
    merge.tick()
    follow()
    merge.tick()
    expect(context.core.reads).toHaveLength(1)
  })

  it.each([
    [true, ['me', 'ann'], 1],
    [true, ['me', 'ann', 'bob'], 0],
    [false, ['me', 'ann'], 0],
  ])('has heard a leader: %s, and of the voters %j ann has left: leaves %i times at once', (joined, voters, times) => {
    write()
    Object.assign(context.peers, { joined })
    context.core.configuration = { ...context.core.configuration, voters }
    merge.noteArchived(['ann'])
    merge.heard(stranger(fork), claimOf(fork))
    expect(left).toHaveLength(times)
  })

  it('and without a log leaves at once when no member is there to admit it', () => {
    context.core.lastIndex = 0
    context.linked.set('ann', { counter: 1, nonce: 'n' })
    merge.heard(stranger(fork), claimOf(fork))
    expect(left).toEqual([])
    context.linked.clear()
    merge.heard(stranger(fork), claimOf(fork))
    expect(left).toMatchObject([{ lineage: fork }])
  })
})

describe('[N2] a peer of the older room without a quorum', () => {
  it.each([
    [['me', 'ann', 'bob'], ['ann', 'other'], false],
    [['me', 'ann', 'bob'], ['ann', 'bob'], true],
    [['me', 'ann'], ['ann'], true],
  ])('with the voters %j, after %j have left, leaves for a younger one: %s', (voters, archived, leaves) => {
    write()
    context.core.configuration = { ...context.core.configuration, voters }
    context.wait(2_000)
    for (const peerId of archived) merge.noteArchived([peerId])
    const younger = { roomId: 'younger', epoch: 0, forkId: '' }
    merge.heard(stranger(younger), claimOf(younger, { branches: [], foundedAt: context.machine.foundedAt + 1 }))
    expect(left).toEqual(leaves ? [{ lineage: younger, partsAt: 1 }] : [])
  })
})

it('[N12] a peer that has decided to leave its history makes no claim when its look ends', () => {
  lead()
  write()
  const lookout = { isLooking: true, doubts: () => false, tick() {} }
  Object.assign(context, { lookout })
  const actions = { logged: () => context.machine, archived: () => [] }
  const history = new OwnHistory(context, { lineage: mine, actions, late: Late.of(lateCode) } as never)
  const sent = vi.spyOn(context.peers, 'sendToStranger')
  history.claimed(stranger(fork), claimOf(fork))
  expect(history.ending?.successor).toBe(fork)

  lookout.isLooking = false
  merge = history.merge.value as HistoryMerge
  merge.tick()
  confirm(context.machine.appliedIndex)
  expect(sent).not.toHaveBeenCalled()
})
