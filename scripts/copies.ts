/**
 * Gives the chunks of `dist/` their own copies of the small modules that they share. A bundler would put those into a
 * further chunk, which costs a request. Chromium and Firefox also remember a failed load of it until a reload, since
 * `bridge/chunk.ts` can change only the address of a chunk that it loads itself.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, posix } from 'node:path'

/** A copied module must have no state, and no class that is compared across its two copies. */
export function writeCopies(dist: string): void {
  const transport = readdirSync(join(dist, 'signaling/transport'))
    .filter((name) => name.endsWith('.js'))
    .map((name) => `signaling/transport/${name}`)
  // The page's entry has these too.
  const network = ['network', 'early-network', 'topology'].map((name) => `client/page/network/${name}.js`)
  copy(dist, network, ['client/page/waiting/unkept.js', 'shared/keeper.js', 'shared/registry-name.js'])
  const unsent = ['life', 'page-database', 'places', 'read-unsent', 'reducer-copy', 'unsent-marks'].map(
    (name) => `shared/${name}.js`,
  )
  copy(dist, ['client/page/unsent-work.js'], unsent)
  const yjs = ['join-updates', 'yjs-revert', 'yjs-tree', 'yjs-update'].map((name) => `shared/${name}.js`)
  copy(dist, ['shared/yjs-refill.js'], [...yjs, 'raft/snapshots/checksum.js'], 'refill')
  // The network chunk has these too.
  copy(dist, ['network/signal-seal.js'], ['network/limits.js', 'shared/base64.js'])
  copy(dist, ['mailbox/sending/company.js', 'mailbox/copies/seal.js'], ['shared/shape.js'], 'mailbox')
  const witness = ['witness', 'line-test', 'server-goodbye'].map((name) => `mailbox/witness/${name}.js`)
  copy(dist, witness, ['signaling/client/dial-times.js', 'signaling/transport/direct.js'], 'mailbox')
  const texts = ['shared/base64.js', 'shared/hex.js', 'shared/random-text.js']
  copy(dist, ['network/mesh-signal.js', 'client/page/network/early-network.js'], texts, 'network')
  copy(dist, transport, [
    'shared/hex.js',
    'shared/shape.js',
    'signaling/bucket.js',
    'signaling/client/dial-times.js',
    'signaling/protocol.js',
  ])
}

/** Writes `NAME.SUFFIX.js` beside each of the modules, and lets the importers and the copies import those. */
function copy(dist: string, importers: readonly string[], modules: readonly string[], suffix = 'copy'): void {
  const copyOf = (path: string): string => path.replace(/\.js$/, `.${suffix}.js`)
  for (const file of [...importers, ...modules]) {
    const text = readFileSync(join(dist, file), 'utf8').replace(/(?<=from ')\.[^']+/g, (path) =>
      modules.includes(posix.join(posix.dirname(file), path)) ? copyOf(path) : path,
    )
    writeFileSync(join(dist, modules.includes(file) ? copyOf(file) : file), text)
  }
}
