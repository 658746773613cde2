/** Small formats that cross from one release to the next. The named release wrote each text here: never change one. */
import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build, type Plugin } from 'esbuild'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { root } from '../../scripts/tree.js'
import { allRooms, remember } from '../../src/app/link/known-rooms.js'
import { readMadePasses } from '../../src/app/link/made-passes.js'
import { readRow, writeRow } from '../../src/app/login/row.js'
import { storedNotes } from '../../src/client/page/life/stored-notes.js'
import { AnswerNotes } from '../../src/client/variables/answer-notes.js'
import { decodeBackup, encodeBackup } from '../../src/host/backup/format.js'
import { decodeFrame, encodeFrame, type Frame } from '../../src/host/wire/frame.js'
import { TabNote } from '../../src/mailbox/witness/tab-note.js'
import { SignalSeal } from '../../src/network/signal-seal.js'
import { readCode, writeCode } from '../../src/pairing/code.js'
import { lifeInNote, noteOf } from '../../src/shared/note.js'
import { encodeValue } from '../../src/shared/value.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { readStateFile } from '../../src/signaling/rooms/state-file.js'
import { type Body, readMessage, topicOf, writeMessage } from '../../src/signaling/transport/messages.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'
import { textStorageOf } from './stored-devices.js'

const incarnation = { counter: 3, nonce: 'nonce' }

describe('as in release 0.4.0', () => {
  it('the items of that release have these bytes in a frame of wire 7', () => {
    const text =
      'ByQBBHJvb20BBGZvcmsAA2FubgMFbm9uY2UDYm9iAQMFbm9uY2UEAAAPBAcJHQMBAgMrA2NpZAMFbm9uY2UDZGFuBS8CA2V2ZQNmYXk='
    const ends = { from: 'ann', to: 'bob' }
    const frame: Frame = {
      ...{ version: 7, lineage: { roomId: 'room', epoch: 1, forkId: 'fork' } },
      ...{ ...ends, fromIncarnation: incarnation, toIncarnation: incarnation },
      items: [
        { type: 'raft', group: 0, message: { type: 'stable', ...ends, term: 4, index: 7, read: 9 } },
        { type: 'unmerged', body: Uint8Array.of(1, 2, 3) },
        { type: 'lastVote', peerId: 'cid', incarnation, to: 'dan', term: 5 },
        { type: 'archived', peerIds: ['eve', 'fay'] },
      ],
    }
    expect(decodeFrame(new Uint8Array(Buffer.from(text, 'base64')))).toEqual({ ok: true, frame })
    expect(Buffer.from(encodeFrame(frame)).toString('base64')).toBe(text)
  })

  it('the note of an orderly end has this text, and this key in a browser', () => {
    const life = { peerId: 'ann', incarnation }
    expect(lifeInNote('ann 3 nonce')).toEqual(life)
    const setItem = vi.fn()
    vi.stubGlobal('localStorage', { setItem })
    onTestFinished(() => void vi.unstubAllGlobals())
    storedNotes('minutes').put(noteOf(life))
    expect(setItem.mock.calls).toEqual([['comity:ended:7:minutes:ann 3 nonce', '1']])
  })

  it.each([
    [
      'invitation',
      'AQABI0VniasrszXg5Uq0TU7MS8lMSSxJtTJUMFQoTSlQMDI0MjIyMzAyMlYwtDTSM9Az0jNUMDUwMDBQKKksUMjILy7h5QIAmzNxpw',
    ],
    [
      'answer',
      'AQEBI0VniasrszXg5Uq0TU7MS8lMSSxJtTJUMFQoTSlQMDI0MjIyMzAyMlYwtDTSM9Az0jNUMDUwMDBQKKksUMjILy7h5QIAT5n-_g',
    ],
  ] as const)('a pairing code of version 1 is read as an %s', async (kind, code) => {
    const sdp = 'v=0\r\na=candidate:1 1 udp 2122260223 192.0.2.1 50000 typ host\r\n'
    expect(await readCode(code, kind)).toEqual({ kind, id: '0123456789ab', sdp })
  })

  describe('a transport', () => {
    const sender = { from: 'ann', browserId: 'laptop', incarnation: 3, life: 'first' }
    const head = { comity: 1, ...sender, number: 7, has: 'room', claims: null } as const

    it('has this topic', () => {
      expect(topicOf('minutes')).toBe('comity-3cce45ecc32bd7687f8eb5039c1dea0d')
    })

    it.each([
      '{"type":"hello"}',
      '{"type":"bye"}',
      '{"type":"here","to":"other"}',
      '{"type":"data","to":"other","stream":2,"offset":5,"text":"\\u00fc","acknowledges":[4,6],"isUrgent":true}',
    ])('carries the body %s', (body) => {
      const text = `{"comity":1,"from":"ann","browserId":"laptop","incarnation":3,"life":"first","number":7,"has":"room","claims":null,"body":${body}}`
      const message = { ...head, body: JSON.parse(body) as Body }
      expect(readMessage(text, null)).toEqual(message)
      expect(writeMessage(message, null)).toBe(text)
    })

    it('carries the sealed message of a private room', () => {
      const text =
        'j7PTgEfK9jxDoiHs7Z/zwaaG0DyAq+lvar8IRn4dnfECEyoSzBwhjSqz9xurjad9o3ja/nH4qGPM6iwUTX8K0h/kxz9yb1jJ8UJx66LXVNV/aWP1zc5Wq8C8NlXrdaEhNGmeyt9WovBvJ7AYE3qE8QiO5ujEmv5pSl0ZbElbaDuYv6NHvcuPNAKUXswR7r6vsSodMcxq6cd0M0BQ/GjY+HVJDURCz0UqMImtNug9caRCWm4='
      const seal = new SignalSeal(new Uint8Array(32).fill(7))
      expect(readMessage(text, seal)).toEqual({ ...head, body: { type: 'hello' } })
    })
  })
})

describe('as in release 0.5.0', () => {
  it('a frame of wire 7 has these bytes', () => {
    const text = 'ByQBBHJvb20BBGZvcmsAA2FubgMFbm9uY2UDYm9iAQMFbm9uY2UEPgICAQIBAzysAj2sAgIEBTABBg=='
    const frame: Frame = {
      ...{ version: 7, lineage: { roomId: 'room', epoch: 1, forkId: 'fork' } },
      ...{ from: 'ann', to: 'bob', fromIncarnation: incarnation, toIncarnation: incarnation },
      items: [
        { type: 'newcomer', instructions: [Uint8Array.of(1, 2), Uint8Array.of(3)] },
        { type: 'askAnswers', session: 300 },
        { type: 'answers', session: 300, body: Uint8Array.of(4, 5) },
        { type: 'forgotten', body: Uint8Array.of(6) },
      ],
    }
    expect(decodeFrame(new Uint8Array(Buffer.from(text, 'base64')))).toEqual({ ok: true, frame })
    expect(Buffer.from(encodeFrame(frame)).toString('base64')).toBe(text)
  })

  it.each([
    [
      'invitation',
      'actpass',
      'AgABI0VniasABAG_vRbTXbfjnrvz1ptx15-CGKMr8AAACBAYICgwOEBIUFhgaHB4gIiQmKCosLjAyNDY4Ojw-AIBI0VniatM3o8BI0VniavNw1ABIAENuAAAAAAAAAAAAAAAAcNREMAAAgHDUiDGM2QHDZauXXcN',
    ],
    [
      'answer',
      'active',
      'AgEBI0VniasBBAG_vRbTXbfjnrvz1ptx15-CGKMr8AAACBAYICgwOEBIUFhgaHB4gIiQmKCosLjAyNDY4Ojw-AIBI0VniatM3o8BI0VniavNw1ABIAENuAAAAAAAAAAAAAAAAcNREMAAAgHDUiDGM2QHDZbBvFJy',
    ],
  ] as const)('a pairing code of version 2 is read and written as an %s', async (kind, role, code) => {
    const read = await readCode(code, kind)
    expect(read).toMatchObject({ kind, id: '0123456789ab' })
    expect(read.sdp.split('\r\n').filter((line) => /^a=(ice-[up]|fingerprint|setup|candidate)/.test(line))).toEqual([
      'a=ice-ufrag:Ab+9',
      'a=ice-pwd:0123456789abcdefghijK/',
      'a=fingerprint:sha-256 00:08:10:18:20:28:30:38:40:48:50:58:60:68:70:78:80:88:90:98:A0:A8:B0:B8:C0:C8:D0:D8:E0:E8:F0:F8',
      `a=setup:${role}`,
      'a=candidate:0 1 udp 2130706431 01234567-89ab-4cde-8f01-23456789abcd.local 50000 typ host',
      'a=candidate:1 1 udp 2130706175 2001:db8::1 50001 typ host',
      'a=candidate:2 1 udp 1694498303 192.0.2.1 50002 typ srflx raddr 0.0.0.0 rport 0',
      'a=candidate:3 1 udp 16776447 198.51.100.7 3478 typ relay raddr 0.0.0.0 rport 0',
    ])
    expect(await writeCode(read)).toBe(code)
  })

  it('a state file with a kept name is read, and the server writes that name again', async () => {
    const stateFile = join(temporaryPath(), 'state')
    const text =
      '{"comitySignaling":1,"rooms":[["hall","4XDLEbNTr7Db10hScbxZjQ"]],"kept":[["hall","keeper-XKyoXB1My9GpHfjv3_w70w","127.0.0.1"]]}\n'
    writeFileSync(stateFile, text)
    const { rooms, kept } = JSON.parse(text)
    expect(await readStateFile(stateFile)).toEqual({ ids: rooms, kept })
    await (await createSignalingServer({ port: 0, host: '127.0.0.1', stateFile })).close()
    expect(JSON.parse(readFileSync(stateFile, 'utf8'))).toMatchObject({ rooms, kept })
  })

  it('a transport carries a hello with an offer, and data for a further receiver', () => {
    const text =
      '{"comity":1,"from":"ann","browserId":"laptop","incarnation":3,"life":"first","number":7,"has":"room","claims":null,"body":{"type":"hello","linked":["bob"],"dialed":["cid"],"offer":["signal"]},"parts":[{"to":"other","stream":2,"offset":5,"text":"text","acknowledges":[4,6],"isUrgent":true}]}'
    expect(readMessage(text, null)).toEqual(JSON.parse(text))
    expect(writeMessage(JSON.parse(text), null)).toBe(text)
  })
})

describe('as in release 0.9.0', () => {
  it('an export of 65,536 keys has these bytes, and is read whole', () => {
    const keys = Array.from({ length: 65_536 }, (_, i) => [`key/${i}`, encodeValue(i)] as const)
    const bytes = encodeBackup({ revision: 70_000, keys, counters: [['orders', 7]], variables: [] })
    expect(createHash('sha256').update(bytes).digest('hex')).toBe(
      'b0eeb58d49fadbfa82223a62ca0417ac860b3f1564bfaaeaeb50dd8bcd79f0e8',
    )
    expect(decodeBackup(bytes).keys.join()).toBe(keys.join())
  })

  it('the note of an answer has this name and these bytes', () => {
    const set = vi.fn((_name: string, _value: Uint8Array) => ({ saved: Promise.resolve() }))
    const edits = ['ann:2', 'bob:5'].map((dot) => ({ dot, value: encodeValue(dot) }))
    new AnswerNotes({ versions: () => [], set } as never, 'title').write('ann:3', edits as never)
    expect(set.mock.calls.map(([name, value]) => [name, Buffer.from(value).toString('base64')])).toEqual([
      ['comity:guests/answers/title', 'oWVhbm46M6JjYW5uAmNib2IF'],
    ])
  })
})

describe('as in release 0.12.0', () => {
  it("a starter's list of rooms has these keys and texts in localStorage, from 0.13.0 on with `firstOpenedAt`", () => {
    const [first, second] = ['a', 'b'].map((digit) => digit.repeat(40))
    const stored: Record<string, string> = {
      [`stand-up/${first}`]: `{"secret":"${first}","title":"Monday","isOwn":true,"openedAt":1800000000000}`,
      [`stand-up/${second}`]: `{"firstOpenedAt":1700000000000,"secret":"${second}","title":"","isOwn":false,"openedAt":1800000060000}`,
    }
    const [getItem, setItem] = [(key: string) => stored[key], vi.fn()]
    vi.stubGlobal('document', {})
    vi.stubGlobal('localStorage', Object.assign(Object.create({ getItem, setItem }), stored))
    onTestFinished(() => void vi.unstubAllGlobals())
    expect(allRooms()).toEqual([
      { secret: second, title: '', isOwn: false, openedAt: 1_800_000_060_000, firstOpenedAt: 1_700_000_000_000 },
      { secret: first, title: 'Monday', isOwn: true, openedAt: 1_800_000_000_000 },
    ])
    for (const room of allRooms()) remember('renamed', room)
    expect(Object.fromEntries(setItem.mock.calls)).toEqual(stored)
  })
})

describe('as in release 0.16.0', () => {
  it('the passes that a browser has made have this database, store and key', async () => {
    const database = `comity-mailbox:${'0bf15f3f820981e7d947be59a97f6296'.padEnd(257, '-')}`
    const passes = ['c13fed0f04105a72e2d208d4ed8a0dbe']
    const stored = new Map([[`${database} copies passes`, passes]])
    // Node has no IndexedDB. This has what a read needs.
    const firing = (handler: string, target: object): object => {
      setImmediate(() => Reflect.get(target, handler)())
      return target
    }
    function open(name: string): object {
      const objectStore = (store: string) => ({
        get: (key: string) => ({ result: stored.get(`${name} ${store} ${key}`) }),
      })
      return firing('onsuccess', { result: { transaction: () => firing('oncomplete', { objectStore }), close() {} } })
    }
    vi.stubGlobal('indexedDB', { open })
    onTestFinished(() => void vi.unstubAllGlobals())
    expect(await readMadePasses('trip', '94651f5330d0f9e318a668ed30ef79fbb31cbb5a')).toEqual(passes)
  })
})

describe('as in release 0.17.0', () => {
  it('the last login of a name has this key and text in localStorage', () => {
    const stored = {
      'comity:login/crm':
        '{"user":"ann","name":"ann","space":"acme","secret":"c2b3cbdd6a3f1f9f319bbf6d59199627da0d80a4","stamp":"7e1a4b22d695c447422acce6c9025f78"}',
      'comity:login/chat':
        '{"user":"ann","name":"ann","space":"acme","secret":"c2b3cbdd6a3f1f9f319bbf6d59199627da0d80a4","stamp":"7e1a4b22d695c447422acce6c9025f78","isEnded":true}',
    }
    const texts = new Map(Object.entries(stored))
    vi.stubGlobal('document', {})
    vi.stubGlobal('localStorage', textStorageOf(texts))
    onTestFinished(() => void vi.unstubAllGlobals())
    const [crm, chat] = [readRow('crm'), readRow('chat')]
    expect(crm).toMatchObject({ user: 'ann', name: 'ann', space: 'acme' })
    expect(chat).toEqual({ ...crm, isEnded: true })
    texts.clear()
    writeRow('crm', crm ?? null)
    writeRow('chat', chat ?? null)
    expect(Object.fromEntries(texts)).toEqual(stored)
  })

  it.each([
    ['server-down', '1800000000000 room-upt6wccp 11iv12gp', { history: 'room-upt6wccp 11iv12gp' }],
    ['recovered', '1800000000000 ', {}],
  ])('the note `%s` for other tabs has this key and text in localStorage', (name, text, more) => {
    const [stored, at] = [[`comity:tabs:4:trip:${name}`, text] as const, 1_800_000_000_000]
    const texts = new Map([stored])
    const [platform, clock] = [{ textStorage: () => textStorageOf(texts) }, { now: () => ({ wall: at + 1_000 }) }]
    const note = new TabNote({ localName: 'trip', platform, connection: { clock } } as never, name)
    expect(note.read()).toEqual({ at, ...more })
    texts.clear()
    note.write({ at, ...more })
    expect([...texts]).toEqual([stored])
  })

  describe("the team's app", () => {
    /** The repository installs none of that app's packages, so these stand in for them and for the app's database. */
    const stubs: Readonly<Record<string, string>> = {
      comity: 'export const forget = async () => {}',
      'better-auth/api': 'export const createAuthMiddleware = (hook) => hook',
      'better-auth/cookies': "export const parseCookies = (text) => new Map([text.split('=')])",
      './photo-cache.ts': 'export const erasePhotos = () => {}',
      './uploads.tsx': 'export const uploading = []',
      './records.ts': 'export const findDocument = () => {}',
      './settings.ts': "export const [key, origin] = ['k'.repeat(64), 'https://docs.example.org']",
      react: 'export const useSyncExternalStore = () => {}',
    }

    async function load(...files: string[]) {
      const outfile = join(temporaryPath(), 'team.mjs')
      const setup: Plugin['setup'] = ({ onResolve, onLoad }) => {
        onResolve({ filter: /./ }, ({ path }) => (path in stubs ? { path, namespace: 'stub' } : null))
        onLoad({ filter: /./, namespace: 'stub' }, ({ path }) => ({ contents: stubs[path] ?? '' }))
      }
      const contents = files.map((file) => `export * from './${file}'`).join('\n')
      const [stdin, plugins] = [{ contents, resolveDir: join(root, 'starter/team') }, [{ name: 'stubs', setup }]]
      await build({ stdin, outfile, plugins, bundle: true, format: 'esm', platform: 'node' })
      return import(/* @vite-ignore */ pathToFileURL(outfile).href)
    }

    it("takes this cookie for a login's pass", async () => {
      const { passOf } = await load('server/passes.ts')
      const cookie = 'pass=ann.1800000000000.def5224105ba2536ec29e9adeb7ff09d8f067c34e0b02cfc8bc245877e86167b'
      expect(passOf({ cookie })).toEqual({ user: 'ann', since: 1_800_000_000_000 })
    })

    it("has these keys in localStorage for a draft's base, and for a document that has not arrived", async () => {
      const { isOutdated, noteCopy, writeDraft } = await load('src/copies.ts', 'src/draft.ts')
      const stored = {
        'missing/report': 'true',
        'title/report': 'Report',
        'room/report': 'of the report',
        'base/report': 'The summary',
        'draft/report': 'Her draft',
      }
      const texts = new Map(Object.entries(stored))
      vi.stubGlobal('localStorage', textStorageOf(texts))
      vi.stubGlobal('StorageEvent', Event)
      vi.stubGlobal('dispatchEvent', () => true)
      onTestFinished(() => void vi.unstubAllGlobals())
      expect([isOutdated('report', 'The summary'), isOutdated('report', 'A newer one')]).toEqual([false, true])
      texts.clear()
      noteCopy({ id: 'report', secret: 'of the report', title: 'Report' })
      writeDraft('report', 'Her draft', 'The summary')
      expect(Object.fromEntries(texts)).toEqual(stored)
    })
  })
})
