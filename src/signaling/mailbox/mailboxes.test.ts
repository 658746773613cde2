import { once } from 'node:events'
import { readdirSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import http2 from 'node:http2'
import { connect, type Socket } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { inspect } from 'node:util'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { httpStorage } from '../../mailbox/storage/http.js'
import type { MailboxStorage } from '../../shared/mailbox.js'
import { headLine, mailboxQuery, type RequestHead } from '../mailbox-protocol.js'
import type { Authorize } from '../public.js'
import type { SignalingServer, SignalingServerOptions } from '../server/server.js'
import { createToken, requireToken } from '../server/token.js'
import { box, copyOf, listen, MemoryStore, newFolder, put, sha256, start } from './test-mailbox.js'

const [first, second, third] = [copyOf('first'), copyOf('second'), copyOf('third')]
const listing: RequestHead = { type: 'list', room: 'trip', box }

function clientOf({ url }: { url: string }, address = 'trip', token?: string): MailboxStorage {
  return httpStorage({ url, address, token: token === undefined ? null : () => token })
}

function failure(reason: string, text: string): object {
  return { name: 'MailboxError', reason, message: expect.stringContaining(text) }
}

/** Sends the head of a request, `times` in a row, and no byte of its copy. */
function sendHead({ url }: SignalingServer, head: RequestHead, times = 1): Socket {
  const socket = connect(Number(new URL(url).port), '127.0.0.1').on('error', () => {})
  onTestFinished(() => void socket.destroy())
  const line = headLine(head)
  const length = line.length + (head.type === 'put' ? head.bytes : 0)
  socket.write(`POST /?${mailboxQuery} HTTP/1.1\r\nHost: a\r\nContent-Length: ${length}\r\n\r\n${line}`.repeat(times))
  return socket
}

describe('[X5] a directory', () => {
  test('has its copies after a restart, without those that were replaced', async () => {
    const mailbox = { directory: join(newFolder(), 'not', 'yet') }
    const server = await start({ mailbox })
    expect(await clientOf(server).list(box)).toEqual([])
    await put(clientOf(server), first)
    await put(clientOf(server), second, first, second, third)
    await server.close()
    const client = clientOf(await start({ mailbox }))
    expect(await client.list(box)).toEqual([second.id])
    expect(await client.get(box, second.id)).toEqual(second.bytes)
    expect(await client.get(box, first.id)).toBeUndefined()
  })

  test('takes 8 MiB, and refuses one byte more by name', async () => {
    const client = clientOf(await start({ mailbox: { directory: newFolder() } }))
    const large = copyOf('large', 8 * 2 ** 20)
    await put(client, large)
    await expect(put(client, copyOf('x', 8 * 2 ** 20 + 1), large)).rejects.toMatchObject(
      failure('too-large', 'copyBytes=8388608'),
    )
    expect(sha256((await client.get(box, large.id)) ?? '')).toBe(large.id)
  })

  test('serves a damaged copy as it is, and lets a put repair or replace it', async () => {
    const directory = newFolder()
    const client = clientOf(await start({ mailbox: { directory } }))
    await put(client, first)
    const file = join(directory, sha256('"trip"').slice(0, 32) + box, first.id)
    writeFileSync(file, '')
    expect(await client.list(box)).toEqual([first.id])
    expect(await client.get(box, first.id)).toEqual(new Uint8Array())
    await put(client, first)
    expect(await client.get(box, first.id)).toEqual(first.bytes)
    writeFileSync(file, 'torn')
    await put(client, second, first)
    expect(await client.list(box)).toEqual([second.id])
  })

  test('loses one room to deleteMailbox, and goes on after its folder was removed', async () => {
    const directory = newFolder()
    const server = await start({ mailbox: { directory } })
    const [trip, other] = [clientOf(server), clientOf(server, '../other')]
    await Promise.all([put(trip, first), put(other, first)])
    await server.deleteMailbox('trip')
    expect([await trip.list(box), await other.list(box)]).toEqual([[], [first.id]])
    expect(readdirSync(directory).filter((name) => name.endsWith(box))).toHaveLength(1)
    rmSync(directory, { recursive: true })
    await put(other, second)
    expect(await other.list(box)).toEqual([second.id])
  })
})

test('[X5] the operator makes room for a box by removing a folder, while the server runs', async () => {
  const directory = newFolder()
  const client = clientOf(await start({ mailbox: { directory, limits: { roomBoxes: 1 } } }))
  await client.put('c'.repeat(32), first.id, first.bytes, [])
  await expect(put(client, first)).rejects.toMatchObject(failure('limit', 'roomBoxes=1'))
  rmSync(join(directory, sha256('"trip"').slice(0, 32) + 'c'.repeat(32)), { recursive: true })
  expect(await put(client, first)).toEqual([first.id])
})

describe('[X5] access', () => {
  async function expectDenied(client: MailboxStorage, text: string): Promise<void> {
    for (const call of [() => client.list(box), () => client.get(box, first.id), () => put(client, second, first)])
      await expect(call()).rejects.toMatchObject(failure('denied', text))
  }

  test('a token for another room neither reads nor replaces a copy', async () => {
    const key = 'k'.repeat(32)
    const server = await start({ mailbox: { directory: newFolder() }, authorize: requireToken(key) })
    const [own, foreign] = ['trip', 'other'].map((room) => createToken({ key, room, ttl: 60_000 }))
    await put(clientOf(server, 'trip', own), first)
    await expectDenied(clientOf(server, 'trip', foreign), 'refused this token')
    await expectDenied(clientOf(server), 'refused this token')
    const atOwnRoom = clientOf(server, 'other', foreign)
    expect(await atOwnRoom.get(box, first.id)).toBeUndefined()
    await put(atOwnRoom, second, first)
    expect(await clientOf(server, 'trip', own).list(box)).toEqual([first.id])
  })

  test('a removed user is refused at once, in an upload that began before, and after a restart', async () => {
    const members = new Set(['ann', 'ben'])
    const authorize = vi.fn<Authorize>(({ token = '' }) => members.has(token))
    const directory = newFolder()
    const stateFile = join(directory, 'state.json')
    const options: SignalingServerOptions = {
      mailbox: { directory },
      stateFile,
      authorize,
      userOf: ({ token }) => token,
    }
    const server = await start(options)
    await put(clientOf(server, 'trip', 'ben'), first)
    const slow = sendHead(server, {
      ...listing,
      type: 'put',
      token: 'ben',
      id: third.id,
      bytes: 5,
      replaces: [first.id],
    })
    await expect.poll(() => authorize).toHaveBeenCalledTimes(2)
    const removal = server.removeUser('trip', 'ben')
    await expectDenied(clientOf(server, 'trip', 'ben'), 'has removed this user')
    members.delete('ben')
    await removal
    slow.write(third.bytes)
    expect(String(await once(slow, 'data'))).toContain('has removed this user')
    await server.close()
    const next = await start(options)
    await expectDenied(clientOf(next, 'trip', 'ben'), 'has removed this user')
    expect(await clientOf(next, 'trip', 'ann').list(box)).toEqual([first.id])
  })

  test('the password of a URL reaches the hook as that of a WebSocket does, and no error', async () => {
    const expected = `Basic ${Buffer.from('ann:se@same').toString('base64')}`
    const authorize: Authorize = ({ headers }) => headers['authorization'] === expected
    const { url } = await start({ mailbox: { directory: newFolder() }, authorize })
    expect(await clientOf({ url: url.replace('//', '//ann:se%40same@') }).list(box)).toEqual([])
    const error = await clientOf({ url: url.replace('//', '//ann:sesame@') })
      .list(box)
      .catch((error: unknown) => error)
    expect(error).toMatchObject({ reason: 'denied' })
    expect(inspect(error)).not.toContain('sesame')
  })

  test('a foreign page can read only its refusal, and the hook sees the URL and cookies of a handshake', async () => {
    const [authorize, onRefusedOrigin] = [vi.fn<Authorize>(() => true), vi.fn()]
    const origins = ['https://app.example']
    const { url } = await start({ mailbox: { directory: newFolder() }, origins, authorize, onRefusedOrigin })
    const ask = (origin: string): Promise<Response> =>
      fetch(`${url.replace('ws', 'http')}/signal?team=7&${mailboxQuery}`, {
        method: 'POST',
        headers: { origin, cookie: 'a=1' },
        body: headLine(listing),
      })
    const refused = await ask('https://other.example')
    expect(refused.headers.get('access-control-allow-origin')).toBe('https://other.example')
    expect(await refused.json()).toEqual({ refused: 'origin', message: expect.stringContaining('other.example') })
    expect(onRefusedOrigin.mock.calls).toEqual([['https://other.example']])
    expect(await (await ask('https://app.example')).json()).toMatchObject({ ids: [] })
    expect(authorize.mock.calls).toMatchObject([[{ url: '/signal?team=7', headers: { cookie: 'a=1' } }, 'trip']])
  })

  test.each<[string, () => unknown, string]>([
    ['returns no true', () => 'yes', 'denied'],
    ['throws', () => JSON.parse('password'), 'unreachable'],
  ])('a hook that %s opens nothing', async (_, hook, reason) => {
    const server = await start({ mailbox: { directory: newFolder() }, authorize: hook as Authorize })
    await expect(clientOf(server).list(box)).rejects.toMatchObject(failure(reason, 'token'))
  })
})

describe('[X5] sockets', () => {
  test("an app's own server gets all other requests, also in a listener that it adds later", async () => {
    const http = createServer()
    const origin = await listen(http)
    const server = await start({ server: http, mailbox: { directory: newFolder() } })
    const seen: unknown[] = []
    http.on('request', ({ url }, response) => response.end(`page ${seen.push(url)}`))
    await put(clientOf(server), first)
    expect(await clientOf(server).list(box)).toEqual([first.id])
    await expect(clientOf({ url: origin }).list(box)).rejects.toMatchObject(failure('no-mailbox', '--mailbox'))
    await server.close()
    await expect(clientOf(server).list(box)).rejects.toMatchObject(failure('no-mailbox', '--mailbox'))
    expect(seen).toEqual([`/?${mailboxQuery}`, `/signal?${mailboxQuery}`])
  })

  test('requests share a session of HTTP/2, as at Vite with https', async () => {
    const http = http2.createServer((_, response) => response.end('page'))
    await once(http.listen(0, '127.0.0.1'), 'listening')
    const server = await start({ server: http as unknown as Server, mailbox: { directory: newFolder() } })
    const session = http2.connect(server.url.replace('ws', 'http'))
    onTestFinished(() => {
      session.destroy()
      http.close()
    })
    const ask = (head: RequestHead, copy = ''): Promise<string> =>
      text(session.request({ ':method': 'POST', ':path': `/signal?${mailboxQuery}` }).end(headLine(head) + copy))
    const copy = 'x'.repeat(600_000)
    const id = sha256(copy)
    expect(await ask({ ...listing, type: 'put', id, bytes: copy.length, replaces: [] }, copy)).toContain(id)
    const [got, listed] = await Promise.all([ask({ ...listing, type: 'get', id }), ask(listing)])
    expect([sha256(got.split('\n')[1] ?? ''), ...JSON.parse(listed).ids]).toEqual([id, id])
  })

  test('a server without mailboxes names the flag', async () => {
    const server = await start({})
    await expect(put(clientOf(server), first)).rejects.toMatchObject(failure('no-mailbox', 'start it with --mailbox'))
    await expect(server.deleteMailbox('trip')).rejects.toThrow('mailbox.directory')
  })

  const large = copyOf('large', 8 * 2 ** 20)
  const upload: RequestHead = { ...listing, type: 'put', id: first.id, bytes: 5, replaces: [] }
  const download: RequestHead = { ...listing, type: 'get', id: large.id }
  test.each<[string, (server: SignalingServer) => Promise<unknown>]>([
    ['stalls in an upload', (server) => once(sendHead(server, upload).resume(), 'close')],
    ['ends in an upload', (server) => once(sendHead(server, upload).end().resume(), 'close')],
    ['does not read its download', (server) => once(sendHead(server, download), 'readable')],
    ['pipelines its requests', (server) => once(sendHead(server, download, 3).resume(), 'close')],
  ])('a client that %s gives its place back', async (_, misbehave) => {
    const storage = new MemoryStore()
    storage.get = async () => large.bytes
    const server = await start({ mailbox: { storage, limits: { requests: 1, stalledMs: 100 } } })
    await misbehave(server)
    await expect.poll(() => clientOf(server).list(box), { timeout: 10_000 }).toEqual([])
  })
})

describe("[X5] an app's own storage", () => {
  test('is shared by two servers, which repeat a listing that looks empty', async () => {
    const storage = new MemoryStore()
    const [one, two] = [
      clientOf(await start({ mailbox: { storage } })),
      clientOf(await start({ mailbox: { storage } })),
    ]
    await put(one, first)
    await put(two, second, first)
    vi.spyOn(storage, 'list').mockResolvedValueOnce([])
    expect(await one.list(box)).toEqual([second.id])
    expect(await one.get(box, second.id)).toEqual(second.bytes)
  })

  test('[X5] gives a put its list, or none if the listing fails', async () => {
    const storage = new MemoryStore()
    const client = clientOf(await start({ mailbox: { storage } }))
    await put(client, second)
    expect(await put(client, first)).toEqual([second.id, first.id])
    vi.spyOn(storage, 'list').mockResolvedValueOnce([]).mockRejectedValueOnce(new Error('down'))
    expect(await put(client, third)).toBeUndefined()
    expect(await client.list(box)).toEqual([second.id, first.id, third.id])
  })

  test('does not block its box by a put that hangs', async () => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    onTestFinished(() => warn.mockRestore())
    const storage = new MemoryStore()
    vi.spyOn(storage, 'put').mockReturnValueOnce(new Promise(() => {}))
    const client = clientOf(await start({ mailbox: { storage, limits: { stalledMs: 500 } } }))
    await expect(put(client, first)).rejects.toMatchObject(failure('unreachable', 'storage has failed'))
    expect(warn).toHaveBeenCalledWith(expect.stringContaining('mailbox.storage.put: no answer'))
    await put(client, first)
  })
})

test.each<[object, string]>([
  [{ mailbox: 'boxes' }, 'either { directory } or { storage }'],
  [{ mailbox: null }, 'either { directory } or { storage }'],
  [{ mailbox: { directory: '' } }, 'mailbox.directory'],
  [{ mailbox: { directory: 'boxes', limit: {} } }, 'mailbox.limit:'],
  [{ mailbox: { directory: 'boxes', limits: { size: 1 } } }, 'mailbox.limits.size'],
  [{ mailbox: { directory: 'boxes', limits: { copies: 0 } } }, 'a positive integer'],
  [{ mailbox: { directory: 'boxes' }, redis: { url: 'redis://127.0.0.1:1' } }, 'no directory beside redis'],
  [{ mailbox: { storage: {} } }, 'list, get and put'],
  [{ mailbox: { storage: new MemoryStore(), limits: { bytes: 1 } } }, 'its own quota'],
  [{ mailbox: { storage: new MemoryStore(), limits: { roomBoxes: 1 } } }, 'its own quota'],
])('[X5] the options %j are refused', async (options, message) => {
  await expect(start(options)).rejects.toThrow(message)
})
