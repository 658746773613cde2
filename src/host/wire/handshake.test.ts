import { describe, expect, it } from 'vitest'
import { emptyConfiguration } from '../../raft/entry.js'
import { readByte, writeByte } from '../../shared/bytes.js'
import { keeperIdOf } from '../../shared/keeper.js'
import type { Abilities } from './abilities.js'
import { emptyHeadCache, encodeFrame, type Item } from './frame.js'
import { Peers, type PeersListener } from './peers.js'
import { frameOfBob, hello, life, lineage, ping, self, setUp, TestLink } from './test-peers.js'
import { type Dialect, type Protocol, protocol } from './versions.js'

describe('[F2] incarnations', () => {
  // A page is told of its newer life instead, and returns under a new id (N10).
  const ofKeeper = { ...hello, browserId: keeperIdOf('disk') }
  const meet = (ann: ReturnType<typeof setUp>, incarnation = life(1)) => {
    const link = ann.up(new TestLink('bob', 'memory', `${incarnation.counter}`))
    ann.peers.receive(link, encodeFrame(frameOfBob({ fromIncarnation: incarnation, items: [ofKeeper] })))
    return link
  }

  it('a later life replaces the earlier ones, and their links are closed', () => {
    const ann = setUp(self('ann'))
    const [first, second] = [meet(ann, life(1)), meet(ann, life(2))]
    expect([first.closed, second.closed]).toEqual(['a later life came', null])
    expect(ann.peers.peer('bob')?.incarnation).toEqual(life(2))
    expect(ann.heard).toEqual(['met bob 1 true', 'met bob 2 true'])
  })

  it('an earlier life is refused', () => {
    const ann = setUp(self('ann'))
    meet(ann, life(2))
    expect(meet(ann, life(1)).closed).toBe('incarnation')
    expect(ann.heard.at(-1)).toBe('refused bob incarnation')
    expect(ann.peers.peer('bob')?.incarnation).toEqual(life(2))
  })

  it('a life with the same counter and another nonce is refused, since the profile was copied', () => {
    const ann = setUp(self('ann'))
    meet(ann, life(2))
    expect(meet(ann, life(2, 'copy')).closed).toBe('incarnation')
  })

  it('the same life may have a second link', () => {
    const ann = setUp(self('ann'))
    expect([meet(ann, life(2)).closed, meet(ann, life(2)).closed]).toEqual([null, null])
    expect(ann.peers.all()).toHaveLength(1)
  })

  it('the lives in the configuration count as seen', () => {
    const ann = setUp(self('ann'))
    ann.peers.configured({ ...emptyConfiguration, incarnations: { bob: life(5) } })
    ann.peers.configured({ ...emptyConfiguration, incarnations: { bob: life(3) } })
    expect(meet(ann, life(4)).closed).toBe('incarnation')
    expect(meet(ann, life(5, 'copy')).closed).toBe('incarnation')
    expect(meet(ann, life(5)).closed).toBeNull()
  })

  it('the lives of strangers are not remembered', () => {
    const ann = setUp(self('ann'))
    const link = ann.up(new TestLink('bob'))
    const foreign = { ...lineage, roomId: 'other' }
    ann.peers.receive(link, encodeFrame(frameOfBob({ lineage: foreign, fromIncarnation: life(9), items: [hello] })))
    expect(meet(ann, life(1)).closed).toBeNull()
  })

  it('a life is remembered after its link has gone down', () => {
    const ann = setUp(self('ann'))
    const first = meet(ann, life(2))
    ann.peers.down(first, 'lost')
    expect(meet(ann, life(1)).closed).toBe('incarnation')
  })
})

/** Invented later versions: one adds an item and a field. */
const wave = { type: 'wave', height: 3 } as unknown as Item
const six: Dialect = {
  version: 6,
  knows: () => true,
  writeItem: (writer, item) => {
    writeByte(writer, item === wave ? 200 : 201)
    if (item !== wave) protocol[0].writeItem(writer, item)
  },
  readItem: (reader, from, to) => (readByte(reader) === 200 ? wave : protocol[0].readItem(reader, from, to)),
}
const five: Dialect = { ...protocol[0], version: 5, knows: (item) => item !== wave }
const spoken = (...dialects: Protocol) => ({ protocol: dialects })

describe('[F1] versions', () => {
  function meet(one: Partial<Abilities>, other: Partial<Abilities>) {
    const [ann, bob] = [setUp(self('ann'), lineage, one), setUp(self('bob'), lineage, other)]
    const [ab, ba] = [ann.up(new TestLink('bob')), bob.up(new TestLink('ann'))]
    const carry = () => {
      const came: Item[] = []
      while (ab.sent.length + ba.sent.length > 0) {
        for (const { data } of ab.sent.splice(0)) came.push(...(bob.peers.receive(ba, data)?.items ?? []))
        for (const { data } of ba.sent.splice(0)) came.push(...(ann.peers.receive(ab, data)?.items ?? []))
      }
      return came
    }
    carry()
    return { ann, bob, ab, ba, carry }
  }

  it('both peers use the highest common version, and leave out items that it does not have', () => {
    for (const [theirs, comes] of [
      [spoken(five, six), [ping, wave]],
      [spoken(five), [ping]],
    ] as const) {
      const { ann, bob, ab, carry } = meet(spoken(five, six), theirs)
      ann.peers.send('bob', ping)
      ann.peers.send('bob', wave)
      ann.peers.flush()
      expect(ab.sent[0]?.data[0]).toBe(comes.length === 2 ? 6 : 5)
      expect(carry()).toEqual(comes)
      ann.peers.send('bob', wave)
      ann.peers.flush()
      expect(carry()).toEqual(comes.slice(1))
      expect([bob.peers.dropped, bob.heard.filter((line) => line.startsWith('refused'))]).toEqual([0, []])
    }
  })

  it('peers without a common version refuse each other, and name the versions', () => {
    const told: string[] = []
    const { ann, bob, ab } = meet(spoken(five), spoken(six))
    expect([ann.heard, bob.heard]).toEqual([['refused bob version'], ['refused ann version']])
    expect([ab.closed, ann.peers.all(), ann.counts]).toEqual([null, [], ['version']])
    const listener = { met() {}, unreachable() {}, roomFound() {}, dropped() {}, strangerMet() {}, claimed() {} }
    const replicated = () => true
    const refused: PeersListener['refused'] = ({ message }) => told.push(message)
    const cid = new Peers(self('cid'), null, () => 0, { ...listener, channelItem() {}, replicated, refused })
    const link = new TestLink('bob')
    cid.up(link)
    const speaks = { oldest: 3, newest: 4 }
    cid.receive(link, encodeFrame(frameOfBob({ to: 'cid', toIncarnation: null, items: [{ ...hello, speaks }] })))
    expect(told).toEqual(['it speaks protocol version 3 to 4, and this peer 7'])
  })

  it('a frame of another version than agreed is dropped', () => {
    const { ann, ab } = meet(spoken(five, six), spoken(five, six))
    expect(ann.peers.receive(ab, encodeFrame(frameOfBob({ version: 5 }), emptyHeadCache(), [five, six]))).toBeNull()
    expect(ann.counts).toEqual(['stale'])
    const version = 6
    const bytes = encodeFrame(frameOfBob({ version }), emptyHeadCache(), [five, six])
    expect(ann.peers.receive(ab, bytes)?.items).toEqual([ping])
  })

  it('[M1] goodbyes have the version of the link', () => {
    for (const [theirs, version] of [[spoken(five, six), 6] as const, [spoken(five), 5] as const]) {
      const { ann } = meet(spoken(five, six), theirs)
      const bob = ann.peers.peer('bob')
      expect(bob && ann.peers.frameFor(bob, [ping])[0]).toBe(version)
    }
  })

  it('[F5] a peer that cannot apply the entries of the room is refused on both sides, as soon as the version rises', () => {
    const [ann, bob] = [setUp(self('ann'), lineage, { canApply: 11 }), setUp(self('bob'), lineage, { canApply: 10 })]
    ann.peers.setRoomVersion(11)
    const [ab, ba] = [ann.up(new TestLink('bob')), bob.up(new TestLink('ann'))]
    for (const { data } of ab.sent.splice(0)) bob.peers.receive(ba, data)
    for (const { data } of ba.sent.splice(0)) ann.peers.receive(ab, data)
    expect([ann.heard, bob.heard]).toEqual([['refused bob version'], ['refused ann version']])
    const met = meet({ canApply: 11 }, { canApply: 10 })
    expect(met.ann.peers.peer('bob')?.canApply).toBe(10)
    met.ann.heard.length = 0
    met.ann.peers.setRoomVersion(11)
    expect(met.ann.heard).toEqual(['refused bob version', 'unreachable bob local'])
    met.carry()
    expect(met.bob.heard).toContain('refused ann version')
  })
})
