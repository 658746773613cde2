/** A page's account, against a server that is a stub of `fetch`. `test/browser/logins.spec.ts` has the whole way. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { type AnswerHead, headLine, mailboxContentType, mailboxRefusals } from '../../signaling/mailbox-protocol.js'
import { openRoom, roomsOf } from '../index.js'
import { openWindow, type TestWindow } from '../test-window.js'
import { PageLogin } from './page-login.js'
import { rowKeyOf } from './row.js'

const ann = { user: '1', name: 'Ann', space: 'acme', secret: 's', stamp: 't' }
const fetch = vi.fn<(url: string, init: RequestInit) => Promise<Response>>()
let window: TestWindow

beforeEach(() => {
  vi.useFakeTimers()
  vi.spyOn(console, 'warn').mockImplementation(() => {})
  window = openWindow('/', async () => {})
  Object.defineProperty(window.document, 'visibilityState', { value: 'visible', configurable: true })
  vi.stubGlobal('fetch', fetch.mockReset())
})
afterEach(() => void vi.useRealTimers().unstubAllGlobals().restoreAllMocks())

function answer(head: AnswerHead): void {
  const init = {
    headers: { 'content-type': mailboxContentType },
    status: head.refused ? mailboxRefusals[head.refused] : 200,
  }
  fetch.mockImplementation(async () => new Response(headLine(head), init))
}

function load() {
  const [waits, visit] = [[] as unknown[], new AbortController()]
  const login = new PageLogin({ url: '/signal', name: 'crm', token: undefined }, (why) => waits.push(why), visit.signal)
  const page = { login, waits, visit, user: undefined as string | undefined }
  login.known.then(
    ({ user }) => Object.assign(page, { user }),
    () => {},
  )
  return page
}

const faults: [string, () => void][] = [
  ['hangs', () => fetch.mockImplementation(() => new Promise(() => {}))],
  ['fails', () => answer({ refused: 'unavailable' })],
  ['is away', () => fetch.mockRejectedValue(new TypeError('Failed to fetch'))],
  ['answers nonsense', () => answer({ account: { user: 7 } as never })],
]

it.each(faults)(
  '[W9] a server that %s ends no login, and the next page opens with the stored one',
  async (how, fail) => {
    answer({ account: ann })
    const first = load()
    await first.login.known
    fail()
    const next = load()
    await vi.advanceTimersByTimeAsync(6_000)
    const confirmed = Promise.all([first.login.confirm(), next.login.confirm()])
    await vi.advanceTimersByTimeAsync(6_000)
    const doubt = how === 'fails' ? 'faulty' : 'silent'
    expect([next.user, first.login.state.current, await confirmed]).toEqual(['1', 'present', [doubt, doubt]])
  },
)

it("[W9] a slow server's answer comes before the stored account", async () => {
  answer({ account: ann })
  await load().login.known
  answer({ account: { ...ann, user: '2' } })
  const answering = fetch.getMockImplementation() ?? expect.fail()
  fetch.mockImplementation(async (...request) => {
    await new Promise((resolve) => setTimeout(resolve, 4_900))
    return answering(...request)
  })
  const next = load()
  await vi.advanceTimersByTimeAsync(6_000)
  expect(next.user).toBe('2')
})

it('[W9] after an ended login no page opens with the stored account, and each says why it waits', async () => {
  answer({ account: ann })
  const first = load()
  await first.login.known
  answer({ account: null })
  expect([await first.login.confirm(), first.login.state.current]).toEqual(['no', 'ended'])
  const next = load()
  await vi.advanceTimersByTimeAsync(10_000)
  answer({ refused: 'unavailable' })
  await vi.advanceTimersByTimeAsync(10_000)
  expect(next.user).toBeUndefined()
  answer({ account: ann })
  await vi.advanceTimersByTimeAsync(10_000)
  expect([next.user, next.waits, first.login.state.current]).toEqual([
    '1',
    ['notLoggedIn', 'noServer', null],
    'present',
  ])
})

it('a page without a login asks nothing while it is hidden, or after its visit', async () => {
  answer({ account: null })
  Object.defineProperty(window.document, 'visibilityState', { value: 'hidden' })
  const { visit, login } = load()
  await vi.advanceTimersByTimeAsync(60_000)
  visit.abort()
  await expect(login.known).rejects.toMatchObject({ name: 'AbortError' })
  await vi.advanceTimersByTimeAsync(60_000)
  expect(fetch).toHaveBeenCalledTimes(1)
})

it.each(['{', 'null', '{"user":"1"}'])('the damaged row %j is no account', async (text) => {
  window.localStorage.setItem(rowKeyOf('crm'), text)
  answer({ refused: 'unavailable' })
  const page = load()
  await vi.advanceTimersByTimeAsync(1_000)
  expect([page.user, page.waits]).toEqual([undefined, ['noServer']])
})

it.each(['no-mailbox', 'origin'] as const)("the refusal %s rejects with the server's sentence", async (refused) => {
  answer({ refused, message: 'mend the server' })
  await expect(load().login.known).rejects.toThrow('mend the server')
})

it.each([
  ['login', { login: 'yes' }],
  ['server', { server: false }],
  ['secret', { secret: 'a'.repeat(40) }],
  ['user', { user: 'ann' }],
  ['askName', { askName: true }],
])('`openRoom` refuses options.%s', async (name, options) => {
  await expect(openRoom('crm', { login: true, ...options } as never)).rejects.toThrow(new RegExp(`^options.${name}: `))
})

it('a render on a server gets an error, and does not wait for a login', async () => {
  vi.stubGlobal('location', undefined)
  await expect(openRoom('crm', { login: true })).rejects.toThrow(/^options.login: expected a browser's page/)
})

it('a room of an invite has no login', async () => {
  const rooms = roomsOf('crm', { link: (invite) => `/#${invite}` })
  await expect(rooms.open('a'.repeat(40), { login: true })).rejects.toThrow(/^options.login: /)
})
