/** An app from the packed package's `comity create --react --cloudflare`, and its wrangler. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { assertClosed } from '../../scripts/namespace.js'
import { exposeRoom } from '../package/exposed-room.js'
import { createLocked } from '../tools/locked/create.js'
import { type Project, plainEnvironment, run } from '../tools/project.js'

/** Makes the app in a folder of `maker`, which needs npm's registry. Returns the environment for the closed namespace. */
export async function createApp(maker: Project): Promise<NodeJS.ProcessEnv> {
  const folder = join(maker.folder, 'Our App')
  await createLocked(maker, 'cloudflare', folder)
  const edit = (file: string, change: (text: string) => string): void => {
    const text = readFileSync(join(folder, file), 'utf8')
    assert.notEqual(change(text), text, `${file} has changed`)
    writeFileSync(join(folder, file), change(text))
  }
  edit('worker.ts', withLocalStun)
  exposeRoom({
    read: (file) => maker.read(`Our App/${file}`),
    write: (file, text) => maker.write(`Our App/${file}`, text),
  })
  return quietEnvironment(folder)
}

/** No page of a test asks another host for STUN. */
export function withLocalStun(source: string): string {
  return source.replace('stun:stun.cloudflare.com:', 'stun:127.0.0.1:')
}

/** wrangler gets no login and no proxy, and calls out for nothing. */
export function quietEnvironment(folder: string): NodeJS.ProcessEnv {
  const kept = Object.entries(plainEnvironment()).filter(([name]) => !/^(CLOUDFLARE|CF|WRANGLER)_|_proxy$/i.test(name))
  return {
    ...Object.fromEntries(kept),
    COMITY_CLOUDFLARE_APP: folder,
    XDG_CONFIG_HOME: join(folder, '.wrangler/config'),
    WRANGLER_SEND_METRICS: 'false',
    WRANGLER_SEND_ERROR_REPORTS: 'false',
    // The banner asks for updates.
    WRANGLER_HIDE_BANNER: 'true',
    CLOUDFLARE_CF_FETCH_ENABLED: 'false',
    npm_config_update_notifier: 'false',
  }
}

/** A path in the app. Throws outside the closed namespace, so that no test starts the app's programs there. */
export function inApp(...path: string[]): string {
  assertClosed()
  const folder = process.env['COMITY_CLOUDFLARE_APP']
  assert(folder, 'these tests are run by: npm run test:package -- cloudflare')
  return join(folder, ...path)
}

/** Runs a program in a folder of the app. Rejects with its output if it fails. */
export async function succeed(folder: string, program: string, ...args: string[]): Promise<void> {
  const { status, text } = await run(inApp(folder), program, args)
  assert.equal(status, 0, text)
}

/** The arguments with which a deploy only writes `bundle/worker.js`. */
export const dryRun: readonly string[] = ['--dry-run', '--outdir', 'bundle']

/** Builds the app's pages and its Worker. Vitest calls this once. */
export function setup(): Promise<void> {
  return succeed('.', 'npm', 'run', 'deploy', '--', ...dryRun)
}
