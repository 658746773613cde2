import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { BallotRecord } from '../../machine/ballot/view.js'
import { encodeValue } from '../../shared/value.js'
import { LimitExceededError, NoQuorumError, OutcomeUnknownError, RoomLeftError } from '../errors.js'
import { RoomConnection } from '../page/connection/connection.js'
import { quiet, TestClock, TestPort, testScope } from '../test-port.js'
import { RoomBallots } from './ballots.js'
import type { Proposal, Vote } from './verdict.js'

const reported: unknown[] = []
beforeEach(() => {
  reported.length = 0
  vi.stubGlobal('reportError', (error: unknown) => reported.push(error))
})
afterEach(() => vi.unstubAllGlobals())

/** A page and its host. */
function pageOf(peerId = 'ann') {
  const connection = new RoomConnection(new TestClock())
  const port = new TestPort()
  connection.attach(port)
  const scope = testScope(connection)
  const ballots = new RoomBallots(scope, { peerId, members: [{ peerId: 'ann', browserId: 'Ann' }] })
  const watched = () => port.notices.flatMap((notice) => (notice.type === 'watch' ? [notice] : []))
  /** The host tells which ballots are open for this page. */
  const open = (...ids: number[]) => {
    const [{ id } = { id: 0 }] = watched()
    const view = ids.map((ballot) => ({ ballot, key: `plan/${ballot}` }))
    port.tell({ type: 'watched', id, value: { type: 'part', view } })
  }
  return { connection, port, scope, ballots, open, watched }
}
type Page = ReturnType<typeof pageOf>

const proposal: BallotRecord = {
  proposal: { value: encodeValue(3, 'value'), proposer: 'bob', user: 'Bob' },
  verdict: null,
}

async function respond({ ballots, port }: Page, evaluate: (proposal: Proposal) => Vote | Promise<Vote>, prefix = '') {
  const responding = ballots.respond(prefix, evaluate)
  port.queue('ballot.respond')
  return responding
}

describe('a page that responds', () => {
  it('votes once in each ballot with what its function returns', async () => {
    const page = pageOf()
    const asked: unknown[] = []
    await respond(page, ({ key, value, proposer }) => {
      asked.push([key, value, proposer])
      return { vote: 'accept', confidence: 0.5 }
    })
    expect(page.watched()).toMatchObject([{ what: { type: 'part', primitive: 'ballot', name: 'voter ann' } }])
    page.open(7)
    await page.port.answer('view', proposal)
    page.open(7)
    await quiet()
    expect(asked).toEqual([['plan/7', 3, 'bob']])
    expect(page.port.requests('ballot.vote')).toMatchObject([
      { command: { ballot: 7, vote: 'accept', confidence: 0.5, rationale: null } },
    ])
  })

  it('abstains if the function throws or returns no vote, and reports the error', async () => {
    const page = pageOf()
    const answers = [
      () => Promise.reject(new Error('of the page')),
      () => 'yes',
      () => undefined,
      () => ({ vote: 'accept', confidence: Number.NaN }),
      () => ({ vote: 'reject', rationale: 'x'.repeat(1025) }),
    ]
    await respond(page, () => answers.shift()?.() as never)
    for (const ballot of [1, 2, 3, 4, 5]) {
      page.open(ballot)
      await page.port.answer('view', proposal)
      await page.port.settle('ballot.vote', { type: 'ballot.voted' }, false)
    }
    expect(reported.map(String)).toEqual([
      'Error: of the page',
      'TypeError: vote: expected an object, got string',
      "TypeError: vote.vote: expected 'accept', 'reject' or 'abstain', got undefined",
      'RangeError: vote.confidence: expected 0 to 1, got NaN',
      'LimitExceededError: vote.rationale: expected at most 1024 code units, got 1025',
    ])
  })

  it('asks the responder with the longest prefix, and none after its release', async () => {
    const page = pageOf()
    const asked: string[] = []
    const ask = (name: string) => () => {
      asked.push(name)
      return { vote: 'accept' } as const
    }
    await respond(page, ask('all'))
    const plans = await respond(page, ask('plans'), 'plan/')
    await respond(page, ask('other'), 'other/')
    page.open(1)
    await page.port.answer('view', proposal)
    const released = plans.release()
    await page.port.answer('release', null)
    await released
    page.open(2)
    await page.port.answer('view', proposal)
    expect(asked).toEqual(['plans', 'all'])
  })

  it('offers to vote again, and sends its vote again, when its host was replaced', async () => {
    const page = pageOf()
    await respond(page, () => ({ vote: 'reject' }))
    page.open(7)
    await page.port.answer('view', proposal)
    expect(page.port.requests('ballot.vote')).toHaveLength(1)
    page.connection.detach()
    await quiet()
    const next = new TestPort()
    page.connection.attach(next)
    expect(next.requests('ballot.respond')).toHaveLength(1)
    expect(next.requests('ballot.vote')).toMatchObject([{ command: { ballot: 7, vote: 'reject' } }])
  })

  it.each(['ballot.respond', 'ballot.vote'] as const)(
    'leaves it to the room to report a disk that fails during %s',
    async (type) => {
      const page = pageOf()
      await respond(page, () => ({ vote: 'reject' }))
      page.open(7)
      await page.port.answer('view', proposal)
      page.connection.detach()
      await quiet()
      const next = new TestPort()
      page.connection.attach(next)
      // A host that stops refuses the open requests first, and reports its failure afterwards.
      const failure = { code: 'storage', message: 'the log could not be written' } as const
      await next.settle(type, { type: 'failed', failure }, false)
      expect(reported).toEqual([])
    },
  )

  it('leaves it to the room to report any failure that ends it during a vote', async () => {
    const page = pageOf()
    await respond(page, () => ({ vote: 'reject' }))
    page.open(7)
    await page.port.answer('view', proposal)
    page.connection.fail({ code: 'incompatible-peer', message: 'the room needs newer code' })
    await quiet()
    expect(reported).toEqual([])
  })

  it("with whenNoQuorum: 'reject' is refused without a quorum, but stays a voter once it is one", async () => {
    const page = pageOf()
    const ballots = new RoomBallots(testScope(page.connection, { whenNoQuorum: 'reject' }), { peerId: 'ann' })
    await respond({ ...page, ballots }, () => ({ vote: 'accept' }))
    const second = ballots.respond('', () => ({ vote: 'accept' })).catch((error) => error)
    page.port.tell({ type: 'status', status: { phase: 'no-quorum', missing: ['bob'] } as never })
    await quiet()
    expect(page.port.calls('release')).toEqual([{ type: 'release', handle: 2 }])
    expect(await second).toBeInstanceOf(NoQuorumError)
  })

  it('reports the refusal of a later offer', async () => {
    const page = pageOf()
    await respond(page, () => ({ vote: 'reject' }))
    page.connection.detach()
    const next = new TestPort()
    page.connection.attach(next)
    const failure = { code: 'limit-exceeded', message: 'full', details: { limit: 'responders', value: 256 } } as const
    await next.settle('ballot.respond', { type: 'failed', failure }, false)
    expect(reported).toEqual([expect.any(LimitExceededError)])
  })
})

describe('the verdict of a proposal', () => {
  /** The promise that the function of a page got. */
  async function verdictIn(page: Page) {
    let verdict: Proposal['verdict'] | undefined
    await respond(page, (proposal) => {
      verdict = proposal.verdict
      return { vote: 'accept' }
    })
    page.open(7)
    await page.port.answer('view', proposal)
    if (!verdict) throw new Error('the page was not asked')
    return { verdict }
  }

  it('comes when the ballot has ended, without the fields that were not given', async () => {
    const page = pageOf()
    const { verdict } = await verdictIn(page)
    await page.port.settle('ballot.vote', { type: 'ballot.voted' }, false)
    expect(page.port.calls('view')).toEqual([])
    page.open()
    await quiet()
    expect(page.port.calls('view')).toMatchObject([{ name: 'ballot 7', consistency: 'linearizable' }])
    const votes = [{ peerId: 'ann', vote: 'accept', confidence: null, rationale: 'why' } as const]
    const record = { outcome: 'void', reason: 'key-changed', votes, silent: ['bob'] } as const
    await page.port.answer('view', { proposal: null, verdict: record } satisfies BallotRecord)
    expect(await verdict).toStrictEqual({
      ...record,
      votes: [{ peerId: 'ann', user: 'Ann', vote: 'accept', rationale: 'why' }],
    })
  })

  it('rejects if the room has forgotten it', async () => {
    const page = pageOf()
    const { verdict } = await verdictIn(page)
    page.open()
    await quiet()
    await Promise.all([expect(verdict).rejects.toThrow(OutcomeUnknownError), page.port.answer('view', null)])
  })

  it.each([
    ['the handle is left', ({ scope }: Page) => scope.leave()],
    ['the room ends', ({ connection }: Page) => connection.end(new RoomLeftError())],
  ])('rejects if %s', async (_what, end) => {
    const page = pageOf()
    const { verdict } = await verdictIn(page)
    end(page)
    await expect(verdict).rejects.toThrow(RoomLeftError)
    expect(reported).toEqual([])
  })
})

describe('a proposal', () => {
  it('has the defaults of the room, and resolves with the verdict', async () => {
    const { ballots, port } = pageOf()
    const verdict = ballots.propose('k', 3)
    expect(port.requests('ballot.propose')).toMatchObject([
      { command: { key: 'k', accept: 0.6, parties: 1, timeout: null, fence: null } },
    ])
    const decided = { outcome: 'accepted', reason: null, votes: [], silent: [] } as const
    await port.settle('ballot.propose', { type: 'ballot.decided', ...decided }, false)
    expect(await verdict).toStrictEqual({ outcome: 'accepted', votes: [], silent: [] })
  })

  it('with a wrong argument is refused before anything is sent', async () => {
    const { ballots, port } = pageOf()
    const wrong: [unknown, string][] = [
      [{ accept: 0 }, 'RangeError: options.accept: expected a share above 0.5 and at most 1, got 0'],
      [{ accept: 0.5 }, 'RangeError: options.accept: expected a share above 0.5 and at most 1, got 0.5'],
      [{ accept: 1.1 }, 'RangeError: options.accept: expected a share above 0.5 and at most 1, got 1.1'],
      [{ accept: Number.NaN }, 'RangeError: options.accept: expected a share above 0.5 and at most 1, got NaN'],
      [{ accept: '1' }, 'TypeError: options.accept: expected a number, got string'],
      [{ parties: 0 }, 'RangeError: options.parties: expected a whole number from 1 to 256, got 0'],
      [{ timeout: 0 }, 'RangeError: options.timeout: expected 1 to 86400000 ms, got 0'],
      [{ fence: null }, 'TypeError: options.fence: expected a lock, or its name and token, got null'],
      [{ signal: {} }, 'TypeError: options.signal: expected an AbortSignal'],
      [7, 'TypeError: options: expected an object, got number'],
    ]
    for (const [options, message] of wrong)
      expect(await ballots.propose('k', 1, options as object).catch(String)).toBe(message)
    const call = ballots.respond as (...args: unknown[]) => Promise<unknown>
    expect(await call.call(ballots, 'k').catch(String)).toBe('TypeError: evaluate: expected a function, got undefined')
    expect(await call.call(ballots, 1, () => {}).catch(String)).toBe('TypeError: prefix: expected a string, got number')
    expect([port.notices, port.requests('ballot.propose'), port.requests('ballot.respond')]).toEqual([[], [], []])
  })
})
