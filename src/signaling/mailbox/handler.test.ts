import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { listedBytesMax } from '../../shared/mailbox.js'
import { type AnswerHead, headLine, mailboxContentType, mailboxQuery, type RequestHead } from '../mailbox-protocol.js'
import type { Read } from './body.js'
import { MailboxHandler, type MailboxRequest } from './handler.js'
import { completeMailboxLimits, dayMs, type MailboxLimits } from './limits.js'
import { box, type Copy, copyOf, MemoryStore, sha256 } from './test-mailbox.js'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

type Reply = AnswerHead & { readonly copy?: Uint8Array | undefined }

/** A handler for which each room's name is its token. */
class Served {
  readonly store = new MemoryStore()
  readonly problems: string[] = []
  readonly #handler: MailboxHandler

  constructor(limits: MailboxLimits = {}) {
    this.#handler = new MailboxHandler({
      store: this.store,
      limits: completeMailboxLimits(limits),
      sha256,
      admit: async ({ token }, room) => (token === room ? null : 'wrong token'),
      onProblem: (line) => this.problems.push(line),
    })
  }

  async ask(read: Read, more: Partial<MailboxRequest> = {}): Promise<Reply> {
    const request = { method: 'POST', url: `/?${mailboxQuery}`, headers: {}, address: 'home', foreignOrigin: null }
    const { status, headers, head, copy, end } = await this.#handler.answer({ ...request, read, ...more })
    end()
    const reply: Reply = { ...JSON.parse(head), copy }
    expect(status === 200).toBe(reply.refused === undefined)
    expect(headers).toMatchObject({ 'content-type': mailboxContentType, 'x-content-type-options': 'nosniff' })
    expect(Object.values(headers).join('')).toMatch(/^[!-~]+$/)
    return reply
  }

  /** Resolves with the name of the refusal, or with `stored`. */
  async put(room: string, copy: Copy, replaced: Copy[] = [], address = 'home'): Promise<string> {
    const { refused } = await this.ask(inPieces(bodyOf(putHead(room, copy, replaced), copy)), { address })
    return refused ?? 'stored'
  }
}

function putHead(room: string, { id, bytes }: Copy, replaced: Copy[] = []): RequestHead {
  return { type: 'put', room, token: room, box, id, bytes: bytes.length, replaces: replaced.map(({ id }) => id) }
}

function bodyOf(head: object, copy?: Copy): Buffer {
  return Buffer.concat([Buffer.from(headLine(head as RequestHead)), copy?.bytes ?? new Uint8Array()])
}

/** Each piece after the first takes `pauseMs`. */
function inPieces(body: Uint8Array, pieceBytes: number = body.length, pauseMs = 0): Read {
  let at = 0
  return async () => {
    if (at >= body.length) return undefined
    if (at > 0 && pauseMs > 0) await new Promise((resolve) => setTimeout(resolve, pauseMs))
    at += pieceBytes
    return body.subarray(at - pieceBytes, at)
  }
}

const [a, b, c] = [copyOf('a', 100), copyOf('b\n', 100), copyOf('c', 101)]

describe('[X5] a list that names the copies of its page', () => {
  const list = (served: Served, has?: Copy[]): Promise<Reply> =>
    served.ask(inPieces(bodyOf({ type: 'list', room: 'trip', token: 'trip', box, has: has?.map(({ id }) => id) })))

  test('brings the others, and a list without that field brings none', async () => {
    const served = new Served()
    for (const copy of [a, b, c]) await served.put('trip', copy)
    const { ids, copies, bytes, copy } = await list(served, [b])
    expect(ids).toEqual([a.id, b.id, c.id])
    expect(copies).toEqual([a, c].map(({ id, bytes }) => [id, bytes.length]))
    expect([bytes, [...(copy ?? [])]]).toEqual([201, [...a.bytes, ...c.bytes]])
    for (const has of [undefined, [a, b, c]]) expect((await list(served, has)).copy).toBeUndefined()
  })

  test('brings none if they are large, also if the store has guessed less, or if one fails', async () => {
    const [served, large] = [new Served(), copyOf('large', listedBytesMax)]
    const expectOnlyIds = async (has: Copy[]): Promise<void> =>
      expect(await list(served, has)).toEqual({ ids: [a.id, large.id], copyBytes: expect.any(Number), resumes: true })
    for (const copy of [a, large]) await served.put('trip', copy)
    expect((await list(served, [a])).bytes).toBe(listedBytesMax)
    await expectOnlyIds([])
    vi.spyOn(served.store, 'sizes').mockResolvedValue(new Map([a, large].map(({ id }) => [id, 1])))
    await expectOnlyIds([])
    vi.spyOn(served.store, 'get').mockRejectedValue(new Error('the disk has failed'))
    await expectOnlyIds([large])
  })
})

describe('[X5] for any requests', () => {
  const rooms = ['trip', '../trip', '\ud800', '\ufffd']
  const copies = fc.constantFrom(a, b, c, copyOf('\n'))
  const pieceBytes = fc.integer({ min: 1, max: 500 })
  const step = fc.record({ room: fc.constantFrom(...rooms), copy: copies, replaced: fc.array(copies), pieceBytes })

  test('each room has what its own puts have left, however the bodies are cut', async () => {
    const steps = fc.array(fc.tuple(step, fc.constantFrom(undefined, undefined, 'trip')))
    await fc.assert(
      fc.property(steps, async (steps) => {
        const served = new Served()
        const model = new Map<string, Copy[]>()
        for (const [{ room, copy, replaced, pieceBytes }, token = room] of steps) {
          const reply = await served.ask(
            inPieces(bodyOf({ ...putHead(room, copy, replaced), token }, copy), pieceBytes),
          )
          expect(reply.refused).toBe(token === room ? undefined : 'unauthorized')
          const kept = (model.get(room) ?? []).filter((one) => one !== copy && !replaced.includes(one))
          if (token === room) model.set(room, [...kept, copy])
        }
        for (const room of rooms) {
          const ask = (call: object): Promise<Reply> =>
            served.ask(inPieces(bodyOf({ ...call, room, token: room, box })))
          const expected = model.get(room) ?? []
          expect(new Set((await ask({ type: 'list' })).ids)).toEqual(new Set(expected.map(({ id }) => id)))
          for (const { id, bytes } of expected) expect((await ask({ type: 'get', id })).copy).toEqual(bytes)
        }
      }),
    )
  })

  test('a damaged put stores its whole copy or changes nothing, and leaves no timer and no place taken', async () => {
    const head = putHead('trip', b, [a])
    const whole = bodyOf(head, b)
    const place = fc.nat(whole.length - 1)
    const origins = fc.constantFrom('https://app.example', '', 'a\r\nset-cookie: b', '€')
    const bodies = fc.oneof(
      fc.uint8Array(),
      fc.json().map((line) => Buffer.from(`${line}\n`)),
      place.map((at) => whole.subarray(0, at)),
      fc.tuple(place, fc.nat(255)).map(([at, byte]) => Buffer.from(whole).fill(byte, at, at + 1)),
      fc.uint8Array({ minLength: 1 }).map((more) => Buffer.concat([whole, more])),
      fc
        .tuple(
          fc.constantFrom(...Object.keys(head)),
          fc.oneof(fc.jsonValue(), fc.constantFrom('../a', ['..'], 'constructor', 2 ** 40)),
        )
        .map(([field, value]) => bodyOf({ ...head, [field]: value }, b)),
    )
    await fc.assert(
      fc.property(bodies, pieceBytes, origins, async (body, pieceBytes, origin) => {
        const served = new Served({ requests: 1, transferBytes: 1 })
        await served.put('trip', a)
        const put = vi.spyOn(served.store, 'put')
        const { refused } = await served.ask(inPieces(body, pieceBytes), { headers: { origin } })
        expect(put.mock.calls.map(([, id, bytes]) => ({ id, bytes }))).toEqual(refused ? [] : [b])
        for (const name of put.mock.calls.flatMap(([name, , , ids]) => [name, ...ids]))
          expect(name).toMatch(/^[0-9a-f]{64}$/)
        const faults = served.problems.filter((line) => !line.startsWith('refused a mailbox request'))
        expect([faults, vi.getTimerCount()]).toEqual([[], 0])
        expect(await served.put('trip', c)).toBe('stored')
      }),
      { numRuns: 200 },
    )
  })

  test('puts at once stay within the limits together', async () => {
    await fc.assert(
      fc.property(fc.array(step, { minLength: 8 }), async (steps) => {
        const served = new Served({ bytes: 350, copies: 2, addressBoxesPerDay: 3 })
        const results = await Promise.all(
          steps.map(({ room, copy, replaced }) => served.put(room, copy, replaced.slice(0, 1))),
        )
        expect(results).toContain('stored')
        expect(served.store.bytes).toBeLessThanOrEqual(350)
        expect(served.store.boxes.size).toBeLessThanOrEqual(3)
        for (const { size } of served.store.boxes.values()) expect([1, 2]).toContain(size)
      }),
    )
  })
})

describe('[X5] limits', () => {
  test.each([
    ['copies', 1],
    ['bytes', 100],
    ['addressBytesPerDay', 100],
    ['copyBytes', 100],
  ])('%s refuses growth by its name, and still lets a copy be replaced', async (name, value) => {
    const served = new Served({ [name]: value })
    await served.put('trip', a)
    const reply = await served.ask(inPieces(bodyOf(putHead('trip', c), c)))
    expect(reply).toEqual({ refused: name, message: expect.stringContaining(`${name}=${value}`) })
    expect(await served.put('trip', b, [a])).toBe('stored')
  })

  test('the quota of an address spares other addresses, and returns after a day', async () => {
    const served = new Served({ addressBoxesPerDay: 1 })
    await served.put('one', a)
    expect([await served.put('two', a), await served.put('three', a, [], 'office')]).toEqual([
      'addressBoxesPerDay',
      'stored',
    ])
    vi.advanceTimersByTime(dayMs)
    expect(await served.put('two', a)).toBe('stored')
  })

  test('a failing store uses up no quota, and its error goes once to the operator alone', async () => {
    const served = new Served({ addressBoxesPerDay: 1, bytes: 100 })
    const error = new Error('ENOSPC /private')
    vi.spyOn(served.store, 'put').mockRejectedValueOnce(error).mockRejectedValueOnce(error)
    expect((await served.ask(inPieces(bodyOf(putHead('trip', a), a)))).message).not.toContain('private')
    expect([await served.put('trip', a), await served.put('trip', a)]).toEqual(['unavailable', 'stored'])
    expect(served.problems).toEqual([expect.stringContaining('ENOSPC')])
  })

  const large = copyOf('large', 300_000)
  const upload = bodyOf(putHead('trip', large), large)

  test.each([
    ['stops', 200_000, 16_000, 'stalledMs'],
    ['trickles', 1_000, 1_000, 'stalledMs'],
    ['is slow and steady', 6_000, 1_000, undefined],
  ])('an upload that %s', async (_, pieceBytes, pauseMs, refused) => {
    const reply = new Served().ask(inPieces(upload, pieceBytes, pauseMs))
    await vi.advanceTimersByTimeAsync(60_000)
    expect((await reply).refused).toBe(refused)
  })

  test('a line without an end is not read for ever', async () => {
    const read = vi.fn(async () => new Uint8Array(10_000))
    expect((await new Served({ copyBytes: 50_000 }).ask(read)).refused).toBe('malformed')
    expect(read).toHaveBeenCalledTimes(12)
  })

  test('uploads take turns for memory, and one address leaves room for the others', async () => {
    const served = new Served({ transferBytes: 700_000, addressRequests: 3, requests: 5 })
    const addresses = ['home', 'home', 'home', 'home', 'office', 'school', 'cafe']
    const began = Date.now()
    const ends = addresses.map(async (address) => {
      const { refused } = await served.ask(inPieces(upload, 200_000, 5_000), { address })
      return refused ?? Date.now() - began
    })
    await vi.advanceTimersByTimeAsync(20_000)
    expect(await Promise.all(ends)).toEqual([
      5_000,
      10_000,
      'transferBytes',
      'addressRequests',
      5_000,
      10_000,
      'requests',
    ])
  })
})

test('tells the operator of the first refusal at a limit', async () => {
  const served = new Served({ copyBytes: 1 })
  expect([await served.put('trip', a), await served.put('trip', b)]).toEqual(['copyBytes', 'copyBytes'])
  expect(served.problems).toEqual([expect.stringContaining('refused a mailbox request with copyBytes')])
})
