import { describe, expect, it } from 'vitest'
import type { Entry } from '../entry.js'
import { Raft } from '../raft.js'
import { command, configuration, drain, log, snapshotAt, timing } from '../test-cluster.js'
import type { Restored } from './log.js'
import { recoverRestored } from './restored.js'

const three = configuration(['a', 'b', 'c'])
const hardState = { term: 3, votedFor: null, promisedTo: null, commitIndex: 0 }
const good: Restored = { hardState, snapshot: null, entries: log(['a', 'b', 'c'], [1, 1, 2, 3]) }
const start = (restored: Restored) => new Raft({ ...timing, seed: 1, peerId: 'a', restored })
const entriesFrom = (from: number): Entry[] => good.entries.filter(({ index }) => index >= from)

describe('a restart', () => {
  it.each<[string, Restored]>([
    ['a whole log', good],
    [
      'a snapshot and what follows it',
      { ...good, snapshot: snapshotAt({ term: 1, index: 2 }, three), entries: entriesFrom(3) },
    ],
    ['a snapshot and entries from before its end', { ...good, snapshot: snapshotAt({ term: 2, index: 3 }, three) }],
    ['a snapshot alone', { ...good, snapshot: snapshotAt({ term: 3, index: 9 }, three), entries: [] }],
    ['a term and nothing else', { hardState, snapshot: null, entries: [] }],
  ])('accepts %s', (_, restored) => {
    expect(start(restored).term).toBe(3)
  })

  it.each<[string, Partial<Restored>, string]>([
    ['a term older than its log', { hardState: { ...hardState, term: 2 } }, 'the stored term 2 is older than term 3'],
    [
      'a log that ends before its commit index',
      { hardState: { ...hardState, commitIndex: 5 } },
      'ends at 4, but entry 5 was committed',
    ],
    ['a log with a gap', { entries: good.entries.filter(({ index }) => index !== 2) }, 'a gap after 1'],
    ['a log without its first entry', { entries: entriesFrom(2) }, 'begins at 2'],
    ['a log whose terms decrease', { entries: [...log(['a'], [1, 3]), command(2, 3)] }, 'from term 3 back to 2 at 3'],
    ['an entry with term 0', { entries: [command(0, 1)] }, 'no valid index and term'],
    [
      'a gap between snapshot and log',
      { snapshot: snapshotAt({ term: 1, index: 1 }, three), entries: entriesFrom(3) },
      'begins at 3, but the snapshot ends at 1',
    ],
    [
      'a snapshot that contradicts the log',
      { snapshot: snapshotAt({ term: 2, index: 2 }, three) },
      'different entries at 2',
    ],
    [
      'a log with older terms than its snapshot',
      { snapshot: snapshotAt({ term: 3, index: 2 }, three), entries: entriesFrom(3) },
      'back to term 2 after the snapshot',
    ],
    [
      'a snapshot that ends at index 0',
      { snapshot: snapshotAt({ term: 0, index: 0 }, three) },
      'does not end at an entry',
    ],
    ['a term that is not a number', { hardState: { ...hardState, term: Number.NaN } }, 'term is not a whole number'],
    ['a negative commit index', { hardState: { ...hardState, commitIndex: -1 } }, 'commit index is not a whole number'],
  ])('refuses %s', (_, broken, message) => {
    expect(() => start({ ...good, ...broken })).toThrow(message)
  })
})

describe('recovery of a group that lost its quorum', () => {
  it('keeps the whole log of the survivor and begins a later term with the given voters', () => {
    const recovered = recoverRestored(good, 'a', configuration(['a'], ['l']))
    const raft = start(recovered)
    expect(raft.status()).toMatchObject({
      term: 4,
      lastIndex: 5,
      commitIndex: 5,
      configuration: { voters: ['a'], learners: ['l'] },
    })
    raft.campaign()
    drain(raft)
    expect([raft.role, raft.committedInTerm]).toEqual(['leader', true])
    expect(raft.entryTerm(4)).toBe(3)
  })

  it('works with a snapshot and no entries', () => {
    const snapshot = snapshotAt({ term: 3, index: 9 }, three, 77)
    const recovered = recoverRestored({ ...good, snapshot, entries: [] }, 'a', configuration(['a']))
    expect(recovered.entries).toMatchObject([{ type: 'configuration', term: 4, index: 10, time: 77 }])
    expect(start(recovered).configuration.voters).toEqual(['a'])
  })

  it.each<[string, Parameters<typeof recoverRestored>, string]>([
    ['the survivor does not vote', [good, 'a', configuration(['b'])], 'must be a voter'],
    [
      'the new configuration is joint',
      [good, 'a', { ...configuration(['a']), outgoing: ['b'] }],
      'a joint configuration',
    ],
    ['the log is broken', [{ ...good, entries: entriesFrom(2) }, 'a', configuration(['a'])], 'begins at 2'],
  ])('is refused if %s', (_, given, message) => {
    expect(() => recoverRestored(...given)).toThrow(message)
  })
})
