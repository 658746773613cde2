/** The shipped systemd unit, and the recipes for a proxy in front of it. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest'
import { root } from '../../scripts/tree.js'
import { httpStorage } from '../mailbox/storage/http.js'
import { box, copyOf, put } from '../signaling/mailbox/test-mailbox.js'
import { Bench } from '../signaling/test-kit.js'
import { buildProgram, type Program } from './test-program.js'

const bench = new Bench()
let program: Program
beforeAll(async () => {
  program = await buildProgram()
})
afterEach(async () => {
  await bench.dispose()
  program.killAll()
})
afterAll(() => program.remove())

/** Starts the unit's command as systemd does: the variables of `EnvironmentFile` override those of `Environment`. */
function startUnit(file: Record<string, string>): ReturnType<Program['run']> {
  const unit = readFileSync(join(root, 'deploy/comity-signal.service'), 'utf8').replaceAll('%S/comity', program.folder)
  const wordsOf = (key: string): string[] =>
    [...unit.matchAll(new RegExp(`^${key}=(.*)`, 'gm'))].flatMap(([, words = '']) => words.split(' '))
  const command = wordsOf('ExecStart')
  const defaults = Object.fromEntries(wordsOf('Environment').map((word) => word.split('=')))
  return program.run(command.slice(command.indexOf('signal')), { ...defaults, PORT: '0', ...file })
}

it.each(['HOST', 'TRUST_PROXY', 'STUN', 'STATE_FILE'])('the unit takes %s from /etc/default', async (name) => {
  const noStateFile = join(program.folder, 'comity.mjs')
  const wrong = { HOST: '192.0.2.1', TRUST_PROXY: 'many', STUN: 'none', STATE_FILE: noStateFile }
  const value = wrong[name as keyof typeof wrong]
  const { exited, output } = startUnit({ STUN: '127.0.0.1:0', [name]: value })
  expect(await exited()).toBe(1)
  expect(output.stderr).toContain(value)
})

it('the unit listens on loopback and keeps its state, unless /etc/default says otherwise', async () => {
  const { firstLine, output, child, exited } = startUnit({ STUN: '' })
  await firstLine()
  expect(output.stdout).toMatch(/^ws:\/\/127\.0\.0\.1:/)
  const client = await bench.entered(output.stdout.trim(), 'room', 'ann')
  client.send({ type: 'register', roomId: 'id', existing: true })
  await client.take('registered')
  child.kill()
  await exited()
  expect(existsSync(join(program.folder, 'rooms.json'))).toBe(true)
})

it('[X5] a copy outlives a kill of the unit, and the flags serve it within their limits', async () => {
  const [directory, copy] = [join(program.folder, 'rooms.mailbox'), copyOf('copy')]
  const unit = startUnit({ STUN: '' })
  await unit.firstLine()
  await put(httpStorage({ url: unit.output.stdout, address: 'trip' }), copy)
  unit.child.kill('SIGKILL')
  await unit.exited()
  const flags = ['--host', '127.0.0.1', '--port', '0', '--mailbox', directory, '--mailbox-limit', 'copies=1']
  const { firstLine, output } = program.run(['signal', ...flags])
  await firstLine()
  const storage = httpStorage({ url: output.stdout, address: 'trip' })
  expect(await storage.get(box, copy.id)).toEqual(copy.bytes)
  await expect(put(storage, copyOf('other'))).rejects.toThrow('copies=1')
})

it('each recipe for a proxy passes on only /signal and what is below it, and so not /metrics', () => {
  const page = readFileSync(join(root, 'docs/servers/signaling-server.md'), 'utf8')
  const paths = [...page.matchAll(/(?:reverse_proxy|^location) (\S+)/gm)].map(([, path]) => path)
  expect(new Set(paths)).toEqual(new Set(['/signal', '/signal/*']))
})
