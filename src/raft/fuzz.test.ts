/**
 * Gives one core any well-formed messages and inputs in any order, most of which never occur in a
 * correct group. The core has to keep its own guarantees: see `Subject`. `chaos.test.ts` checks the
 * guarantees of a whole group.
 */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { isThorough } from '../../test/thorough.js'
import { onPersisted, takeReady } from './durability.js'
import { campaign } from './elections/candidate.js'
import type { Entry, EntryId } from './entry.js'
import type { Message } from './message.js'
import { createState, type RaftState } from './state.js'
import { step } from './step.js'
import { chunkOf, configuration, noop, snapshotAt, timing } from './test-cluster.js'
import { bodies, type Input, input, me, restoredOf, type Start, start, types } from './test-fuzz-inputs.js'
import { Subject } from './test-fuzz-subject.js'
import { tick } from './tick.js'

/** For a long search: `FUZZ_RUNS=40000`. */
const runs = Number(process.env['FUZZ_RUNS'] ?? (isThorough ? 600 : 100))

function play(start: Start, inputs: readonly Input[]): Subject {
  const subject = new Subject(start)
  try {
    for (const input of inputs) subject.run(input)
    subject.end()
  } catch (error) {
    throw new Error(`${String(error)} after\n${subject.story.join('\n')}`, { cause: error })
  }
  return subject
}

describe('one core with any well-formed input', () => {
  it('keeps its guarantees, never throws, and answers every read once', async () => {
    await fc.assert(
      fc.property(start, fc.array(input, { maxLength: 60, size: 'max' }), (start, inputs) => {
        play(start, inputs)
      }),
      { numRuns: runs },
    )
  })

  it.runIf(isThorough)('the runs cover every role, every message type and every answer', async () => {
    const seen = new Set<string>()
    const inputs = fc.array(input, { minLength: 30, maxLength: 60 })
    for (const [first, rest] of await fc.sample(fc.tuple(start, inputs), { numRuns: 300, seed: 1 })) {
      const subject = new Subject(first)
      subject.onSeen = (what) => seen.add(what)
      for (const input of rest) subject.run(input)
    }
    const said = types.flatMap((type) => (type === 'stable' || type === 'timeoutNow' ? [] : [`says ${type}`]))
    const changed = types.map((type) => `changed by ${type}`)
    const roles = ['follower', 'preCandidate', 'candidate', 'leader'].map((role) => `is ${role}`)
    const states = ['probe', 'replicate', 'snapshot'].map((state) => `has ${state}`)
    const installed = ['installs little', 'installs much']
    const wanted = [...said, ...changed, ...roles, ...states, ...installed, 'promised']
    expect(wanted.filter((what) => !seen.has(what))).toEqual([])
  })
})

const founded: Start = {
  ...{ voters: 3, isLearner: false, rises: [1], snapshot: false, small: false, calm: false },
  role: 'follower',
}
const members = configuration(['a', 'b', me])
const from = { from: 'a', to: me } as const
const snapshotOf = (term: number, id: EntryId): Message => {
  return chunkOf(snapshotAt(id, members), { ...from, term })
}
const appendOf = (term: number, previous: EntryId, ...entries: readonly Entry[]): Message => {
  return { type: 'append', ...from, term, previous, entries, commitIndex: 0 }
}

describe('a message that no correct core sends never causes a stored state that a restart would refuse', () => {
  it.each<[string, Start, readonly Message[]]>([
    ['a snapshot of a later term', founded, [snapshotOf(2, { term: 3, index: 9 })]],
    ['a snapshot that ends at no entry', { ...founded, rises: null }, [snapshotOf(0, { term: 0, index: 1 })]],
    ['an entry with term 0', { ...founded, rises: null }, [appendOf(0, { term: 0, index: 0 }, noop(0, 1))]],
    [
      'an entry with an older term than the committed entry before it',
      founded,
      [
        { type: 'heartbeat', ...from, term: 2, commitIndex: 2, round: 1, electionTicks: 150 },
        appendOf(2, { term: 1, index: 2 }, noop(1, 3)),
      ],
    ],
  ])('%s', (_what, start, messages) => {
    const subject = new Subject(start)
    for (const message of messages) {
      subject.step(message)
      subject.run({ do: 'tick', n: 0 })
      subject.run({ do: 'finish', n: 4 })
    }
    subject.run({ do: 'restart' })
  })
})

it('refuses a snapshot at the largest exact number', () => {
  // A leader with this log would count past the exact numbers and never finish a commit.
  const subject = new Subject(founded)
  subject.step(snapshotOf(2, { term: 2, index: Number.MAX_SAFE_INTEGER }))
  expect(subject.raft.commitIndex).toBeLessThan(Number.MAX_SAFE_INTEGER)
})

describe('memory', () => {
  const candidate = (): RaftState => {
    const restored = restoredOf(founded)
    return createState({ ...timing, peerId: me, seed: 1, ...(restored && { restored }) })
  }
  const strangers = Array.from({ length: 1000 }, (_, i) => `stranger-${i}`)

  it('a follower stores nothing for peers that ask it', () => {
    const state = candidate()
    const size = JSON.stringify(state).length
    for (const from of strangers) {
      for (const type of ['preVote', 'vote', 'readIndex', 'heartbeatReply', 'appendReply'] as const) {
        const drawn = { id: { term: 1, index: 1 }, index: 1, round: 1, yes: true, rarely: false }
        const body = bodies[type]({ ...drawn, entries: [], configuration: members, sending: null })
        step(state, { type, from, to: me, term: state.term, ...body } as Message)
      }
      takeReady(state)
    }
    expect(JSON.stringify(state).length).toBeLessThan(size + 500)
  })

  it('a candidate stores no answers of peers that do not vote', () => {
    const state = candidate()
    campaign(state)
    for (const from of strangers) {
      step(state, { type: 'preVoteReply', from, to: me, term: state.term + 1, granted: true })
    }
    expect(state.votes.size).toBeLessThanOrEqual(3)
  })

  it('a leader that cannot confirm reads drops those that their peers have given up', () => {
    const restored = restoredOf({ ...founded, voters: 2 })
    const state = createState({ ...timing, peerId: me, seed: 1, ...(restored && { restored }) })
    const turn = () => onPersisted(state, takeReady(state).sequence)
    campaign(state)
    step(state, { type: 'preVoteReply', from: 'a', to: me, term: state.term + 1, granted: true })
    turn()
    step(state, { type: 'voteReply', from: 'a', to: me, term: state.term, granted: true })
    turn()
    step(state, { type: 'appendReply', from: 'a', to: me, term: state.term, rejected: false, index: 3 })
    turn()
    expect(state).toMatchObject({ role: 'leader', log: { commit: 3 } })
    // Voter a is gone, and this leader of two voters waits for it. Meanwhile another peer asks for
    // a read every 3.6 seconds, for an hour.
    for (let id = 0; id < 1000; id++) {
      tick(state, 3600)
      step(state, { type: 'readIndex', from: 'x', to: me, term: state.term, id })
      turn()
    }
    expect(state.leading?.confirmingReads.length).toBeLessThan(100)
  })
})
