import { beforeEach, describe, expect, it } from 'vitest'
import { encodeValue } from '../shared/value.js'
import { type Leadership, RoomElection } from './election.js'
import { LeadershipLostError } from './errors.js'
import { RoomConnection } from './page/connection/connection.js'
import type { Scope } from './scope.js'
import { RoomStore } from './store/store.js'
import { quiet, TestClock, TestPort, testScope } from './test-port.js'

let clock: TestClock
let port: TestPort
let connection: RoomConnection
let scope: Scope
let election: RoomElection

beforeEach(() => {
  clock = new TestClock()
  port = new TestPort()
  connection = new RoomConnection(clock)
  connection.attach(port)
  port.hear(clock.now())
  scope = testScope(connection)
  election = new RoomElection(scope, 'e', undefined)
})

const elected = { type: 'election.elected', token: 7 } as const
const recall = (handle: number) => port.tell({ type: 'lock.revoked', handle, name: 'e', endsAt: 0, grace: null })

async function lead(): Promise<Leadership> {
  const standing = election.stand()
  await port.settle('election.stand', elected, true)
  return standing
}

describe('stand()', () => {
  it('sends the options, and resolves with a fence when this page leads', async () => {
    const patient = new RoomElection(scope, 'e', { stability: 3 })
    const standing = patient.stand({ score: -0, attributes: { at: 1 }, lease: 2_000.5 })
    const attributes = encodeValue({ at: 1 })
    expect(port.requests('election.stand')[0]?.command).toEqual({
      ...{ type: 'election.stand', name: 'e', stability: 3, score: 0, attributes, lease: 2_000 },
    })
    await port.settle('election.stand', elected, true)
    expect(await standing).toMatchObject({ name: 'e', token: 7, state: 'held' })
  })

  it('refuses wrong arguments before it sends anything', async () => {
    const wrong: [unknown, string, string][] = [
      [{ score: Number.NaN }, 'RangeError', 'options.score: expected a finite number, got NaN'],
      [{ score: Number.POSITIVE_INFINITY }, 'RangeError', 'options.score: expected a finite number, got Infinity'],
      [{ score: '5' }, 'TypeError', 'options.score: expected a number, got string'],
      [{ score: null }, 'TypeError', 'options.score: expected a number, got null'],
      [{ lease: 15_001 }, 'RangeError', 'options.lease: expected 150 to 15000 ms, got 15001'],
      [{ lease: 149 }, 'RangeError', 'options.lease: expected 150 to 15000 ms, got 149'],
      [{ signal: {} }, 'TypeError', 'options.signal: expected an AbortSignal'],
      [{ attributes: new Uint8Array(70_000) }, 'LimitExceededError', 'options.attributes: expected at most 65536'],
      [3, 'TypeError', 'options: expected an object, got number'],
    ]
    for (const [options, name, message] of wrong)
      await expect(election.stand(options as object)).rejects.toMatchObject({
        name,
        message: expect.stringContaining(message),
      })
    expect(port.requests('election.stand')).toEqual([])
  })
})

describe('room.election()', () => {
  it('refuses a wrong name and a wrong stability', () => {
    const make = (name: unknown, options?: unknown) => () => new RoomElection(scope, name, options)
    expect(make(3)).toThrow(new TypeError('name: expected a string, got number'))
    expect(make('x'.repeat(1_025))).toThrow('name: expected at most 1024 code units')
    expect(make('e', { stability: -1 })).toThrow(
      new RangeError('options.stability: expected a finite number from 0 on, got -1'),
    )
    expect(make('e', { stability: Number.NaN })).toThrow(RangeError)
    expect(make('e', { stability: '1' })).toThrow(TypeError)
  })

  it('accepts an infinite stability, and sends it as the largest number', () => {
    void new RoomElection(scope, 'e', { stability: Number.POSITIVE_INFINITY }).stand()
    expect(port.requests('election.stand')[0]?.command).toMatchObject({ stability: Number.MAX_VALUE })
  })
})

describe('a leader that is asked to stop', () => {
  it('stops first, and then gives the leadership back', async () => {
    const leadership = await lead()
    const seen: unknown[] = []
    leadership.signal.addEventListener('abort', () => {
      seen.push(leadership.state, leadership.signal.reason, port.calls('release').length)
      void new RoomStore(scope).set('last', 1, { fence: leadership })
    })
    recall(1)
    expect(seen).toEqual(['lost', expect.any(LeadershipLostError), 0])
    expect(leadership.signal.reason).toMatchObject({ code: 'lock-lost', reason: 'revoked' })
    expect(port.asked.map(({ call }) => call.type)).toEqual(['write', 'release'])
    recall(1)
    await leadership.release()
    expect(port.calls('release')).toHaveLength(1)
  })

  it('stands again if it did not know yet that it leads', async () => {
    clock.pass(20_000)
    let leadership: Leadership | null = null
    void election.stand().then((given) => {
      leadership = given
    })
    await port.settle('election.stand', elected, true)
    recall(1)
    port.hear(clock.now())
    await quiet()
    expect([leadership, port.calls('release')]).toEqual([null, [{ type: 'release', handle: 1 }]])
    await port.settle('election.stand', { ...elected, token: 9 }, true)
    expect(leadership).toMatchObject({ token: 9, state: 'held' })
  })
})

describe('rescore()', () => {
  it('sends the score, and repeats the request with it if the host changes', async () => {
    void election.stand({ score: 1 })
    void new RoomElection(scope, 'other', {}).stand({ score: 1 })
    const rescoring = new RoomElection(testScope(connection), 'e', {}).rescore(5)
    expect(port.notices).toContainEqual({ type: 'amend', handle: 1, changes: { score: 5 } })
    expect(port.calls('election.rescore')).toEqual([{ type: 'election.rescore', name: 'e', score: 5 }])
    await port.answer('election.rescore', { type: 'election.rescored' })
    await rescoring
    connection.detach()
    const next = new TestPort()
    connection.attach(next)
    expect(next.requests('election.stand').map(({ command }) => command)).toMatchObject([
      { name: 'e', score: 5 },
      { name: 'other', score: 1 },
    ])
  })

  it('refuses what is not a finite number', async () => {
    for (const score of [Number.NaN, Number.NEGATIVE_INFINITY])
      await expect(election.rescore(score)).rejects.toThrow(RangeError)
    await expect(election.rescore(undefined as unknown as number)).rejects.toThrow(TypeError)
    expect(port.asked).toEqual([])
  })
})

it('anoint() sends the peer id, and rejects if that peer does not stand', async () => {
  await expect(election.anoint(7 as unknown as string)).rejects.toThrow(
    new TypeError('peerId: expected a string, got number'),
  )
  const anointing = election.anoint('bob')
  expect(port.calls('election.anoint')).toEqual([{ type: 'election.anoint', name: 'e', peerId: 'bob' }])
  const rejected = expect(anointing).rejects.toMatchObject({ code: 'conflict' })
  await port.refuse('election.anoint', { code: 'conflict', message: 'bob is not a candidate' })
  await rejected
})

it('observe() shows the leader and the candidates with their attributes', () => {
  const view = election.observe()
  expect(view.current).toEqual({ leader: null, candidates: [] })
  const [watch] = port.notices.filter((notice) => notice.type === 'watch')
  const plain = { score: 0, isAnointed: false }
  port.tell({
    type: 'watched',
    id: watch?.id ?? 0,
    value: {
      type: 'part',
      view: {
        leader: { peerId: 'ann', attributes: encodeValue({ city: 'Rome' }), token: 7, isAskedBack: true, ...plain },
        candidates: [{ peerId: 'bob', attributes: null, ...plain }],
      },
    },
  })
  const shown = { score: 0, anointed: false }
  expect(view.current).toEqual({
    leader: { peerId: 'ann', attributes: { city: 'Rome' }, token: 7, leaving: true, ...shown },
    candidates: [{ peerId: 'bob', attributes: undefined, ...shown }],
  })
})
