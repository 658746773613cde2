/** The packed package beside other versions of its optional peers: it always installs, and an entry says what it lacks. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { build } from 'esbuild'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { root } from '../../scripts/tree.js'
import { pack } from '../tools/pack.js'
import { Project } from '../tools/project.js'

/** Bound for what takes some ten seconds on a quiet machine, ms. */
const busy = 300_000

const folder = mkdtempSync(join(tmpdir(), 'comity-packed-'))
let tarball: string
beforeAll(async () => {
  tarball = (await pack(folder)).tarball
}, busy)
afterAll(() => rmSync(folder, { recursive: true, force: true }))

/** Without scripts, which would download or compile the binary of an old node-datachannel. */
async function installBeside(project: Project, ...packages: readonly string[]): Promise<void> {
  await project.install(...packages, '--save-exact', '--ignore-scripts')
  await project.install(tarball, '--ignore-scripts')
}

/** What the script prints, or else the name and the message of its error. */
async function outcomeOf(project: Project, script: string): Promise<string> {
  const { text } = await project.node(`try { ${script} } catch (error) { console.log(String(error)) }`)
  return text.trim()
}

const visit = (options: string): string => `
  const { join } = await import('comity/node')
  const room = await join('alone', { create: true, ...${options} })
  console.log(await room.locks.request('door', () => 'held'))
  await room.leave()`

/** A peer loads WebRTC only if it has a signaling server. */
const visitByServer = (options: string): string => `
  const { createSignalingServer } = await import('comity/signaling')
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0, settleMs: 0 })
  try { ${visit(`{ signaling: server.url, ...${options} }`)} } finally { await server.close() }`

it(
  'installs beside a prerelease of each optional peer',
  async () => {
    const project = new Project()
    onTestFinished(() => project.remove())
    const names = Object.keys(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).peerDependencies)
    for (const name of names)
      project.write(`own/${name}/package.json`, JSON.stringify({ name, version: '99.0.0-rc.1' }))
    await installBeside(project, ...names.map((name) => `./own/${name}`))
    expect(await outcomeOf(project, visit('{}'))).toBe('held')
  },
  busy,
)

describe('beside versions that are too old', () => {
  const project = new Project()
  const packages = ['react@17.0.2', 'lmdb@2.9.4', 'node-datachannel@0.25.0', '@redis/client@1.6.1', 'yjs@13.5.22']
  beforeAll(() => installBeside(project, ...packages, 'y-protocols@1.0.5', 'y-indexeddb@9.0.11'), busy)
  afterAll(() => project.remove())

  it('the core works', async () => {
    expect(await outcomeOf(project, `await import('comity'); ${visit('{}')}`)).toBe('held')
  })

  it.each([
    ["await import('comity/react')", /^PackageError: .*react 17\.0\.2 lacks useInsertionEffect.*npm install react@/],
    ["await import('comity/yjs')", /PackageError: .*yjs lacks decodeUpdate.*npm install yjs@/],
    [visit("{ directory: 'rooms' }"), /^StorageError: .*lmdb 2\.9\.4 is too old.*npm install lmdb@/],
    [visitByServer('{ webrtc: true }'), /UnsupportedError: .*node-datachannel 0\.25\.0.*npm install node-datachannel@/],
    [visitByServer('{}'), /^held\ncomity: .*node-datachannel 0\.25\.0.*npm install node-datachannel@/],
    [
      `const { createSignalingServer } = await import('comity/signaling')
      await createSignalingServer({ host: '127.0.0.1', port: 0, redis: { url: 'redis://127.0.0.1:1' } })`,
      /^RedisError: .*@redis\/client lacks destroy.*npm install @redis\/client@/,
    ],
  ])('names the package, its fault and the command, case %#', async (script, expected) => {
    expect(await outcomeOf(project, script)).toMatch(expected)
  })

  it.each([
    ['RoomProvider', 'react'],
    ['ComityProvider', 'yjs'],
  ])('a bundle with %s keeps the check', async (name, entry) => {
    const stdin = { contents: `export { ${name} } from 'comity/${entry}'`, resolveDir: project.folder }
    const outfile = join(project.folder, `${entry}.js`)
    await build({ stdin, outfile, bundle: true, format: 'esm', external: ['node:*'], logLevel: 'silent' })
    expect(await outcomeOf(project, `await import('./${entry}.js')`)).toMatch(/^PackageError: .*npm install/)
  })
})

describe('beside older versions that work', () => {
  const project = new Project()
  const packages = ['react@18.0.0', 'lmdb@3.4.4', 'node-datachannel@0.32.3', 'yjs@13.5.53', 'y-protocols@1.0.5']
  beforeAll(() => installBeside(project, ...packages, 'y-indexeddb@9.0.12'), busy)
  afterAll(() => project.remove())

  it('the entries load, and a peer stores its room', async () => {
    const script = `await import('comity/react'); await import('comity/yjs'); ${visit("{ directory: 'rooms' }")}`
    expect(await outcomeOf(project, script)).toBe('held')
  })

  it('a package without its binary is not called missing', async () => {
    expect(await outcomeOf(project, visitByServer('{ webrtc: true }'))).toMatch(
      /UnsupportedError: .*node-datachannel does not load \(.*node_datachannel\.node.*npm install node-datachannel@/,
    )
  })
})
