import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join as joinPath } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import * as Y from 'yjs'
import { everyNth, isThorough } from '../../test/thorough.js'
import { createSecret, forget, join, type NodeJoinOptions } from '../node/index.js'
import { createSignalingServer, type KeepOptions } from '../signaling/index.js'
import { Directory } from '../storage/lmdb/directory.js'
import { LmdbDocuments } from '../storage/lmdb/documents.js'
import { roomKeyOf } from '../storage/lmdb/identities.js'
import { keyPartOf } from '../storage/lmdb/records.js'
import { ComityProvider } from '../yjs/index.js'

let directory: string
let lines: string[]
let endings: (() => unknown)[]
const patiently = { timeout: 60_000 }

beforeEach(() => {
  directory = mkdtempSync(joinPath(tmpdir(), 'comity-documents-'))
  lines = []
  endings = []
})

afterEach(async () => {
  for (const end of endings.reverse()) await end()
  rmSync(directory, { recursive: true })
}, 60_000)

async function serve(keep: Partial<KeepOptions> = {}) {
  const log = (line: string) => void lines.push(line)
  const server = await createSignalingServer({ port: 0, host: '127.0.0.1', keep: { directory, log, ...keep } })
  endings.push(() => server.close())
  const visit = async (more: NodeJoinOptions & { room?: string } = {}) => {
    const { room: name = 'minutes', ...options } = more
    const room = await join(name, { create: true, signaling: server.url, webrtc: false, ...options })
    endings.push(() => room.leave())
    const open = async (name = 'notes') => {
      const doc = new Y.Doc()
      const provider = new ComityProvider(room, name, doc)
      const errors: Error[] = []
      provider.on('error', (error) => errors.push(error))
      endings.push(() => doc.destroy())
      await new Promise((resolve) => provider.once('synced', resolve))
      return { provider, errors, text: doc.getText('text') }
    }
    return { room, open }
  }
  const write = async (texts: Record<string, string>, more: Parameters<typeof visit>[0] = {}) => {
    const { room, open } = await visit(more)
    for (const [name, text] of Object.entries(texts)) (await open(name)).text.insert(0, text)
    await room.leave()
  }
  const read = async (name: string, more: Parameters<typeof visit>[0] = {}) => {
    const { room, open } = await visit(more)
    const text = (await open(name)).text.toString()
    await room.leave()
    return text
  }
  return { server, visit, write, read }
}

async function onDisk<T>(use: (opened: Directory, documents: LmdbDocuments) => T): Promise<T> {
  const opened = await Directory.open(directory)
  try {
    return await use(opened, new LmdbDocuments(opened, 'minutes', () => {}))
  } finally {
    await opened.close()
  }
}

describe('a server that keeps documents', () => {
  it.each(everyNth(['an open', 'a private'], 2, 1))(
    'has those of %s room after a restart, and counts them',
    async (kind) => {
      const access = kind === 'an open' ? {} : { secret: await createSecret('minutes') }
      const keep = { secretOf: () => (access.secret ? { name: 'minutes', secret: access.secret } : null) }
      const first = await serve(keep)
      await first.write({ notes: 'x'.repeat(20_000), '': 'no name', 'ü/\u0000': 'odd name' }, access)
      await first.server.close()
      const { server, visit, read } = await serve(keep)
      expect(server.metrics()).toMatchObject({ keptDocuments: 3, keptOpenDocuments: 0, keptRefusedDocuments: 0 })
      expect([await read('', access), await read('ü/\u0000', access)]).toEqual(['no name', 'odd name'])
      expect(await read('notes', { room: 'agenda' })).toBe('')
      const { provider, text } = await (await visit(access)).open()
      expect(text.length).toBe(20_000)
      const metrics = await (await fetch(`${server.url.replace('ws', 'http')}/metrics`)).text()
      expect(metrics).toContain('comity_signaling_kept_documents gauge\ncomity_signaling_kept_documents 3\n')
      await vi.waitFor(() => expect(server.metrics().keptOpenDocuments).toBe(1), patiently)
      provider.destroy()
      await vi.waitFor(() => expect(server.metrics().keptOpenDocuments).toBe(0), patiently)
      expect(lines).toEqual([])
      await server.close()
      await forget('minutes', { directory, ...access, acceptDataLoss: true })
      expect((await serve(keep)).server.metrics().keptDocuments).toBe(0)
    },
  )

  it.runIf(isThorough)('never has more than three times a document on its disk, while it is typed', async () => {
    const { server, visit } = await serve()
    const { provider, text } = await (await visit()).open()
    for (let round = 0; round < 100; round++) {
      for (let key = 0; key < 20; key++) {
        text.insert((round * 7919 + key) % (text.length + 1), 'k')
        if (key % 7 === 6) text.delete((round * 31) % text.length, 1)
      }
      await provider.flush()
      const size = Y.encodeStateAsUpdate(provider.doc).length
      expect(await onDisk((_, documents) => documents.bytes)).toBeLessThanOrEqual(3 * size)
    }
    await server.close()
    const doc = new Y.Doc()
    const { updates } = await onDisk((_, documents) => documents.read('notes'))
    expect(updates).toHaveLength(1)
    Y.applyUpdate(doc, updates[0] as Uint8Array)
    expect(doc.getText('text').toString()).toBe(text.toString())
  })

  it('includes them in an export, and takes them from an import', async () => {
    const { visit, write, read } = await serve()
    await write({ notes: 'first', agenda: 'second' })
    const backup = await (await visit()).room.export()
    const { room } = await visit({ room: 'restored' })
    expect(await room.import(backup)).toEqual({ written: 2, skipped: [] })
    await room.leave()
    const restored = { room: 'restored' }
    expect([await read('notes', restored), await read('agenda', restored)]).toEqual(['first', 'second'])
  })

  it.runIf(isThorough)(
    'gives Node no cause for a warning, with many flushes and many documents in a backup',
    async () => {
      const warned = vi.fn()
      process.on('warning', warned)
      endings.push(() => process.off('warning', warned))
      const { visit, write } = await serve()
      await write(Object.fromEntries(Array.from({ length: 15 }, (_, i) => [`note ${i}`, 'text'])))
      const { room, open } = await visit()
      const { provider } = await open()
      await Promise.all(Array.from({ length: 15 }, () => provider.flush()))
      expect((await room.import(await room.export())).written).toBe(16)
      expect(warned.mock.calls).toEqual([])
    },
  )

  it.each(
    everyNth(
      [
        ['documents', 1],
        ['documentBytes', 1_000],
        ['bytes', 1],
      ] as const,
      3,
      1,
    ),
  )('refuses a further document at its limit %s, also from an import', async (limit, value) => {
    const first = await serve()
    await first.write({ notes: 'first' })
    await first.write({ large: 'x'.repeat(2_000) }, { room: 'other' })
    const backup = await (await first.visit({ room: 'other' })).room.export()
    await first.server.close()
    const { server, visit, write, read } = await serve({ limits: { [limit]: value } })
    const { room, open } = await visit()
    const { provider, text } = await open('second')
    text.insert(0, 'x'.repeat(2_000))
    const refusal = { name: 'LimitExceededError', limit, value }
    await expect(provider.flush()).rejects.toMatchObject(refusal)
    await expect(room.import(backup)).rejects.toMatchObject(refusal)
    provider.disconnect()
    await write({ notes: 'still ' })
    expect(await read('notes')).toBe('still first')
    expect(server.metrics()).toMatchObject({ keptDocuments: 2, keptRefusedDocuments: 2 })
    expect(lines[0]).toBe(
      `the room "minutes" reports: the keeper does not store the Yjs document "second": it has reached its limit ${limit}=${value}`,
    )
  })

  it('tells a reader after a restart that it has refused edits, until it has them', async () => {
    const first = await serve({ limits: { documentBytes: 1_000 } })
    const ann = await first.visit()
    const { provider, text } = await ann.open()
    const refusal = { name: 'LimitExceededError', limit: 'documentBytes', value: 1_000 }
    text.insert(0, 'fits')
    await provider.flush()
    text.insert(4, 'x'.repeat(2_000))
    await expect(provider.flush()).rejects.toMatchObject(refusal)
    provider.disconnect()
    await ann.room.leave()
    await first.server.close()
    const { visit } = await serve()
    const reader = await (await visit()).open()
    expect(reader.text.toString()).toBe('fits')
    expect(reader.errors).toMatchObject([{ ...refusal, message: expect.stringContaining('"notes" lacks edits') }])
    Y.applyUpdate(reader.provider.doc, Y.encodeStateAsUpdate(provider.doc))
    await reader.provider.flush()
    expect(await onDisk((_, documents) => documents.gapOf('notes'))).toBeNull()
  })

  it('records the gaps of at most 1,000 documents that it does not store', async () => {
    const cause = { code: 'limit-exceeded', message: '', limit: 'documents', value: 1 } as const
    const gap = { cause, clocks: new Map([[7, 1]]), deleted: null }
    await onDisk(async (_, documents) => {
      await documents.replace('stored', Uint8Array.of(0, 0))
      await Promise.all(Array.from({ length: 1_000 }, (_, i) => documents.setGap(`note ${i}`, gap)))
      for (const name of ['stored', 'further']) await documents.setGap(name, gap)
      expect(documents.gapOf('stored')).toEqual(gap)
      expect(documents.gapOf('further')).toBeNull()
    })
  })

  it.each(
    everyNth(
      [
        ['state', (hash: string) => ['data', hash, 'state', 16_000]],
        ['head', (hash: string) => ['head', hash]],
      ] as const,
      2,
    ),
  )('tells of a damaged %s, and gets the document back from a page', async (part, keyOf) => {
    const first = await serve()
    const ann = await first.visit()
    const { provider, text } = await ann.open()
    text.insert(0, 'x'.repeat(40_000))
    await first.write({ other: 'sound' })
    await ann.room.leave()
    await first.server.close()
    const key = [...roomKeyOf('minutes'), 'documents', ...keyOf(keyPartOf('notes'))]
    await onDisk((opened) =>
      opened.transact(key, ({ changes }) => changes.push({ key, value: Buffer.from('junk bytes') })),
    )
    const { visit, read } = await serve()
    const { room, open } = await visit()
    await expect(room.export()).rejects.toMatchObject({
      name: 'StorageError',
      message: expect.stringContaining('damaged'),
    })
    const again = await open()
    expect(again.errors).toMatchObject([
      { name: 'StorageError', message: expect.stringContaining('"notes" was damaged') },
    ])
    expect(again.text.length).toBe(part === 'head' ? 40_000 : 0)
    Y.applyUpdate(again.provider.doc, Y.encodeStateAsUpdate(provider.doc))
    await again.provider.flush()
    again.provider.destroy()
    expect((await room.export()).length).toBeGreaterThan(40_000)
    await room.leave()
    expect([await read('other'), (await read('notes')).length]).toEqual(['sound', 40_000])
  })
})
