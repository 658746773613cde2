import { mkdirSync, realpathSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { build, type InlineConfig, mergeConfig, type Rolldown } from 'vite'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { dial } from '../client/page/network/ahead.js'
import { keysOf } from '../mailbox/copies/seal.js'
import { brought, firstList } from '../mailbox/storage/first-list.js'
import { httpStorage } from '../mailbox/storage/http.js'
import { ahead } from '../shared/ahead.js'
import { newSecret, type RoomKeys, roomKeysOf } from '../shared/secret.js'
import { copyOf, newFolder, start } from '../signaling/mailbox/test-mailbox.js'
import { type Place, scriptOf } from './ahead-script.js'
import { type ComityPluginOptions, comity } from './index.js'

afterEach(() => {
  Reflect.deleteProperty(globalThis, 'comityAhead')
  brought.clear()
  vi.useRealTimers()
  vi.unstubAllGlobals()
  vi.restoreAllMocks()
})

const head = '<meta charset="utf-8"><link rel="stylesheet" href="https://fonts.example/a.css">'
const pageOf = (more = ''): string => `<head>${head}${more}</head><script type="module" src="main.ts"></script>`
const imports = "import { openRoom, roomsOf } from 'comity/app'\n"

/** Resolves with the built page. */
async function buildPage(files: Record<string, string>, more: InlineConfig = {}, options: ComityPluginOptions = {}) {
  const root = realpathSync.native(newFolder())
  for (const [file, text] of Object.entries({ 'index.html': pageOf(), ...files })) {
    mkdirSync(dirname(join(root, file)), { recursive: true })
    writeFileSync(join(root, file), text)
  }
  const plugins = [comity({ printCommand: false, ...options })]
  const usual: InlineConfig = {
    ...{ root, configFile: false, logLevel: 'silent', plugins },
    build: { write: false, rolldownOptions: { external: ['comity/app'] } },
  }
  const { output } = (await build(mergeConfig(usual, more))) as Rolldown.RolldownOutput
  return String((output.find(({ fileName }) => fileName === 'index.html') as Rolldown.OutputAsset).source)
}

function placesIn(html: string): Place[] | undefined {
  const [, given] = /\)\(\.\.\.(.*?)\)<\/script>/.exec(html) ?? []
  return given ? JSON.parse(given)[0] : undefined
}

describe('[X16] a built page', () => {
  const usual = { 'main.ts': `${imports}await openRoom('reports', { askName: true })` }

  it('has the script between its charset and its style sheets', async () => {
    const html = await buildPage(usual)
    expect(placesIn(html)).toEqual([['reports', '/signal']])
    expect(html).toMatch(/^<head><meta charset="utf-8"><script>.*<\/script><link rel="stylesheet"/s)
  })

  it('names the rooms of constants, imports, spreads and later chunks', async () => {
    const html = await buildPage({
      'main.ts': `import { openRoom as open } from 'comity/app'
import { name, options } from './room.ts'
await open(name, { ...options, ...(location.search && { debug: true }) })
onclick = () => import('./list.ts')`,
      'room.ts': `const server = 'wss://meet.example/'\nexport const name: string = '</script>ü'\nexport const options = { server }`,
      'list.ts': `${imports}roomsOf('notes', { link: String })`,
    })
    expect(placesIn(html)).toEqual([
      ['</script>ü', 'wss://meet.example/'],
      ['notes', '/signal'],
    ])
    expect(html.match(/<\/script>/g)).toHaveLength(html.match(/<script/g)?.length ?? 0)
  })

  it('has no script for a room that is unknown, or has no invite, unless the plugin is told', async () => {
    const calls = [
      'openRoom(location.pathname)',
      "let mutable = 'a'; openRoom(mutable); mutable = 'b'",
      "openRoom('a', { server: localStorage.server })",
      "openRoom('a', { server: '/signal', ...globalThis.options })",
      "openRoom('b', { server: false })",
      "openRoom('c', { login: true })",
      "openRoom('d', { secret: localStorage.secret })",
      "openRoom('e', { server: 'wss://ann:password@meet.example' })",
    ]
    const files = { 'main.ts': imports + calls.join('\n') }
    expect(placesIn(await buildPage(files))).toBeUndefined()
    expect(placesIn(await buildPage(files, {}, { firstVisit: { room: 'told', server: '/told' } }))).toEqual([
      ['told', '/signal'],
      ['a', '/told'],
    ])
  })

  const policy = "script-src 'self'"
  it.each<[string, Record<string, string>, InlineConfig]>([
    ['a tag', { 'index.html': pageOf(`<meta http-equiv="Content-Security-Policy" content="${policy}">`) }, {}],
    ['a file of headers', { 'public/_headers': `/*\n  Content-Security-Policy: ${policy}` }, {}],
    ["Vite's headers", {}, { server: { headers: { 'content-security-policy': policy } } }],
  ])('has no script under the policy of %s', async (_, files, more) => {
    expect(await buildPage({ ...usual, ...files }, more)).not.toContain('comityAhead')
  })

  it("has the script with the policy's nonce", async () => {
    const html = await buildPage({ ...usual, 'public/_headers': policy }, { html: { cspNonce: 'NONCE' } })
    expect(html).toContain('<script nonce="NONCE">(function')
  })
})

describe('[X16] the script', () => {
  const [name, copy, pass] = ['reports', copyOf('copy'), 'a'.repeat(32)]

  /** Runs it in a page of a server whose room has a copy. */
  async function run(anchorOf: (secret: string) => string, hasRow = false) {
    const { url } = await start({ mailbox: { directory: newFolder() } })
    const secret = await newSecret(name)
    const { address, linkKey } = (await roomKeysOf(name, secret)) as RoomKeys
    const { box } = await keysOf(name, linkKey)
    await httpStorage({ url, address }).put(box, copy.id, copy.bytes, [])
    const preloads: unknown[] = []
    const append = ({ href }: { href: string }): unknown => preloads.push(href)
    vi.stubGlobal('location', { hash: anchorOf(secret) })
    vi.stubGlobal('document', { baseURI: url.replace('ws', 'http'), head: { append }, createElement: () => ({}) })
    vi.stubGlobal('localStorage', { [`${name}/${hasRow ? secret : await newSecret(name)}`]: '{}' })
    const requests = vi.spyOn(globalThis, 'fetch')
    const places: Place[] = ['another', name].map((one) => [one, '/signal'])
    new Function(scriptOf(places, ['rest.js']))()
    await ahead().list
    return { socketUrl: `${url}/signal`, room: { url: '/signal', address, box }, requests, preloads }
  }

  it.each([
    ['an invite', (secret: string) => `#invite=${secret}`, undefined],
    ["a pass in an app's route", (secret: string) => `#/table/${secret}-${pass}?tab=2`, pass],
  ])("sends the page's own request for %s, and dials its socket", async (_, anchorOf, token) => {
    const { socketUrl, room, requests, preloads } = await run(anchorOf)
    expect(requests).toHaveBeenCalledTimes(1)
    expect(await firstList({ ...room, token })).toEqual(new Map([[copy.id, copy.bytes]]))
    expect([requests.mock.calls.length, preloads]).toEqual([1, []])
    const socket = ahead().sockets.get(socketUrl)
    expect([socket?.url, dial(socketUrl)]).toEqual([socketUrl, socket])
    socket?.close()
  })

  it('only dials in a browser that knows the room, and closes a socket that no room takes', async () => {
    const timers = vi.spyOn(globalThis, 'setTimeout')
    const { socketUrl, requests, preloads } = await run((secret) => `#invite=${secret}`, true)
    expect([requests.mock.calls.length, preloads]).toEqual([0, ['rest.js']])
    const socket = ahead().sockets.get(socketUrl) as WebSocket
    timers.mock.calls
      .filter(([, ms]) => ms === 5_000)
      .at(-1)?.[0]()
    expect(socket.readyState).toBeGreaterThan(WebSocket.OPEN)
  })

  it.each(['', '#new', `#commit=${'1'.repeat(40)}`])('sends nothing for the anchor "%s"', async (anchor) => {
    const { requests, preloads } = await run(() => anchor)
    expect([requests.mock.calls.length, ahead().sockets.size, preloads]).toEqual([0, 0, ['rest.js']])
  })
})
