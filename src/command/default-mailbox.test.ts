import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest'
import { everyNth } from '../../test/thorough.js'
import { httpStorage } from '../mailbox/storage/http.js'
import { lockDirectory } from '../signaling/mailbox/directory-lock.js'
import { box, copyOf, put } from '../signaling/mailbox/test-mailbox.js'
import { within } from '../signaling/test-kit.js'
import { buildProgram, type Program } from './test-program.js'

const copy = copyOf('copy')
let program: Program
let project: string
let projects = 0
beforeAll(async () => {
  program = await buildProgram()
}, 60_000)
beforeEach(() => {
  project = join(realpathSync(program.folder), `project-${projects++}`)
  mkdirSync(join(project, 'dist'), { recursive: true })
  writeFileSync(join(project, 'dist/index.html'), 'page')
})
afterEach(() => program.killAll())
afterAll(() => program.remove())

/** Starts a command in the project. `stop` kills it, and resolves with all that it has printed. */
async function start(args: readonly string[], environment: Record<string, string> = {}) {
  const cli = program.runIn(project, args, { PORT: '0', HOST: '127.0.0.1', ...environment })
  await cli.firstLine()
  const { host } = new URL(cli.output.stdout.split('\n')[0] ?? '')
  const stop = async (): Promise<string> => {
    cli.child.kill('SIGKILL')
    await cli.exited()
    return cli.output.stdout + cli.output.stderr
  }
  return { host, stop, storage: httpStorage({ url: `ws://${host}/signal`, address: 'trip' }) }
}

it.each(
  everyNth(
    [
      ['signal', '.mailbox/serve'],
      ['serve dist --http', '.mailbox/serve'],
      ['signal --keep rooms', '.mailbox/serve'],
      ['signal --state rooms.json', 'rooms.mailbox'],
      ['serve dist --http --state rooms.json --mailbox boxes', 'boxes'],
    ],
    3,
  ),
)('[X5] comity %s keeps copies in %s over a restart, and names that folder', async (command, folder) => {
  const first = await start(command.split(' '))
  await put(first.storage, copy)
  expect(await first.stop()).toContain(`ailboxes are in ${join(project, folder)}\n`)
  expect(readdirSync(join(project, folder)).filter((name) => name.endsWith(box))).toHaveLength(1)
  expect(await (await start(command.split(' '))).storage.get(box, copy.id)).toEqual(copy.bytes)
})

it('has the copies of the command that a build of 0.15.0 printed, and hides them from browsers and git', async () => {
  const first = await start(['serve', 'dist', '--http', '--mailbox', '.mailbox/serve'])
  await put(first.storage, copy)
  await first.stop()
  const { host, storage } = await start(['serve', '.', '--http'])
  expect(await storage.get(box, copy.id)).toEqual(copy.bytes)
  const folder = readdirSync(join(project, '.mailbox/serve')).find((name) => name.endsWith(box))
  expect((await fetch(`http://${host}/.mailbox/serve/${folder}/${copy.id}`)).status).toBe(404)
  expect(readFileSync(join(project, '.mailbox/.gitignore'), 'utf8')).toBe('*\n')
})

it('takes limits without a folder', async () => {
  const { storage } = await start(['signal', '--mailbox-limit', 'copyBytes=2'])
  await expect(put(storage, copy)).rejects.toThrow('copyBytes=2')
})

it.each<[string[], Record<string, string>]>([
  [['--no-mailbox'], {}],
  [['--no-mailbox'], { COMITY_MAILBOX: 'boxes' }],
  [[], { COMITY_MAILBOX: '' }],
])('has no mailboxes with %j and %j', async (args, environment) => {
  const { storage } = await start(['signal', ...args], environment)
  await expect(put(storage, copy)).rejects.toMatchObject({ reason: 'no-mailbox' })
  expect(readdirSync(project)).toEqual(['dist'])
})

it('starts without mailboxes where it cannot make their folder, and says why', async () => {
  writeFileSync(join(project, '.mailbox'), 'a file')
  const { storage, stop } = await start(['signal'])
  await expect(put(storage, copy)).rejects.toMatchObject({ reason: 'no-mailbox' })
  expect(await stop()).toMatch(/EEXIST.*--mailbox/)
})

it.each([
  ['signal', 'signal', '.mailbox/serve'],
  ['signal --state rooms.json', 'signal --mailbox ./rooms.mailbox/', 'rooms.mailbox'],
])('after comity %s, comity %s waits for the folder, and then has its copies', async (first, second, folder) => {
  const old = await start(first.split(' '))
  const next = program.runIn(project, second.split(' '), { PORT: '0', HOST: '127.0.0.1' })
  await within(once(next.child.stderr as Readable, 'data'), 'a warning')
  await put(old.storage, copy)
  expect(next.output).toEqual({ stdout: '', stderr: expect.stringMatching(/another server uses .*Waiting up to 30 s/) })
  await old.stop()
  await next.firstLine()
  const storage = httpStorage({ url: next.output.stdout.trim(), address: 'trip' })
  expect(await storage.get(box, copy.id)).toEqual(copy.bytes)

  const late = lockDirectory(join(project, folder), 0)
  await expect(late).rejects.toThrow(/another server still uses .*--mailbox/)
})

it.each([
  ['--no-mailbox --mailbox boxes', '--no-mailbox: expected no --mailbox'],
  ['--no-mailbox --mailbox-limit copies=1', '--mailbox-limit: expected a server with mailboxes'],
  ['--redis redis://127.0.0.1:1 --mailbox-limit copies=1', '--mailbox-limit: expected a server with mailboxes'],
])('refuses %s', async (args, message) => {
  const { exited, output } = program.runIn(project, ['signal', ...args.split(' ')])
  expect([await exited(), output.stderr]).toEqual([1, expect.stringContaining(message)])
  expect(existsSync(join(project, '.mailbox'))).toBe(false)
})
