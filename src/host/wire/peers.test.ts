import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { machineVersion } from '../../machine/version.js'
import type { Lineage } from '../../storage/storage.js'
import { encodeFrame, type Frame, type Item } from './frame.js'
import { acquainted, frameOfBob, hello, life, lineage, ping, self, setUp, TestLink } from './test-peers.js'

describe('meeting', () => {
  /** Delivers frames in both directions until there are none left. */
  function converse(a: ReturnType<typeof setUp>, ab: TestLink, b: ReturnType<typeof setUp>, ba: TestLink): number {
    let carried = 0
    while (ab.sent.length + ba.sent.length > 0) {
      for (const { data } of ab.sent.splice(0)) if (ba.closed === null) b.peers.receive(ba, data)
      for (const { data } of ba.sent.splice(0)) if (ab.closed === null) a.peers.receive(ab, data)
      carried += 1
      if (carried > 20) throw new Error('the greetings never end')
    }
    return carried
  }

  function meet(a: ReturnType<typeof setUp>, b: ReturnType<typeof setUp>) {
    const [ab, ba] = [a.up(new TestLink('bob')), b.up(new TestLink('ann'))]
    converse(a, ab, b, ba)
    return { ab, ba }
  }

  it('two members of a room exchange greetings, and can then send frames to each other', () => {
    const [ann, bob] = [setUp(self('ann')), setUp(self('bob', 4))]
    const { ab, ba } = meet(ann, bob)
    expect(ann.peers.peer('bob')).toEqual({ ...self('bob', 4), founded: true, joined: false, canApply: machineVersion })
    expect(bob.peers.peer('ann')).toEqual({ ...self('ann'), founded: true, joined: false, canApply: machineVersion })
    ann.peers.send('bob', ping)
    ann.peers.flush()
    const [sent] = ab.sent
    expect(sent && bob.peers.receive(ba, sent.data)?.items).toEqual([ping])
  })

  it("[N1] a peer without a room learns of the other one's room, and greets again once it has joined", () => {
    const [ann, bob] = [setUp(self('ann')), setUp(self('bob'), null)]
    const { ab, ba } = meet(ann, bob)
    expect(new Set(ann.heard)).toEqual(new Set(['met bob 1 false']))
    expect(bob.heard.indexOf('found room')).toBeLessThan(bob.heard.indexOf('met ann 1 true'))
    bob.peers.setLineage(lineage)
    converse(ann, ab, bob, ba)
    expect(ann.peers.peer('bob')?.founded).toBe(true)
    expect(ann.heard.at(-1)).toBe('met bob 1 true')
  })

  it('two peers without a room meet, and find no room', () => {
    const [ann, bob] = [setUp(self('ann'), null), setUp(self('bob'), null)]
    meet(ann, bob)
    expect(new Set([...ann.heard, ...bob.heard])).toEqual(new Set(['met bob 1 false', 'met ann 1 false']))
  })

  it('[F1] peers of rooms that were founded apart are strangers, and their frames are ignored', () => {
    const [ann, bob] = [setUp(self('ann')), setUp(self('bob'), { ...lineage, roomId: 'other' })]
    const { ab, ba } = meet(ann, bob)
    expect(new Set(ann.heard)).toEqual(new Set(['stranger bob of other 0']))
    expect(new Set(bob.heard)).toEqual(new Set(['stranger ann of room 0']))
    expect([ab.closed, ba.closed]).toEqual([null, null])
    expect(ann.peers.all()).toEqual([])
    const other = { ...lineage, roomId: 'other' }
    expect(ann.peers.receive(ab, encodeFrame(frameOfBob({ lineage: other, items: [ping] })))).toBeNull()
  })

  it('[N3] a peer that moves to a new history is a stranger, until the other peer moves there too', () => {
    const [ann, bob] = [setUp(self('ann')), setUp(self('bob'))]
    const { ab, ba } = meet(ann, bob)
    const carry = () => converse(ann, ab, bob, ba)
    const fork = {
      ...lineage,
      epoch: 1,
      forkId: 'fork',
      foundation: { term: 3, index: 7, previousTerm: 2, members: 2 },
    }
    bob.peers.setLineage(fork)
    carry()
    expect(ann.heard).toContain('unreachable bob lost')
    expect(ann.heard.at(-1)).toBe('stranger bob of room 1')
    expect([ann.peers.all(), bob.peers.all()]).toEqual([[], []])
    ann.peers.setLineage(fork)
    carry()
    expect(ann.peers.all().map(({ peerId }) => peerId)).toEqual(['bob'])
    expect(bob.peers.all().map(({ peerId }) => peerId)).toEqual(['ann'])
  })

  it.each([
    ['another epoch', { ...lineage, epoch: 1 }],
    ['another fork', { ...lineage, forkId: 'fork' }],
  ])('[F1] a peer with %s is a stranger', (_title, other) => {
    const ann = setUp(self('ann'))
    const link = ann.up(new TestLink('bob'))
    ann.peers.receive(link, encodeFrame(frameOfBob({ lineage: other, items: [hello] })))
    expect([ann.heard, link.closed]).toEqual([[`stranger bob of room ${other.epoch}`], null])
  })

  it('answers a greeting that names no life of the receiver by one that does', () => {
    const ann = setUp(self('ann'))
    const link = ann.up(new TestLink('bob'))
    link.sent.length = 0
    ann.peers.receive(link, encodeFrame(frameOfBob({ toIncarnation: null, items: [hello] })))
    expect(link.frames().map(({ toIncarnation, items }) => [toIncarnation, items[0]?.type])).toEqual([
      [life(1), 'hello'],
    ])
  })
})

describe('[F1] a frame reaches the Raft core only if it is from this life of the sender to this life of the receiver', () => {
  it('accepts such a frame', () => {
    const { peers, link } = acquainted()
    expect(peers.receive(link, encodeFrame(frameOfBob()))?.items).toEqual([ping])
    expect(peers.dropped).toBe(0)
  })

  it.each<[string, Partial<Frame>]>([
    ['to another peer', { to: 'cid' }],
    ['from another peer than the one at the end of the link', { from: 'cid' }],
    ['to an earlier life', { toIncarnation: life(0) }],
    ['to a later life', { toIncarnation: life(2) }],
    ['to a life with another nonce', { toIncarnation: life(1, 'copy') }],
    ['to no life', { toIncarnation: null }],
    ['from an earlier life', { fromIncarnation: life(0) }],
    ['from a later life that has sent no greeting', { fromIncarnation: life(2) }],
    ['from a life with another nonce', { fromIncarnation: life(1, 'copy') }],
    ['of another room', { lineage: { ...lineage, roomId: 'other' } }],
    ['of another epoch', { lineage: { ...lineage, epoch: 1 } }],
    ['of another fork', { lineage: { ...lineage, forkId: 'fork' } }],
  ])('drops a frame %s', (_title, changes) => {
    const { peers, link, heard } = acquainted()
    expect(peers.receive(link, encodeFrame(frameOfBob(changes)))).toBeNull()
    expect(peers.dropped).toBe(1)
    expect([heard, link.closed]).toEqual([[], null])
    expect(peers.receiveFromPage('bob', encodeFrame(frameOfBob(changes)))).toBeNull()
  })

  it('accepts a frame of a peer without a room if the receiver has one, but not the reverse', () => {
    const { peers, link } = acquainted()
    expect(peers.receive(link, encodeFrame(frameOfBob({ lineage: null })))?.items).toEqual([ping])
    const young = setUp(self('ann'), null)
    const other = young.up(new TestLink('bob'))
    young.peers.receive(other, encodeFrame(frameOfBob({ items: [hello] })))
    expect(young.peers.receive(other, encodeFrame(frameOfBob()))).toBeNull()
  })

  it('drops frames before the greeting, and accepts them after it', () => {
    const { peers, up } = setUp(self('ann'))
    const link = up(new TestLink('bob'))
    expect(peers.receive(link, encodeFrame(frameOfBob()))).toBeNull()
    expect(peers.receive(link, encodeFrame(frameOfBob({ items: [hello] })))).toBeNull()
    expect(peers.receive(link, encodeFrame(frameOfBob()))?.items).toEqual([ping])
  })

  it('ignores frames from a link that is down, or was never up', () => {
    const { peers, link } = acquainted()
    peers.down(link, 'lost')
    expect(peers.receive(link, encodeFrame(frameOfBob()))).toBeNull()
    expect(peers.receive(new TestLink('bob'), encodeFrame(frameOfBob({ items: [hello] })))).toBeNull()
  })

  it("[M1] checks a frame from the page's channel in the same way", () => {
    const { peers } = acquainted()
    const goodbye: Item = { type: 'goodbye', session: 1, lastNumber: 2, vote: null }
    expect(peers.receiveFromPage('bob', encodeFrame(frameOfBob({ items: [goodbye] })))?.items).toEqual([goodbye])
    expect(peers.receiveFromPage('bob', Uint8Array.of(1, 2, 3))).toBeNull()
  })

  it("[M1] drops a frame from the page's channel that names another sender", () => {
    const { peers, counts } = acquainted()
    expect(peers.receiveFromPage('cid', encodeFrame(frameOfBob()))).toBeNull()
    expect(counts).toEqual(['misaddressed'])
  })

  it('[M1] accepts a goodbye shortly after the links went down', () => {
    const { peers, link, clock } = acquainted()
    const goodbye: Item = { type: 'goodbye', session: 1, lastNumber: 2, vote: null }
    peers.down(link, 'remote')
    clock.now = 4_999
    expect(peers.receiveFromPage('bob', encodeFrame(frameOfBob({ items: [goodbye] })))?.items).toEqual([goodbye])
    clock.now = 5_000
    expect(peers.receiveFromPage('bob', encodeFrame(frameOfBob({ items: [goodbye] })))).toBeNull()
  })

  it('reports a peer that is older than greetings, and closes the link', () => {
    const { peers, link, heard } = acquainted()
    expect(peers.receive(link, Uint8Array.of(2, 1, 2, 3))).toBeNull()
    expect(heard).toEqual(['refused bob version', 'unreachable bob local'])
    expect(link.closed).toBe('version')
  })

  it('a late greeting takes nothing back', () => {
    const { peers, link, heard } = acquainted()
    peers.receive(
      link,
      encodeFrame(frameOfBob({ lineage: null, items: [{ ...hello, founded: false, joined: false }] })),
    )
    expect([peers.peer('bob')?.founded, peers.peer('bob')?.joined, link.closed]).toEqual([true, true, null])
    heard.length = 0
    peers.receive(link, encodeFrame(frameOfBob({ fromIncarnation: life(0), items: [hello] })))
    expect([peers.peer('bob')?.incarnation, link.closed, heard]).toEqual([life(1), null, []])
  })

  it('closes the link on malformed bytes, and never throws', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 100 }), (bytes) => {
        const { peers, link } = acquainted()
        expect(peers.receive(link, bytes)).toBeNull()
        expect(link.closed).not.toBeNull()
      }),
    )
  })
})

describe('variables are exchanged between', () => {
  const other: Lineage = { ...lineage, roomId: 'other' }
  it.each([
    ['peers of one history', lineage, lineage],
    ['peers of two histories', lineage, other],
    ['a peer without a room and one that has it', null, lineage],
    ['two peers without a room', null, null],
  ])('%s', (_who, anns, bobs) => {
    const [ann, bob] = [setUp(self('ann'), anns), setUp(self('bob'), bobs)]
    const [ab, ba] = [ann.up(new TestLink('bob')), bob.up(new TestLink('ann'))]
    while (ab.sent.length + ba.sent.length > 0) {
      for (const { data } of ab.sent.splice(0)) bob.peers.receive(ba, data)
      for (const { data } of ba.sent.splice(0)) ann.peers.receive(ab, data)
    }
    expect([ann.peers.replicas.all(), bob.peers.replicas.all()]).toEqual([['bob'], ['ann']])
    ann.peers.replicas.send('bob', 'bulk', Uint8Array.of(1, 2))
    expect(ab.sent.map(({ lane }) => lane)).toEqual(['bulk'])
    for (const { data } of ab.sent.splice(0)) bob.peers.receive(ba, data)
    expect(bob.heard.at(-1)).toBe('replica of ann: 1,2')
    expect([bob.counts, ba.closed]).toEqual([[], null])
    // The test's listener refuses an empty message.
    ann.peers.replicas.send('bob', 'control', new Uint8Array())
    for (const { data } of ab.sent.splice(0)) bob.peers.receive(ba, data)
    expect([bob.counts, ba.closed]).toEqual([['malformed'], 'malformed message'])
  })

  it('all peers but the nodes of dead tabs', () => {
    const ann = setUp(self('ann'))
    const link = ann.up(new TestLink('bob'))
    ann.peers.receive(link, encodeFrame(frameOfBob({ items: [{ ...hello, resident: true }] })))
    expect([ann.heard.at(-1), ann.peers.replicas.all()]).toEqual(['met bob 1 true', []])
    expect(setUp({ ...self('ann'), resident: true }).peers.replicas.all()).toEqual([])
  })
})
