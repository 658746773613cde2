import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { Bench, enterMessage, type RawClient } from '../test-kit.js'
import { createToken, requireToken } from './token.js'

const bench = new Bench()
afterEach(() => bench.dispose())

const forgetful = { limits: { roomLeftMs: 1, roomIdleMs: 1 } }
const page = { origin: 'https://app.example.org' }

/** A client with the browser id of a keeper has the room. */
async function keep(
  url: string,
  headers: Record<string, string> = {},
  more: { token?: string } = {},
): Promise<RawClient> {
  const keeper = await bench.raw(url, headers)
  keeper.send(enterMessage('room', 'keeper', { browserId: 'keeper-disk', ...more }))
  await keeper.take('entered')
  keeper.send({ type: 'register', roomId: 'kept', existing: true })
  await keeper.take('registered')
  return keeper
}

/** The same, until the server has forgotten the room's id. */
async function keepAndStop(url: string, headers?: Record<string, string>): Promise<void> {
  const watcher = await bench.entered(url, 'room', 'watcher')
  await (await keep(url, headers)).close()
  await watcher.take('forgotten')
  await watcher.close()
}

async function founds(url: string): Promise<boolean> {
  const ben = await bench.entered(url, 'room', 'ben')
  ben.send({ type: 'register', roomId: 'new', existing: false })
  await ben.settle()
  return ben.inbox.all.some((message) => message.type === 'registered' && message.roomId === 'new')
}

async function free(url: string, headers: Record<string, string> = {}, more: { token?: string } = {}): Promise<string> {
  const client = await bench.raw(url, headers)
  client.send(enterMessage('room', 'operator', { frees: {}, ...more }))
  return (await client.closed).reason
}

async function temporaryFile(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'comity-state-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  return join(folder, 'rooms.json')
}

describe("[M7] a server that has seen a room's keeper", () => {
  it('remembers it over a restart, and a freeing too', async () => {
    const options = { ...forgetful, stateFile: await temporaryFile() }
    const first = await bench.server(options)
    await keepAndStop(first.url)
    await vi.waitFor(async () => expect(await readFile(options.stateFile, 'utf8')).toContain('keeper-disk'), 30_000)
    await first.close()
    const second = await bench.server(options)
    expect([await founds(second.url), await free(second.url)]).toEqual([false, 'freed'])
    await second.close()
    expect(await founds((await bench.server(options)).url)).toBe(true)
  })

  it('opens a state file without keepers, and writes it as it was', async () => {
    const [stateFile, text] = [await temporaryFile(), '{"comitySignaling":1,"rooms":[["room","id"]]}\n']
    await writeFile(stateFile, text)
    const server = await bench.server({ stateFile })
    expect((await bench.entered(server.url, 'room', 'ben')).answer.roomId).toBe('id')
    await server.close()
    expect(await readFile(stateFile, 'utf8')).toBe(text)
  })

  it('takes no page for a keeper or an operator', async () => {
    const [posed, kept] = [await bench.server(forgetful), await bench.server(forgetful)]
    await keepAndStop(posed.url, page)
    await keepAndStop(kept.url)
    expect(await free(kept.url, page)).toBe('unauthorized')
    expect([await founds(posed.url), await founds(kept.url)]).toEqual([true, false])
  })

  it('frees the name only for a token of that room', async () => {
    const key = 'k'.repeat(32)
    const { url } = await bench.server({ authorize: requireToken(key) })
    const tokenFor = (room: string) => ({ token: createToken({ key, room, ttl: 600_000 }) })
    const keeper = await keep(url, {}, tokenFor('room'))
    expect([await free(url), await free(url, {}, tokenFor('other'))]).toEqual(['unauthorized', 'unauthorized'])
    expect(await free(url, {}, tokenFor('room'))).toBe('online')
    await keeper.close()
    expect(await free(url, {}, tokenFor('room'))).toBe('freed')
  })

  it.each([1, 2])('wins over %i servers that hold another id', async (count) => {
    const knowing = await bench.server(forgetful)
    await keepAndStop(knowing.url)
    const others = await Promise.all(Array.from({ length: count }, () => bench.server()))
    for (const { url } of others) expect(await founds(url)).toBe(true)
    const servers = [...others, knowing]
    const cy = bench.client(
      servers.map(({ url }) => url),
      'cy',
    )
    const watcher = await bench.entered(knowing.url, 'room', 'watcher')
    await vi.waitFor(() => expect(cy.signal('watcher', 'hello')).toBe(true), 30_000)
    await watcher.take('signal')
    expect(await cy.lookUp()).toBeNull()
    const registered = cy.register('also new', false)
    await vi.waitFor(() => expect(cy.objection).toContain('a keeper has stored this room'), 30_000)
    await keep(knowing.url)
    expect(await registered).toBe('kept')
    cy.expect('kept')
    expect(cy.events.all.filter(({ type }) => type === 'forgotten')).toEqual([])
  })
})
