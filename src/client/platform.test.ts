import { afterEach, expect, it, vi } from 'vitest'
import { storedCopies } from './documents/stored-copies.js'
import { checkJoin } from './options.js'
import { forgetRoom } from './page/browser-platform.js'
import { requirePlatform } from './platform.js'

const needs = { links: 'auto', urls: [], transports: [], storage: 'indexeddb', serverRelay: true } as const

/** The error that `requirePlatform` throws in a page with these globals. */
function refusal(globals: Record<string, unknown>, more: Partial<Parameters<typeof requirePlatform>[0]> = {}): unknown {
  for (const [name, value] of Object.entries(globals)) vi.stubGlobal(name, value)
  try {
    requirePlatform({ ...needs, ...more })
  } catch (error) {
    return error
  }
  return null
}

afterEach(() => vi.unstubAllGlobals())

const browser = { window: { isSecureContext: true }, Worker: class {}, navigator: { locks: {} }, indexedDB: {} }

it.each([
  ['Node', {}],
  // Both have a window without `isSecureContext`.
  ['jsdom and happy-dom', { window: {}, location: new URL('http://localhost/') }],
])('in %s, the error says how to test: install a test page, or run the test in a browser', (_title, globals) => {
  const error = refusal(globals)
  expect(error).toMatchObject({ name: 'UnsupportedError', missing: 'workers' })
  expect(String(error)).toMatch(/no window with workers, IndexedDB.*'comity\/testing'/)
})

it.each([
  ['secure-context', { window: { isSecureContext: false }, location: new URL('http://a.example/') }, {}],
  ['workers', { Worker: undefined }, {}],
  ['web-locks', { navigator: {} }, {}],
  ['web-locks', { AbortSignal: class {} }, {}],
  ['indexeddb', { indexedDB: undefined }, {}],
  ['webrtc', {}, { urls: ['wss://a.example'], serverRelay: false }],
  ['webrtc', {}, { urls: ['wss://a.example'], links: 'webrtc' as const }],
  ['webrtc', { RTCPeerConnection: null }, { transports: [{ subscribe() {}, publish() {} }] }],
])('a browser without %s gets an error that names it', (missing, globals, more) => {
  expect(refusal({ ...browser, ...globals }, more)).toMatchObject({ name: 'UnsupportedError', missing })
})

it('a browser without Web Locks is told of Lockdown Mode, which no update ends', () => {
  expect(String(refusal({ ...browser, navigator: {} }))).toMatch(/no Web Locks: .*Lockdown Mode.*update/)
  expect(String(refusal({ ...browser, Worker: undefined }))).not.toContain('Lockdown')
})

it('what is not needed can be missing', () => {
  expect(refusal({ ...browser, indexedDB: undefined }, { storage: 'memory' })).toBeNull()
  expect(refusal(browser, { urls: ['wss://a.example'] })).toBeNull()
})

it('without a list of databases, only export() and forget() are refused', async () => {
  expect(refusal(browser)).toBeNull()
  const named = (call: string) => ({ missing: 'indexeddb', message: expect.stringContaining(`${call} needs`) })
  await expect(storedCopies('room').names(true)).rejects.toMatchObject(named('export()'))
  await expect(forgetRoom(checkJoin('room', {}))).rejects.toMatchObject(named('forget()'))
})
