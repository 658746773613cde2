import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { IceFindings } from '../../../network/ice-findings.js'
import { systemTimers } from '../../../network/timers.js'
import type { Failure } from '../../../shared/failure.js'
import { withLocalNetworkHint } from './local-network.js'
import { Unreached } from './unreached.js'

interface Ice {
  readonly urls: string[]
  readonly types: readonly string[]
  readonly error?: number
}

const bare: Ice = { urls: [], types: ['host'] }
const open: Ice = { urls: ['stun:s'], types: ['host', 'srflx'] }

class Page {
  other: Page = this
  readonly findings = new IceFindings()
  readonly failures: Failure[] = []
  readonly is = { shown: true, linked: false, member: true, deaf: false, negotiating: false }
  readonly unreached: Unreached = new Unreached({
    mesh: { findingsOf: () => this.findings, isAnswering: () => this.other.is.negotiating, kick() {} },
    timers: systemTimers,
    peers: () => (this.is.linked || !this.is.shown ? [] : ['other']),
    hasRoom: () => this.is.member,
    sendSignal: (_to, text) => setTimeout(() => this.other.is.deaf || this.other.unreached.receive('other', text), 50),
    failed: (failure) => this.failures.push(failure),
  })

  gather({ urls, types, error }: Ice, address = '192.0.2.1'): void {
    this.findings.noteServers([{ urls }])
    if (error) this.findings.noteError(urls.join(), error)
    const sdp = types.map((type) => `a=candidate:1 1 udp 1 ${address} 9 typ ${type}`).join('\n')
    this.findings.noteSignal('local', { type: 'offer', sdp })
    this.other.findings.noteSignal('remote', { type: 'offer', sdp })
    this.findings.noteGathered()
  }
}

function pair(): [Page, Page] {
  const [a, b] = [new Page(), new Page()]
  a.other = b
  b.other = a
  for (const { unreached } of [a, b]) unreached.update()
  return [a, b]
}

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

describe('a connection that does not come up', () => {
  it.each<[string, Ice]>([
    ['no-ice-servers', bare],
    ['nat', open],
    ['udp-blocked', { ...open, types: ['host'], error: 701 }],
    ['turn-refused', { ...open, urls: ['turn:t'], error: 401 }],
    ['turn-unreachable', { ...bare, urls: ['turns:t'], error: 701 }],
    ['blocked', { ...open, types: [] }],
  ])('is told to both pages as %s, once and within 10 s', (reason, ice) => {
    const [a, b] = pair()
    a.gather(ice)
    b.gather(open)
    for (const ms of [10_000, 60_000]) {
      vi.advanceTimersByTime(ms)
      for (const { failures } of [a, b]) expect(failures).toMatchObject([{ code: 'connection', details: { reason } }])
    }
  })

  it('is told to both pages if the blocked one finds that out late', () => {
    const [a, b] = pair()
    a.gather(open)
    vi.advanceTimersByTime(8_000)
    b.gather({ ...open, types: [] })
    vi.advanceTimersByTime(6_000)
    for (const { failures } of [a, b]) expect(failures).toMatchObject([{ details: { reason: 'blocked' } }])
  })

  it('names the missing ICE servers of a page whose fault does not arrive', () => {
    const [a, b] = pair()
    b.is.deaf = true
    a.gather(open)
    b.gather(bare)
    vi.advanceTimersByTime(10_000)
    const message = expect.stringMatching(/its page .*iceServers/)
    expect(a.failures).toMatchObject([{ details: { reason: 'no-ice-servers' }, message }])
  })

  it('is no error if a busy page connects late', () => {
    const [a, b] = pair()
    a.gather(bare)
    vi.advanceTimersByTime(20_000)
    expect(a.unreached.obstacle?.cause).toBe('no-answer')
    b.gather(bare)
    vi.advanceTimersByTime(3_000)
    for (const { is } of [a, b]) is.linked = true
    vi.advanceTimersByTime(20_000)
    expect([a.failures, b.failures, a.unreached.obstacle, vi.getTimerCount()]).toEqual([[], [], undefined, 0])
  })

  it.each([
    ['192.0.2.1', true],
    ['192.0.2.2', false],
  ])('names Local Network Access only behind one public address (%s)', (address, isNamed) => {
    const [a, b] = pair()
    a.gather(open)
    b.gather(open, address)
    expect(a.findings.diagnose(null).text.includes('Local Network Access')).toBe(isNamed)
  })

  it.each([
    ['app.example', 'ws://192.168.1.5:4444', true],
    ['app.example', 'ws://[::1]', true],
    ['app.example', 'wss://10.example', false],
    ['localhost', 'ws://127.0.0.1', false],
  ])('from %s to the server %s names it: %s', (host, url, isNamed) => {
    const { message } = withLocalNetworkHint({ code: 'signaling', message: '' }, host, [url])
    expect(message.includes('Local Network Access')).toBe(isNamed)
  })

  it.each([
    [['denied', 'prompt'], null, /Local Network Access.*denies it now$/],
    [['prompt', 'prompt'], null, /Local Network Access for this site$/],
    [['granted', 'granted'], null, /^$/],
    [['denied', 'denied'], 'room-full', /^$/],
  ] as const)("follows the permissions %j for the app's own server, whose refusal is %s", (states, refusal, text) => {
    const failure = { code: 'signaling', message: '', details: { servers: [{ refusal }] } } as const
    expect(withLocalNetworkHint(failure, 'app.example', ['wss://app.example'], states).message).toMatch(text)
  })
})

describe('[N3] a new history', () => {
  it('waits through the reload of an unreached member, and no longer', async () => {
    const [a] = pair()
    vi.advanceTimersByTime(10_000)
    a.is.shown = false
    a.unreached.update()
    expect(await a.unreached.findMember([])).toBe('other')
    vi.advanceTimersByTime(5_000)
    expect(await a.unreached.findMember([])).toBeNull()
  })

  it.each([
    ['waits for a member that answers', {}, 'other'],
    ['waits for a released page that takes part in an attempt', { deaf: true, negotiating: true }, 'other'],
    ['does not wait for a sleeping member', { deaf: true }, null],
    ['does not wait for a newcomer', { member: false, negotiating: true }, null],
  ])('%s', async (_title, state, expected) => {
    const [a, b] = pair()
    Object.assign(b.is, state)
    const found = a.unreached.findMember(['other'])
    vi.advanceTimersByTime(2_000)
    expect(await found).toBe(expected)
  })

  it('does not wait for a relayed member that has fallen silent during an attempt that it had answered', async () => {
    const [a, b] = pair()
    const find = () => {
      const found = a.unreached.findMember(['other'])
      vi.advanceTimersByTime(2_000)
      return found
    }
    Object.assign(b.is, { deaf: true, negotiating: true })
    a.unreached.reached(['other'])
    a.unreached.reached([])
    expect([await find(), a.unreached.stateOf('other')]).toEqual([null, 'silent'])
    a.unreached.receive('other', 'the answer to a later attempt')
    expect(await find()).toBe('other')
  })

  it('takes no signal for a sign of life that came while the relay still reached its sender', async () => {
    const [a, b] = pair()
    Object.assign(b.is, { deaf: true, negotiating: true })
    a.is.linked = true
    a.unreached.update()
    a.unreached.reached(['other'])
    a.unreached.receive('other', 'the answer to an attempt')
    a.is.linked = false
    a.unreached.update()
    a.unreached.reached([])
    const found = a.unreached.findMember(['other'])
    vi.advanceTimersByTime(2_000)
    expect(await found).toBe(null)
  })

  it.each([
    ['does not wait for a sleeping member whose offer has waited in the socket', 0, null, 'silent'],
    ['waits for a slow member that answers an attempt later', 1_500, 'other', 'connecting'],
  ])('after a sleep, %s', async (_title, offerAfter, expected, state) => {
    const [a, b] = pair()
    b.is.deaf = true
    a.unreached.woke(() => ['other'])
    vi.advanceTimersByTime(offerAfter)
    b.is.negotiating = true
    vi.advanceTimersByTime(3_000 - offerAfter)
    expect(a.unreached.stateOf('other')).toBe(state)
    const found = a.unreached.findMember(['other'], 1_000)
    vi.advanceTimersByTime(1_000)
    expect(await found).toBe(expected)
  })
})
