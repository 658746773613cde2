/**
 * Requests and holds as all primitives use them, shown with a barrier, which has commands of each
 * kind.
 */
import { beforeEach, describe, expect, it } from 'vitest'
import type { AnswerTo } from '../../machine/answers.js'
import type { Outcome } from '../../machine/outcome.js'
import { OutcomeUnknownError, RoomLeftError } from '../errors.js'
import { RoomConnection } from '../page/connection/connection.js'
import type { Scope } from '../scope.js'
import { quiet, TestClock, TestPort, testScope } from '../test-port.js'
import { Hold, holdOf } from './hold.js'
import { answerOf } from './request.js'

class Party extends Hold {
  /** Resolves with the number of the next phase. */
  async arrive(signal?: AbortSignal): Promise<number> {
    const command = { type: 'barrier.arrive', phase: 1 } as const
    const { next } = await this.ask({ command, bounds: signal ? { signal } : {} })
    this.token = next.token
    return next.phase
  }

  protected errorOfLoss(reason: string): Error {
    return new Error(`lost: ${reason}`)
  }
}

const options = { name: 'b', parties: 2, share: null, timeout: 30_000, stages: [] } as const
const joined: Outcome = { type: 'barrier.joined', phase: 1, token: 7 }
const passed: AnswerTo<'barrier.wait'> = {
  ...{ type: 'barrier.passed', phase: 1, arrived: ['ann'], missing: [], late: false },
  next: { phase: 2, token: 9 },
}
const unknownOf = (promise: Promise<unknown>) => promise.catch((error: unknown) => error)

let clock: TestClock
let port: TestPort
let connection: RoomConnection
let scope: Scope

beforeEach(() => {
  clock = new TestClock()
  port = new TestPort()
  connection = new RoomConnection(clock)
  connection.attach(port)
  port.hear(clock.now())
  scope = testScope(connection)
})

async function join(): Promise<Party> {
  const lease = 10_000
  const command = { type: 'barrier.join', ...options, lease } as const
  const joining = holdOf(scope, { command, bounds: {} }, ({ token }, source) => {
    return new Party(source, { name: 'b', lease, token })
  })
  await port.settle('barrier.join', joined, true)
  return joining
}

it('a request that the room has dropped is sent again, under a new handle', async () => {
  const lease = 10_000
  const taking = holdOf(
    scope,
    { command: { type: 'queue.take', prefix: 'a', lease }, bounds: {} },
    ({ token }, source) => new Party(source, { name: 'b', lease, token }),
  )
  const handle = port.queue('queue.take')
  port.tell({ type: 'lost', handle, reason: 'revoked' })
  expect(port.requests('queue.take')).toMatchObject([{ handle: handle + 1 }])
  const taken: Outcome = { type: 'queue.taken', key: 'a1', value: Uint8Array.of(), tries: 1, token: 7 }
  await port.settle('queue.take', taken, true)
  expect((await taking).state).toBe('held')
})

describe('a command about a hold', () => {
  it('names the hold by its handle, and resolves with the answer', async () => {
    const party = await join()
    const arriving = party.arrive()
    expect(port.requests('barrier.arrive')).toEqual([
      { type: 'about', handle: 2, of: 1, command: { type: 'barrier.arrive', phase: 1 } },
    ])
    expect(party.token).toBe(7)
    port.queue('barrier.arrive')
    port.tell({ type: 'answered', handle: 2, outcome: passed, isHeld: false })
    expect([await arriving, party.token, party.state]).toEqual([2, 9, 'held'])
  })

  it('is withdrawn when its signal aborts, and the hold stays', async () => {
    const party = await join()
    const controller = new AbortController()
    const arriving = unknownOf(party.arrive(controller.signal))
    controller.abort('enough')
    expect([await arriving, party.state]).toEqual(['enough', 'held'])
    expect(port.calls('release')).toEqual([{ type: 'release', handle: 2 }])
  })

  it('fails when the hold is lost or released, and is refused after that', async () => {
    const lost = await join()
    const ofLost = unknownOf(lost.arrive())
    port.tell({ type: 'lost', handle: 1, reason: 'expired' })
    const released = await join()
    const ofReleased = unknownOf(released.arrive())
    void released.release()
    const put = await join()
    const ofPut = unknownOf(put.arrive())
    connection.detach()
    expect(await Promise.all([ofLost, ofPut, unknownOf(lost.arrive())])).toEqual([
      new Error('lost: expired'),
      new Error('lost: left'),
      new Error('lost: expired'),
    ])
    for (const error of [await ofReleased, await unknownOf(released.arrive())])
      expect(error).toMatchObject({ name: 'InvalidStateError' })
  })

  it('fails when the page leaves the room', async () => {
    const party = await join()
    const arriving = unknownOf(party.arrive())
    scope.leave()
    expect([await arriving, party.state]).toEqual([expect.any(RoomLeftError), 'released'])
  })
})

describe('a request for a verdict', () => {
  const wait = () => answerOf(scope, { command: { type: 'barrier.wait', ...options }, bounds: {} })

  it('is sent to the first host, and again if that host had joined no room yet', async () => {
    connection.detach()
    const waiting = wait()
    const [first, second] = [new TestPort(), new TestPort()]
    connection.attach(first)
    connection.attach(second)
    expect([first, second].map((port) => port.requests('barrier.wait').length)).toEqual([1, 1])
    await second.settle('barrier.wait', passed, false)
    expect(await waiting).toEqual(passed)
  })

  it('has an unknown outcome when its host goes: a second request would count for the next verdict', async () => {
    const waiting = unknownOf(wait())
    connection.detach()
    expect(await waiting).toBeInstanceOf(OutcomeUnknownError)
    const next = new TestPort()
    connection.attach(next)
    expect(next.requests('barrier.wait')).toEqual([])
  })

  it('rejects with the error that the room answers', async () => {
    const waiting = unknownOf(wait())
    await port.settle('barrier.wait', { type: 'failed', failure: { code: 'conflict', message: 'other stages' } }, false)
    expect(await waiting).toMatchObject({ code: 'conflict', message: 'other stages' })
  })

  it('fails when the room ends', async () => {
    const waiting = unknownOf(wait())
    connection.end(new RoomLeftError())
    expect(await waiting).toBeInstanceOf(RoomLeftError)
    await quiet()
    expect(await unknownOf(wait())).toBeInstanceOf(RoomLeftError)
  })
})
