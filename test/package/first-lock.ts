/** Weighs what an app with one lock downloads until it holds that lock, as Vite builds it from `dist/`. */
import type { Rolldown } from 'vite'
import { builtModule, chunksOf, weigh } from './app-chunks.js'

/** The modules that an open room does not wait for. Any other `import()` counts, so that a new one is not missed. */
const notAwaited = [
  'bridge/late-worker-source.js',
  'network/signal-seal.js',
  'client/page/network/meeting.js',
  'client/page/network/server-admission.js',
  'client/page/unsent-work.js',
]
/** The module that only a room with signaling loads. */
const network = 'client/page/network/network.js'

const app = `
import { join } from ${builtModule('index.js')}
const room = await join('room', { signaling: location.hash.slice(1) || [] })
await room.locks.request('lock', () => console.log('held'))
`

/** Bytes after gzip. */
export interface FirstLockBytes {
  readonly 'among tabs': number
  readonly 'with signaling': number
}

/** Rejects if Vite makes a chunk of modules that other chunks share. */
export async function firstLockBytes(): Promise<FirstLockBytes> {
  const chunks = await chunksOf(app)
  refuseShared(chunks)
  return {
    'among tabs': weigh(loaded(chunks, [...notAwaited, network])),
    'with signaling': weigh(loaded(chunks, notAwaited)),
  }
}

/** Only the loader of chunks may be shared: it comes with the entry, in one chunk with Vite's own helper. */
function refuseShared(chunks: readonly Rolldown.OutputChunk[]): void {
  const imported = chunks.flatMap(({ imports }) => imports)
  const shared = chunks
    .filter(({ fileName }) => imported.includes(fileName))
    .flatMap(({ moduleIds }) => moduleIds.filter((id) => !/\/dist\/bridge\/chunk\.js$|^\0/.test(id)))
  if (shared.length > 0) throw new Error(`two chunks import ${shared.join(', ')}: see scripts/copies.ts`)
}

/** The entry and all chunks that it reaches without an `import()` of one of the `skipped` modules. */
export function loaded(chunks: readonly Rolldown.OutputChunk[], skipped: readonly string[]): Rolldown.OutputChunk[] {
  const isSkipped = ({ moduleIds }: Rolldown.OutputChunk): boolean =>
    moduleIds.some((id) => skipped.some((module) => id.endsWith(`/dist/${module}`)))
  const reached = new Set(chunks.filter(({ isEntry }) => isEntry))
  for (const { imports, dynamicImports } of reached) {
    for (const chunk of chunks) {
      const { fileName } = chunk
      if (imports.includes(fileName) || (dynamicImports.includes(fileName) && !isSkipped(chunk))) reached.add(chunk)
    }
  }
  return [...reached]
}
