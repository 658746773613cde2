/**
 * Records a release for `src/machine/released.test.ts`: `node --import ./scripts/resolve.ts test/released/record.ts VERSION`.
 * Add a story for each new command first. It prints the commands that the log lacks, and never overwrites a recording.
 */
import { writeFileSync } from 'node:fs'
import process from 'node:process'
import type { Ballots } from '../../src/machine/ballot/state.js'
import { barrier } from '../../src/machine/barrier/barrier.js'
import type { Cast } from '../../src/machine/barrier/commands.js'
import { keptFor, recentRounds, rememberedMax } from '../../src/machine/barrier/limits.js'
import type { Command, SessionId } from '../../src/machine/command.js'
import { applyEntry, createMachine, encodeMachine } from '../../src/machine/machine.js'
import { claimsOf, registered } from '../../src/machine/registry.js'
import type { CarriedChange, FenceCheck } from '../../src/machine/store/command.js'
import { acquire, lock, permits, put, release, roomAt, swap, transaction } from '../../src/machine/test-script.js'
import { machineVersion } from '../../src/machine/version.js'
import { openRound, type Round } from '../../src/shared/round.js'
import { encodeValue } from '../../src/shared/value.js'
import { digestOf, type Recording } from './recording.js'

const peers = ['ann', 'bob', 'cid', 'dan'] as const
type Peer = (typeof peers)[number]
type Options<T extends Command['type']> = Partial<Extract<Command, { type: T }>>

/** Entries between two snapshots: few enough that each story has some with its requests open. */
const snapshotEvery = 16
/** The lease of every request, ms: a room's default. */
const lease = 10_000
/** The options of a barrier with lasting votes. */
const lasting = { parties: 2, share: null, timeout: null, stages: [], count: 'users', lasting: true } as const

const version = process.argv[2]
if (!/^\d+\.\d+\.\d+$/.test(version ?? '')) throw new Error('usage: test/released/record.ts VERSION, such as 0.2.0')

const { script, sessions } = roomAt(machineVersion - 1, ...peers)
const lives: Record<Peer, number> = { ann: 1, bob: 1, cid: 1, dan: 1 }
/** The indexes that get a snapshot besides the regular ones. */
const marked = new Set<number>()
const unused = new Set(registered.flatMap(([, { commands }]) => Object.keys(commands)))

/** Returns the command's number, which names its request. */
function send(peer: Peer, command: Command): number {
  script.time += 7
  const { number, outcome } = script.send(sessions[peer], command)
  if (!outcome) throw new Error(`${command.type} at index ${script.index} has no answer`)
  unused.delete(command.type)
  return number
}

function set(peer: Peer, key: string, options: Options<'store.set'> = {}): void {
  send(peer, put(key, { value: encodeValue(script.index), ...options }))
}

function pass(ms: number): void {
  script.time += ms
  script.apply({ type: 'tick', term: script.term })
}

/** Ends the peer's session, and opens its next one. */
function end(peer: Peer, how: 'closed' | 'expired' | 'replaced'): void {
  if (how === 'closed') script.close(peer, lives[peer])
  if (how === 'expired') script.expire(sessions[peer], 6 * lease)
  sessions[peer] = script.open(peer, ++lives[peer])
}

function fenceOf(session: SessionId, request: number, name: string): FenceCheck {
  const answer = claimsOf(script.state, session).find((claim) => claim.request === request)?.answer
  if (!answer || !('token' in answer)) throw new Error(`request ${request} does not hold ${name}`)
  return { name, token: answer.token }
}

function store(prefix: string): void {
  const [plain, fenced, gone, mine] = [`${prefix}plain`, `${prefix}fenced`, `${prefix}gone`, `${prefix}mine`]
  const held = send('ann', lock('doc'))
  const fence = fenceOf(sessions.ann, held, 'doc')
  for (const key of [plain, gone, 'shared']) set('bob', key)
  set('ann', fenced, { fence })
  set('bob', fenced)
  set('ann', fenced, { fence })
  set('cid', mine, { ephemeral: true })
  set('dan', `${prefix}online`, { ephemeral: true })
  for (const key of [gone, 'never']) send('bob', { type: 'store.delete', key, fence: null })
  for (const peer of ['bob', 'cid'] as const) send(peer, swap(`${prefix}once`, { revision: 0 }, encodeValue(peer)))
  const change = transaction({
    compare: [{ key: plain, is: '>', revision: 0 }],
    success: [
      { type: 'set', key: `${prefix}moved`, value: encodeValue('moved'), fence: null, ephemeral: false },
      { type: 'delete', key: plain, fence: null },
    ],
    failure: [{ type: 'get', key: fenced }],
    fence,
  })
  send('ann', change)
  send('ann', change)
  send('ann', { type: 'store.delete', key: `${prefix}once`, fence })
  send('ann', release(held))
  set('ann', fenced, { fence })
  send('ann', change)
  for (const by of [5, -2, Number.MAX_SAFE_INTEGER]) send('bob', { type: 'counter.add', name: 'visits', by })
  for (const expected of [0, 3]) send('cid', { type: 'counter.compareAndSet', name: 'visits', expected, next: 9 })
  end('cid', 'closed')
}

function locks(): void {
  const owner = { owner: 'o' }
  const held = send('cid', lock('a'))
  send('ann', acquire('b', owner))
  const first = send('ann', acquire('a', owner))
  send('bob', acquire(['a', 'b']))
  send('ann', acquire('a', owner))
  send('ann', release(first))
  send('cid', release(held))
  const reading = { request: send('dan', acquire('c', { mode: 'shared' })), name: 'c' }
  send('dan', { type: 'lock.upgrade', ...reading })
  send('dan', { type: 'lock.downgrade', ...reading })
  send('cid', { type: 'lock.revoke', name: 'c', grace: 100 })
  send('dan', { type: 'lock.acknowledge', ...reading, grace: 100 })
  pass(100)
  const taken = send('cid', permits('pool', 2))
  for (const peer of ['bob', 'ann'] as const) send(peer, permits('pool', 2))
  send('dan', { type: 'semaphore.resize', name: 'pool', permits: 3, to: 4 })
  send('cid', { type: 'semaphore.release', request: taken })
  end('ann', 'replaced')
  end('bob', 'closed')
}

function barriers(): void {
  const plain = { parties: 3, share: null, timeout: 1_000, stages: [] }
  const wait = (peer: Peer, name: string, options: Options<'barrier.wait'> = {}): number =>
    send(peer, { type: 'barrier.wait', name, ...plain, ...options })
  for (const peer of peers) wait(peer, 'all', { parties: 4 })
  for (const peer of peers) wait(peer, 'most', { parties: 4, share: 7_500 })
  for (const peer of peers.slice(1)) wait(peer, 'thirds', { share: 6_667 })
  send('ann', { type: 'barrier.release', request: wait('ann', 'given up') })
  pass(1_000)
  for (const bad of [{ parties: 0 }, { share: 0 }, { share: 10_001 }, { timeout: 0 }]) wait('ann', 'bad', bad)

  for (const share of [null, 6_000]) {
    const name = `rounds ${share}`
    const join = (peer: Peer): number =>
      send(peer, { type: 'barrier.join', name, ...plain, share, stages: ['plan', 'move'], lease })
    const seats = { ann: join('ann'), bob: join('bob'), cid: join('cid'), dan: join('dan') }
    const arrive = (peer: Peer, phase: number): number =>
      send(peer, { type: 'barrier.arrive', request: seats[peer], phase })
    const fence = fenceOf(sessions.ann, seats.ann, name)
    set('ann', 'move', { fence })
    wait('bob', name)
    arrive('ann', 9)
    for (const peer of peers) arrive(peer, 1)
    set('ann', 'move', { fence })
    send('bob', { type: 'barrier.release', request: arrive('bob', 2) })
    arrive('ann', 2)
    pass(1_000)
    for (const peer of ['cid', 'ann', 'bob'] as const) arrive(peer, 2)
    arrive('ann', 3)
    end('dan', 'expired')
    end('cid', 'closed')
    for (const peer of ['bob', 'ann'] as const) send(peer, { type: 'barrier.release', request: seats[peer] })
    arrive('ann', 3)
  }
}

function elections(): void {
  const name = 'host'
  const stand = (peer: Peer, score: number, options: Options<'election.stand'> = {}): number =>
    send(peer, { type: 'election.stand', name, stability: 1, score, attributes: encodeValue(peer), lease, ...options })
  const first = stand('ann', 1)
  const fence = fenceOf(sessions.ann, first, name)
  stand('bob', 1.5)
  stand('cid', 0)
  for (const peer of ['dan', 'bob'] as const) send(peer, { type: 'election.rescore', name, score: 5 })
  set('ann', 'led', { fence })
  send('ann', { type: 'election.release', request: first })
  set('ann', 'led', { fence })
  for (const peerId of ['dan', 'cid']) send('ann', { type: 'election.anoint', name, peerId })
  for (const options of [{ stability: -1 }, { lease: 0 }, {}]) stand('dan', 9, options)
  stand('cid', 10)
  end('bob', 'expired')
  end('cid', 'closed')
}

function ballots(): void {
  const key = 'rule/1'
  const propose = (options: Options<'ballot.propose'> = {}): number => {
    const value = encodeValue(script.index)
    return send('dan', {
      type: 'ballot.propose',
      key,
      value,
      accept: 2 / 3,
      parties: 1,
      timeout: 500,
      fence: null,
      ...options,
    })
  }
  const vote = (...votes: readonly ('accept' | 'reject' | 'abstain')[]): void => {
    const [ballot = 1] = (script.state.parts.get('ballot') as Ballots).open.keys()
    for (const [i, vote] of votes.entries())
      send(peers[i] as Peer, { type: 'ballot.vote', ballot, vote, confidence: i / 2, rationale: i ? null : 'why' })
  }
  propose()
  const responding = send('ann', { type: 'ballot.respond', prefix: '' })
  for (const peer of ['bob', 'cid'] as const) send(peer, { type: 'ballot.respond', prefix: 'rule/' })
  for (const bad of [{ accept: 0.5 }, { parties: 4 }, { timeout: 0 }]) propose(bad)
  for (const votes of [
    ['accept', 'reject', 'accept'],
    ['reject', 'reject', 'accept', 'accept'],
    ['abstain', 'accept'],
    [],
  ] as const) {
    propose()
    vote(...votes)
    pass(500)
  }
  propose()
  set('ann', key)
  vote('accept', 'accept')
  const held = send('dan', lock('rules'))
  const fence = fenceOf(sessions.dan, held, 'rules')
  propose({ fence })
  vote('accept', 'accept')
  propose({ fence })
  send('dan', release(held))
  vote('accept', 'accept')
  send('dan', { type: 'ballot.release', request: propose() })
  propose()
  end('cid', 'expired')
  vote('accept')
  end('dan', 'closed')
  send('ann', { type: 'ballot.release', request: responding })
}

function queues(): void {
  const prefix = 'job/'
  const take = (peer: Peer): number => send(peer, { type: 'queue.take', prefix, lease })
  const retry = (key: string | null): number => send('dan', { type: 'queue.retry', prefix, key })
  send('ann', { type: 'queue.take', prefix, lease: 0 })
  set('dan', 'job/1')
  // A task that is given back before it has started costs no try.
  for (let i = 0; i < 6; i++) send('ann', { type: 'queue.release', request: take('ann') })
  retry('job/none')
  retry('job/1')
  // A page with many requests leaves; then several pages leave one after another.
  for (let i = 0; i < 5; i++) take('bob')
  end('bob', 'closed')
  retry(null)
  for (const peer of peers) take(peer)
  end('ann', 'expired')
  end('bob', 'replaced')
  end('cid', 'closed')
  end('dan', 'closed')
  set('dan', 'job/2')
  for (const request of [1, 2, 3, 4, 5].map(() => take('cid'))) send('cid', { type: 'queue.release', request })
  const waiting = take('ann')
  retry(null)
  send('ann', { type: 'store.delete', key: 'job/1', fence: fenceOf(sessions.ann, waiting, 'job/1') })
  for (const peer of ['ann', 'ann', 'bob', 'cid'] as const) take(peer)
  for (const key of ['job/3', 'job/2']) set('dan', key)
  set('dan', 'job/4', { ephemeral: true })
  end('dan', 'closed')
}

function retries(): void {
  const prefix = 'mail/'
  const take = (peer: Peer): number => send(peer, { type: 'queue.take', prefix, lease })
  const start = (peer: Peer, request: number, options: Options<'queue.start'> = {}): number =>
    send(peer, { type: 'queue.start', request, prefix, tries: 4, delay: 100, ...options })
  const fail = (peer: Peer, request: number, after: number | null = null): number =>
    send(peer, { type: 'queue.fail', request, after })
  set('dan', 'mail/1')
  const first = take('ann')
  for (const options of [{ prefix: 'other/' }, { delay: 2 ** 40 }, {}]) start('ann', first, options)
  for (const after of [2 ** 40, null, null]) fail('ann', first, after)
  // After its pause the task waits for bob, who is busy and has not failed it.
  for (const key of ['mail/2', 'mail/3']) set('dan', key)
  start('bob', take('bob'))
  start('cid', take('cid'))
  const waiting = take('ann')
  pass(100)
  send('bob', { type: 'store.delete', key: 'mail/2', fence: null })
  const second = take('bob')
  start('bob', second)
  fail('bob', second, 0)
  for (const ms of [1_000, 10_000, 10_000]) pass(ms)
  // A crash counts as a try, and an orderly end does not.
  start('ann', waiting)
  end('ann', 'expired')
  end('cid', 'closed')
  const last = take('dan')
  start('dan', last)
  fail('dan', last)
  send('dan', { type: 'queue.retry', prefix, key: 'mail/1' })
}

function calendars(): void {
  const guard = 'hall/'
  const book = (peer: Peer, key: string, start: number, options: Options<'calendar.put'> = {}): number => {
    const value = encodeValue({ start, end: start + 10, peerId: peer })
    return send(peer, {
      type: 'calendar.put',
      guard,
      key,
      value,
      revision: 0,
      capacity: 1,
      ephemeral: false,
      ...options,
    })
  }
  book('ann', 'hall/a', 0, { ephemeral: true })
  const revision = script.index
  for (const capacity of [1, 2]) book('bob', 'hall/b', 5, { capacity })
  for (const options of [{}, { revision }]) book('cid', 'hall/a', 20, options)
  for (const key of [guard, 'elsewhere']) book('cid', key, 40)
  book('cid', 'hall/c', 40, { value: encodeValue('no slot') })
  end('ann', 'closed')
}

function carries(): void {
  const change = (key: string, guard: CarriedChange['guard'] = 'none', isDeletion = false): CarriedChange => {
    return { key, value: isDeletion ? null : encodeValue(key), dots: [['other', script.index]], guard }
  }
  const carry = (basis: number, ...changes: CarriedChange[]): number =>
    send('ann', { type: 'store.carry', basis, changes })
  const basis = script.index
  for (let i = 0; i < 2; i++) carry(basis, change('carried/new'), change('shared', 'none', true))
  for (const at of [basis, script.index]) carry(at, change('carried/checked', 'condition'))
  carry(script.index, change('carried/new'))
  carry(script.index, change('carried/twice'), change('carried/twice'))
  const held = send('bob', lock('carried'))
  carry(script.index, change('carried/fenced', { lock: 'carried' }))
  send('bob', release(held))
  carry(script.index, change('carried/fenced', { lock: 'carried' }))
}

/** Writes with `merge: 'keys'`: runs of one session, both branches, a wide write before them, and their carry. */
function narrowWrites(): void {
  const key = 'narrow/card'
  const write = (peer: Peer, options: Options<'store.transact'> = {}): number => {
    const success = [{ type: 'set', key, value: encodeValue(script.index), fence: null, ephemeral: false }] as const
    const compare = [{ key, is: '>', revision: 0 }] as const
    return send(peer, transaction({ compare, success, failure: success, merge: 'keys', ...options }))
  }
  send('ann', { type: 'store.enlarge' })
  for (const peer of ['ann', 'ann', 'ann', 'bob', 'ann'] as const) write(peer)
  write('cid', { compare: [{ key: 'narrow/other', is: '>', revision: 0 }] })
  write('bob')
  set('dan', key)
  const held = send('dan', lock('narrow'))
  write('dan', { fence: fenceOf(sessions.dan, held, 'narrow') })
  send('dan', release(held))
  write('ann', { success: [{ type: 'delete', key, fence: null }] })
  const narrow = { wide: null, runs: [['other+1', 2, '']] } as const
  const change = { key: 'narrow/carried', value: encodeValue(1), dots: [['far', 1]], guard: 'none', narrow } as const
  send('ann', { type: 'store.carry', basis: script.index, changes: [change] })
  marked.add(script.index)
}

/** Ann and bob are two pages of one user. Dan names none, so his user is his browser. */
function users(): void {
  for (const peer of peers) end(peer, 'closed')
  for (const [peerId, user] of [
    ['ann', 'zoe'],
    ['bob', 'zoe'],
    ['cid', 'max'],
  ] as const)
    openAs(peerId, user)
}

function openAs(peerId: Peer, user: string): void {
  const counter = ++lives[peerId]
  const life = { peerId, incarnation: { counter, nonce: `nonce ${counter}` }, attempt: 1 }
  const { opened } = script.apply({ type: 'open', ...life, browserId: peerId, user, state: null, tokenFloor: 0 })
  if (!opened?.session) throw new Error(`${peerId} has no session`)
  sessions[peerId] = opened.session
}

function barriersOfUsers(): void {
  const plain = { parties: 3, share: null, timeout: null, stages: [] }
  const counted = { count: 'users' } as const
  const wait = (peer: Peer, name: string, options: Options<'barrier.wait'> = {}): number =>
    send(peer, { type: 'barrier.wait', name, ...plain, value: encodeValue(peer), ...options })
  // The second round goes on from the phase that the room remembers.
  for (let round = 0; round < 2; round++) for (const peer of peers) wait(peer, 'bids', counted)
  for (const peer of peers.slice(1)) wait(peer, 'bids of peers')
  const first = wait('ann', 'first value', { ...counted, parties: 2 })
  wait('bob', 'first value', { ...counted, parties: 2 })
  wait('cid', 'first value', { parties: 2 })
  send('ann', { type: 'barrier.release', request: first })
  wait('cid', 'first value', { ...counted, parties: 2 })
  for (const peer of ['ann', 'cid', 'bob', 'dan'] as const) wait(peer, 'late', { ...counted, share: 6_000 })

  const name = 'turns'
  const join = (peer: Peer): number =>
    send(peer, { type: 'barrier.join', name, ...plain, ...counted, share: 6_000, timeout: 1_000, lease })
  const seats = { ann: join('ann'), bob: join('bob'), cid: join('cid'), dan: join('dan') }
  const arrive = (peer: Peer, phase: number): number =>
    send(peer, { type: 'barrier.arrive', request: seats[peer], phase, value: encodeValue([peer, phase]) })
  for (const peer of ['bob', 'ann', 'cid', 'dan'] as const) arrive(peer, 1)
  for (const phase of [2, 3]) {
    for (const peer of ['ann', 'cid'] as const) arrive(peer, phase)
    pass(1_000)
  }
  for (const phase of [2, 3]) arrive('dan', phase)
  for (const peer of peers) send(peer, { type: 'barrier.release', request: seats[peer] })
}

function ballotsOfUsers(): void {
  const propose = (key: string, options: Options<'ballot.propose'>): number => {
    const plain = { value: encodeValue(script.index), accept: 2 / 3, parties: 1, timeout: null, fence: null }
    return send('dan', { type: 'ballot.propose', key, ...plain, ...options })
  }
  const vote = (peer: Peer, vote: 'accept' | 'reject'): void => {
    const ballot = Math.max(...(script.state.parts.get('ballot') as Ballots).open.keys())
    send(peer, { type: 'ballot.vote', ballot, vote, confidence: null, rationale: null })
  }
  for (const peer of ['ann', 'cid', 'dan'] as const) send(peer, { type: 'ballot.respond', prefix: 'law/' })
  propose('law/1', { count: 'users', parties: 4 })
  propose('law/1', { count: 'users' })
  // A page that responds only now votes for its user, whose other page then has no vote.
  send('bob', { type: 'ballot.respond', prefix: 'law/' })
  vote('bob', 'accept')
  vote('ann', 'reject')
  pass(5_000)
  vote('cid', 'accept')
  propose('law/2', { count: 'users', timeout: 500 })
  vote('cid', 'reject')
  pass(500)
  propose('law/3', {})
  for (const peer of ['ann', 'bob', 'cid'] as const) vote(peer, 'accept')
  propose('law/4', { count: 'users' })
  vote('ann', 'accept')
}

/** Max's page ends in a phase, before or after his arrival. He returns in time, too late, or only to the room. */
function keptSeats(): void {
  const plain = { parties: 2, share: null, timeout: null, stages: [], count: 'users' } as const
  for (const how of ['closed', 'replaced', 'expired'] as const)
    for (const hasArrived of [false, true])
      for (const away of [keptFor - 1_000, keptFor]) {
        const name = `kept ${how} ${hasArrived} ${away}`
        const join = (peer: Peer): number => send(peer, { type: 'barrier.join', name, ...plain, lease })
        const arrive = (peer: Peer, request: number): number =>
          send(peer, { type: 'barrier.arrive', request, phase: 1, value: encodeValue(peer) })
        const [zoe, max] = [join('ann'), join('cid')]
        if (hasArrived) arrive('cid', max)
        if (how === 'closed') script.close('cid', lives.cid)
        if (how === 'expired') script.expire(sessions.cid, 6 * lease)
        if (how === 'replaced') openAs('cid', 'max')
        if (how === 'closed' && away === keptFor) marked.add(script.index)
        arrive('ann', zoe)
        pass(away)
        if (how !== 'replaced') openAs('cid', 'max')
        const back = join('cid')
        arrive('cid', back)
        send('cid', { type: 'barrier.release', request: back })
        send('ann', { type: 'barrier.release', request: zoe })
      }

  // A kept arrival passes a phase at its time-out. A barrier with only kept seats takes other options.
  const wait = (peer: Peer, name: string, options: Options<'barrier.wait'> = {}): number =>
    send(peer, { type: 'barrier.wait', name, ...plain, value: encodeValue(peer), ...options })
  wait('cid', 'kept until the time-out', { timeout: 1_000 })
  wait('cid', 'kept with other options')
  script.close('cid', lives.cid)
  wait('ann', 'kept until the time-out', { timeout: 1_000 })
  wait('ann', 'kept with other options', { parties: 1 })
  pass(1_000)
  openAs('cid', 'max')

  // An arrival outlives its deadline while its user is in the room.
  wait('cid', 'kept for long')
  openAs('cid', 'max')
  pass(keptFor)
  marked.add(script.index)
  wait('ann', 'kept for long')
}

/** Lasting votes: they outlive their pages, are sent again, are taken back, and time out. */
function lastingVotes(): void {
  const name = 'lasting'
  const vote = (peer: Peer, call: string, cast: Partial<Cast> = {}, options: Options<'barrier.wait'> = {}): number =>
    send(peer, {
      ...{ type: 'barrier.wait', name, ...lasting, value: encodeValue(call), ...options },
      cast: { call, withdrawn: [], ...cast },
    })
  const first = roundOf(name)
  vote('ann', 'a1', { round: first })
  vote('bob', 'b1')
  script.close('ann', lives.ann)
  script.expire(sessions.bob, 6 * lease)
  pass(keptFor)
  marked.add(script.index)
  for (const peer of ['ann', 'bob'] as const) openAs(peer, 'zoe')
  vote('cid', 'c1', { round: first })
  for (const call of ['a1', 'a2']) vote('ann', call, { round: first })
  vote('dan', 'd1', { round: first })

  vote('ann', 'a3')
  for (const barrier of [name, 'unknown']) send('bob', { type: 'barrier.withdraw', name: barrier, call: 'a3' })
  vote('ann', 'a3')
  vote('ann', 'a4')
  vote('ann', 'a5', { withdrawn: ['a4'] })
  marked.add(script.index)
  const request = send('dan', { type: 'barrier.join', name, ...lasting, lease })
  send('dan', { type: 'barrier.arrive', request, phase: 2 })
  send('dan', { type: 'barrier.release', request })
  const { lasting: _, ...passing } = lasting
  for (const options of [passing, lasting]) send('dan', { type: 'barrier.wait', name, ...options })

  // Dan's only round stays, although it is no longer a recent one.
  vote('dan', 'd2')
  for (let i = 0; i <= recentRounds; i++) for (const peer of ['ann', 'cid'] as const) vote(peer, `${peer} ${i}`)
  vote('dan', 'd2')
  vote('cid', 'c1', { round: first })

  for (let i = 0; i < 2; i++) {
    vote('ann', 'a6', {}, { name: 'lasting until the time-out', timeout: 1_000 })
    pass(1_000)
  }
}

/** The rounds of another history: one that has passed, the same again, one with other votes, and an open one. */
function carriedRounds(): void {
  const name = 'carried'
  const carry = (round: Round, votes: Record<string, string>, more: { seed?: number; withdrawn?: string[] }): void => {
    const values = Object.entries(votes).map(([name, call]) => ({ name, value: encodeValue(call) }))
    const [arrived, calls] = [Object.keys(votes), Object.values(votes).map((call) => [call])]
    const record = { ...round, arrived, missing: [], values, calls, withdrawn: [], ...more }
    send('dan', { type: 'barrier.carry', name, ...lasting, round: record })
  }
  const first = roundOf(name)
  for (let i = 0; i < 2; i++) carry(first, { max: 'c1', zoe: 'a1' }, { seed: 7 })
  carry(roundOf(name), { zoe: 'a2' }, {})
  carry(roundOf(name), { max: 'c2', zoe: 'b2' }, { seed: 8 })
  carry(roundOf(name), { max: 'c3' }, {})
  carry(roundOf(name), { zoe: 'a3' }, { withdrawn: ['c3'] })
  marked.add(script.index)
}

/** A barrier that has counted peers goes on with a vote beside another arrival. */
function mixedArrivals(): void {
  const { lasting: _, count, ...peers } = { ...lasting, name: 'mixed' }
  const mixed = { ...peers, count, mixed: true } as const
  for (const peer of ['ann', 'bob'] as const) send(peer, { type: 'barrier.wait', ...peers, value: encodeValue(peer) })
  send('ann', { type: 'barrier.wait', ...mixed, value: encodeValue(1), cast: { call: 'm1', withdrawn: [] } })
  send('dan', { type: 'barrier.wait', ...mixed })
}

/** A barrier drops `lasting`, and keeps its rounds. Its votes still outlive their pages, and come from other histories. */
function mixedRounds(): void {
  const { lasting: _, ...mixed } = { ...lasting, name: 'mixed rounds', mixed: true } as const
  const vote = (peer: Peer, call: string, options: Options<'barrier.wait'> = {}): number =>
    send(peer, { type: 'barrier.wait', ...mixed, value: encodeValue(call), cast: { call, withdrawn: [] }, ...options })
  const carry = (calls: string[][], more: { seed?: number }): number => {
    const arrived = ['max', 'zoe'].slice(0, calls.length)
    const values = arrived.map((name) => ({ name, value: encodeValue(name) }))
    const round = { ...roundOf(mixed.name), arrived, missing: [], values, calls, withdrawn: [], ...more }
    return send('dan', { type: 'barrier.carry', ...mixed, round })
  }
  vote('ann', 'r1', { lasting: true })
  vote('cid', 'r2')
  vote('ann', 'r3')
  script.close('ann', lives.ann)
  pass(keptFor)
  marked.add(script.index)
  openAs('ann', 'zoe')
  send('cid', { type: 'barrier.wait', ...mixed })
  vote('ann', 'r1')
  // An arrival without calls was no lasting vote.
  carry([[], ['r4']], { seed: 9 })
  for (const calls of [[], ['r5']]) carry([calls], {})
  marked.add(script.index)
}

/** The room gets the newest version while a ballot and a barrier are open. */
function raise(): void {
  const responding = send('bob', { type: 'ballot.respond', prefix: 'old/' })
  const plain = { value: encodeValue(1), accept: 2 / 3, parties: 1, timeout: null, fence: null }
  send('ann', { type: 'ballot.propose', key: 'old/1', ...plain })
  const cast = { call: 'o1', withdrawn: [] }
  send('ann', { type: 'barrier.wait', name: 'old', ...lasting, value: encodeValue('o1'), cast })
  marked.add(script.index)
  script.raise()
  marked.add(script.index)
  end('ann', 'closed')
  send('bob', { type: 'ballot.release', request: responding })
}

/** Ballots outlast the session of their proposer, and stop waiting for voters who have gone. */
function outlastingBallots(): void {
  const respond = (peer: Peer): number => send(peer, { type: 'ballot.respond', prefix: 'plan/' })
  function propose(key: string): number {
    const plain = { value: encodeValue(key), accept: 2 / 3, parties: 2, timeout: null, fence: null }
    send('ann', { type: 'ballot.propose', key, ...plain, count: 'users' })
    return Math.max(...(script.state.parts.get('ballot') as Ballots).open.keys())
  }
  const accept = (peer: Peer, ballot: number): number =>
    send(peer, { type: 'ballot.vote', ballot, vote: 'accept', confidence: null, rationale: null })
  for (const peer of ['bob', 'cid'] as const) respond(peer)

  const followed = propose('plan/followed')
  openAs('ann', 'zoe')
  marked.add(script.index)
  for (const peer of ['cid', 'ann'] as const) send(peer, { type: 'ballot.follow', ballot: followed })
  for (const peer of ['bob', 'cid'] as const) accept(peer, followed)
  for (const ballot of [followed, 1]) send('ann', { type: 'ballot.follow', ballot })

  send('bob', { type: 'ballot.withdraw', ballot: propose('plan/withdrawn') })

  const left = propose('plan/left')
  send('cid', { type: 'ballot.leave', ballot: left })
  marked.add(script.index)
  accept('bob', left)

  for (const how of ['closed', 'expired'] as const) {
    const ballot = propose(`plan/${how}`)
    accept('bob', ballot)
    if (how === 'closed') script.close('cid', lives.cid)
    else script.expire(sessions.cid, 6 * lease)
    marked.add(script.index)
    openAs('cid', 'max')
    pass(2 * lease)
    respond('cid')
    accept('cid', ballot)
  }
}

function roundOf(name: string): Round {
  return openRound(barrier.in(script.state).get(name))
}

/** One more barrier than a room keeps earlier rounds for. It comes last, since each later snapshot has them all. */
function remembered(): void {
  for (let i = 0; i <= rememberedMax; i++) {
    const vote = { value: encodeValue(i), cast: { call: `${i}`, withdrawn: [] } }
    send('ann', { type: 'barrier.wait', name: `${i}`, ...lasting, parties: 1, ...vote })
  }
}

raise()
store('before/')
for (const story of [locks, barriers, elections, ballots, queues, retries, calendars, carries]) story()
for (const story of [users, barriersOfUsers, ballotsOfUsers, keptSeats, narrowWrites]) story()
for (const story of [lastingVotes, carriedRounds, mixedArrivals, mixedRounds, outlastingBallots]) story()
script.apply({ type: 'fork', epoch: 1, forkId: 'fork', seconds: 1_000_000, members: 2 })
store('after/')
remembered()
script.apply({
  type: 'yield',
  to: { roomId: 'other', epoch: 0, forkId: '', foundation: null, partsAt: 1 },
  lastCommand: null,
})

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64')
const state = createMachine()
const snapshots: Recording['snapshots'][number][] = []
const entries = script.entries.map((entry): Recording['entries'][number] => {
  if (entry.type !== 'command') throw new Error('a recording has only commands')
  const digest = digestOf(state, applyEntry(state, entry))
  const { index, time, data } = entry
  if (index % snapshotEvery === 0 || marked.has(index) || index === script.index)
    snapshots.push({ index, data: base64(encodeMachine(state)) })
  return [time, base64(data), digest]
})
writeFileSync(new URL(`machine-${version}.json`, import.meta.url), JSON.stringify({ entries, snapshots }), {
  flag: 'wx',
})
console.log(`${entries.length} entries, ${snapshots.length} snapshots; not used: ${[...unused].join(', ') || 'none'}`)
