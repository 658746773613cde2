/** What a kept Yjs document costs: a newcomer's load, the keeper's memory and its disk. All on loopback. */
import { statSync } from 'node:fs'
import { join as joinPath } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Doc, encodeStateAsUpdate, Text } from 'yjs'
import { join } from '../src/node/index.js'
import { Directory } from '../src/storage/lmdb/directory.js'
import { LmdbDocuments } from '../src/storage/lmdb/documents.js'
import { ComityProvider } from '../src/yjs/index.js'
import { type KeeperProcess, startKeeperProcess } from './keeper-process.js'
import type { Part, Table } from './result.js'

const sizes = [1_000_000, 10_000_000]
/** The letters of a paragraph, which is a `Y.Text` of its own. */
const paragraphLength = 200
/** Newcomers for each size. The table has their median. */
const visits = 5
const edits = 10_000
/** Edits between two flushes, so that the keeper writes often, as it does for a typist. */
const editsPerFlush = 5
/** The time between two looks at the keeper, ms. */
const lookEvery = 50

/** `folder` takes the keepers' directories. */
export async function benchKeptDocuments(folder: string): Promise<Part> {
  return {
    id: 'kept-documents',
    title: 'comity signal --keep: Yjs documents',
    rows: [],
    tables: [await measureLoads(folder), await measureEdits(joinPath(folder, 'typed'))],
    notes: [
      'aims: ten times the size takes at most twelve times the time and the memory',
      'aim: edits leave at most three times the size of the document on the disk',
    ],
    problems: [],
  }
}

async function measureLoads(folder: string): Promise<Table> {
  const figures: number[][] = []
  for (const size of sizes) {
    const directory = joinPath(folder, `document-${size}`)
    const bytes = await withKeeper(directory, ({ url }) => visit(url, 'notes', (provider) => fill(provider, size)))
    figures.push([bytes / 1e6, ...(await withKeeper(directory, load))])
  }
  const [small = [], large = []] = figures
  const ratios = large.map((figure, i) => (i < 3 ? figure / (small[i] ?? 1) : Number.NaN))
  const cells = (row: number[]): string[] => row.map((figure) => (Number.isNaN(figure) ? '' : figure.toFixed(1)))
  return {
    head: ['', 'document, MB', 'from join to synced, ms', "keeper's heap while open, MB", 'after closing, MB'],
    rows: [
      ['small', ...cells(small)],
      ['large', ...cells(large)],
      ['large / small', ...cells(ratios)],
    ],
  }
}

/** Resolves with the size of the document, bytes. */
async function fill(provider: ComityProvider, size: number): Promise<number> {
  const { doc } = provider
  const paragraphs = doc.getArray<Text>('paragraphs')
  const paragraph = (): Text => new Text('k'.repeat(paragraphLength))
  for (let bytes = 0; bytes < size; bytes = encodeStateAsUpdate(doc).length)
    paragraphs.push(Array.from({ length: Math.ceil((size - bytes) / (paragraphLength * 1.2)) }, paragraph))
  await provider.flush()
  return encodeStateAsUpdate(doc).length
}

/** Resolves with the time of a load, ms, and the growth of the keeper's heap during and after it, MB. */
async function load(keeper: KeeperProcess): Promise<number[]> {
  // The keeper loads its code, and opens the room.
  await visit(keeper.url, 'empty', async () => {})
  const base = await heapWhenClosed(keeper)
  const samples: number[][] = []
  for (let i = 0; i < visits; i++) {
    const began = performance.now()
    const [ms = 0, open = 0] = await visit(keeper.url, 'notes', async () => [
      performance.now() - began,
      (await keeper.ask('collect')).heap,
    ])
    samples.push([ms, (open - base) / 1e6, ((await heapWhenClosed(keeper)) - base) / 1e6])
  }
  return [0, 1, 2].map((column) => samples.map((row) => row[column] ?? 0).sort((a, b) => a - b)[visits >> 1] ?? 0)
}

async function heapWhenClosed(keeper: KeeperProcess): Promise<number> {
  while ((await keeper.ask('look')).openDocuments > 0) await sleep(lookEvery)
  // Buffers are freed after the collection that finds them.
  await keeper.ask('collect')
  return (await keeper.ask('collect')).heap
}

/** The keeper is killed while the document is open, so its log is not merged at the end. */
async function measureEdits(directory: string): Promise<Table> {
  const fileBytes = (): number => statSync(joinPath(directory, 'rooms.mdb')).size
  const [bytes = 0, growth = 0, stored = 0] = await withKeeper(directory, (keeper) =>
    visit(keeper.url, 'notes', async (provider) => {
      const text = provider.doc.getText()
      const before = fileBytes()
      for (let edit = 1, at = 0; edit <= edits; edit++) {
        // A typist moves the cursor after twenty keys, and every tenth key is a backspace.
        if (edit % 20 === 0) at = (edit * 7_919) % (text.length + 1)
        if (edit % 10 === 9 && at > 0) text.delete(--at, 1)
        else text.insert(at++, 'k')
        if (edit % editsPerFlush === 0) await provider.flush()
      }
      const figures = [encodeStateAsUpdate(provider.doc).length, fileBytes() - before]
      await keeper.stop('SIGKILL')
      const opened = await Directory.open(directory)
      figures.push(new LmdbDocuments(opened, 'minutes', () => {}).bytes)
      await opened.close()
      return figures
    }),
  )
  const row = (title: string, figure: number): string[] => [title, String(figure), (figure / bytes).toFixed(2)]
  return {
    head: [`after ${edits} edits`, 'bytes', 'times the document'],
    rows: [row('document', bytes), row('its records', stored), row("growth of LMDB's file", growth)],
  }
}

async function withKeeper<T>(directory: string, work: (keeper: KeeperProcess) => Promise<T>): Promise<T> {
  const keeper = await startKeeperProcess(directory)
  return work(keeper).finally(() => keeper.stop('SIGKILL'))
}

/** Joins as a new peer, and runs the work once the document is synced. */
async function visit<T>(signaling: string, name: string, work: (provider: ComityProvider) => Promise<T>): Promise<T> {
  const room = await join('minutes', { create: true, signaling, onWaiting: () => {} })
  const provider = new ComityProvider(room, name, new Doc())
  await new Promise((resolve) => provider.once('synced', resolve))
  return work(provider).finally(() => room.leave())
}
