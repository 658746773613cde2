import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { everyNth } from '../../test/thorough.js'
import { httpStorage } from '../mailbox/storage/http.js'
import { askForPass } from '../mailbox/storage/pass.js'
import { box, changePass, privateRoom } from '../signaling/mailbox/test-mailbox.js'
import { Bench, enterMessage, within } from '../signaling/test-kit.js'
import { buildProgram, type Program, warningsIn } from './test-program.js'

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

const run = (environment: Record<string, string>, args: readonly string[] = []) =>
  program.run(['signal', ...args], environment)

/** For tests that stop the server by a signal. Windows ends a process without telling it. */
const withSignals = it.skipIf(process.platform === 'win32')

describe('comity signal', () => {
  withSignals.each(['SIGINT', 'SIGTERM'] as const)(
    'prints one line, serves, and ends on %s with clients connected',
    async (signal) => {
      const cli = run({ PORT: '0', HOST: '127.0.0.1' })
      await cli.firstLine()
      expect(cli.output.stdout).toMatch(/^ws:\/\/127\.0\.0\.1:\d+\n$/)
      const alice = await bench.entered(cli.output.stdout.trim(), 'room', 'alice')
      cli.child.kill(signal)
      expect(await cli.exited()).toBe(0)
      expect((await within(alice.closed, 'close')).code).toBe(1001)
      expect(warningsIn(cli.output)).toBe('')
      expect(cli.output.stdout.split('\n')).toHaveLength(2)
    },
  )

  it.each<[Record<string, string>, string[], string]>([
    [{}, [], 'none'],
    [{}, ['--revocable'], 'none'],
    [{}, ['--no-revocable'], 'unsupported'],
    [{ COMITY_TOKEN_KEY: 'k'.repeat(32) }, [], 'unsupported'],
    [{ COMITY_REVOCABLE: '"1"\r' }, [], 'none'],
    [{ COMITY_REVOCABLE: '0' }, [], 'unsupported'],
  ])('with %j and %j, the state of a pass is %s', async (environment, args, state) => {
    const cli = run(
      { PORT: '0', HOST: '127.0.0.1', COMITY_MAILBOX: join(program.folder, 'passes'), ...environment },
      args,
    )
    await cli.firstLine()
    expect(await askForPass({ url: cli.output.stdout.trim(), room: '1'.repeat(32), token: '' })).toBe(state)
  })

  it('[X5] a replaced link stays dead after a restart with --no-mailbox', async () => {
    const [room, pass] = [privateRoom('1'), 'a'.repeat(32)]
    const environment = { PORT: '0', HOST: '127.0.0.1', STATE_FILE: join(program.folder, 'replaced.json') }
    const before = run(environment)
    await before.firstLine()
    expect(await changePass(before.output.stdout.trim(), room, '', pass)).toBe('fits')
    before.child.kill()
    await before.exited()

    const cli = run(environment, ['--no-mailbox'])
    await cli.firstLine()
    const url = cli.output.stdout.trim()
    const removed = await bench.raw(url)
    removed.send(enterMessage(room, 'removed'))
    expect(await askForPass({ url, room, token: '' })).toBe('replaced')
    expect(await removed.take('error')).toMatchObject({ code: 'unauthorized' })
    await bench.entered(url, room, 'member', { token: pass })
    const boxes = httpStorage({ url, address: room, token: () => pass })
    await expect(boxes.list(box)).rejects.toMatchObject({ reason: 'no-mailbox' })
    expect(await changePass(url, room, pass, null)).toBe('unsupported')
  })

  it.each<[string, Record<string, string>, string[]]>([
    ['--no-revocable: expected no --revocable', {}, ['--revocable', '--no-revocable']],
    ['--revocable: expected a server with mailboxes', {}, ['--revocable', '--no-mailbox']],
    ['--revocable: expected no --keep', {}, ['--revocable', '--keep', 'unused']],
    ['--revocable: expected no --token-key-file', { COMITY_TOKEN_KEY: 'k'.repeat(32) }, ['--revocable']],
    ['COMITY_REVOCABLE: expected no --redis', { COMITY_REVOCABLE: 'true' }, ['--redis', 'redis://127.0.0.1:1']],
    ['COMITY_REVOCABLE: expected 1 or 0', { COMITY_REVOCABLE: 'maybe' }, []],
  ])('exits with 1 and says %s', async (message, environment, args) => {
    const cli = run({ PORT: '0', HOST: '127.0.0.1', ...environment }, args)
    expect([await cli.exited(), cli.output.stderr]).toEqual([1, expect.stringContaining(message)])
  })

  it('exits with 1 and says so when the port is taken', async () => {
    const { url } = await bench.server()
    const { port } = new URL(url)
    const cli = run({ PORT: port, HOST: '127.0.0.1' })
    expect(await cli.exited()).toBe(1)
    expect(cli.output).toEqual({
      stdout: '',
      stderr: `comity signal: port ${port} is taken: choose another one by --port or PORT\n`,
    })
  })

  it.each(everyNth(['abc', '70000', '-1', '4444.5', '0x10'], 3))('exits with 1 for the port %s', async (port) => {
    const cli = run({ PORT: port })
    expect(await cli.exited()).toBe(1)
    expect(cli.output.stdout).toBe('')
    expect(cli.output.stderr).toMatch(/^comity signal: .*65535, got .*\n$/)
  })

  withSignals('takes flags before the environment, and prints one line for each origin that it refuses', async () => {
    const args = ['--port', '0', '--host=127.0.0.1', '--path', '/signal', '--origin', 'https://app.example.org']
    const limits = ['--trust-proxy', '1', '--limit', 'connectionsPerAddress=1']
    const cli = run({ PORT: 'none', ORIGINS: 'https://old.example' }, [...args, ...limits])
    await cli.firstLine()
    const url = cli.output.stdout.trim()
    expect(url).toMatch(/^ws:\/\/127\.0\.0\.1:\d+\/signal$/)
    await bench.raw(url, { origin: 'https://app.example.org', 'x-forwarded-for': '10.0.0.1' })
    const second = await bench.raw(url, { 'x-forwarded-for': '10.0.0.1' })
    expect((await within(second.closed, 'close')).reason).toBe('address-full')
    for (const number of [2, 3]) {
      const old = await bench.raw(url, { origin: 'https://old.example', 'x-forwarded-for': `10.0.0.${number}` })
      await within(old.closed, 'close')
    }
    cli.child.kill('SIGTERM')
    expect(await cli.exited()).toBe(0)
    expect(warningsIn(cli.output).match(/.*refused.*/g)).toEqual([
      expect.stringContaining('refused a page with address-full'),
      'comity signal: refused a page of https://old.example, which neither --origin nor ORIGINS names',
    ])
  })

  it('shows its metrics to no visitor that a proxy has passed on', async () => {
    const cli = run({ PORT: '0', HOST: '127.0.0.1' })
    await cli.firstLine()
    const http = cli.output.stdout.trim().replace('ws', 'http')
    expect(await (await fetch(`${http}/metrics`)).text()).toContain('comity_signaling_peers')
    for (const name of ['x-forwarded-for', 'x-real-ip', 'forwarded']) {
      const statusOf = async (path: string) => (await fetch(http + path, { headers: { [name]: '192.0.2.1' } })).status
      expect([await statusOf('/metrics'), await statusOf('/healthz')]).toEqual([403, 200])
    }
  })

  it('goes on when its stderr is closed', async () => {
    const cli = run({ PORT: '0', HOST: '127.0.0.1', ORIGINS: 'https://app.example.org' })
    await cli.firstLine()
    const url = cli.output.stdout.trim()
    cli.child.stderr.destroy()
    for (const origin of ['https://a.example', 'https://b.example'])
      await (await bench.raw(url, { origin })).take('error')
    expect((await bench.entered(url, 'room', 'alice')).answer.peers).toEqual([])
  })

  withSignals('[N1] stores the ids of its rooms in a file', async () => {
    const args = ['--port', '0', '--host', '127.0.0.1', '--state', join(program.folder, 'rooms.json')]
    for (const roomId of [null, 'id']) {
      const cli = run({}, args)
      await cli.firstLine()
      const alice = await bench.entered(cli.output.stdout.trim(), 'room', 'alice')
      expect(alice.answer).toMatchObject({ roomId })
      alice.send({ type: 'register', roomId: 'id', existing: true })
      await alice.take('registered')
      cli.child.kill('SIGTERM')
      expect(await cli.exited()).toBe(0)
    }
  })

  withSignals('[N1] knows its rooms after a restart at the same port, without an option', async () => {
    const free = await bench.server()
    await free.close()
    for (const roomId of [null, 'id']) {
      const cli = run({ PORT: new URL(free.url).port, HOST: '127.0.0.1', TMPDIR: program.folder })
      await cli.firstLine()
      const alice = await bench.entered(cli.output.stdout.trim(), 'room', 'alice')
      expect(alice.answer).toMatchObject({ roomId })
      alice.send({ type: 'register', roomId: 'id', existing: true })
      await alice.take('registered')
      cli.child.kill('SIGTERM')
      expect(await cli.exited()).toBe(0)
      expect(warningsIn(cli.output)).toBe('')
    }
  })

  it('names its ICE servers to pages, and says so when the STUN port is taken', async () => {
    const [environment, file] = [{ PORT: '0', HOST: '127.0.0.1' }, join(program.folder, 'secret')]
    writeFileSync(file, 'secret\n')
    const cli = run(environment, [
      '--stun=127.0.0.1:0',
      '--ice-server=turn:127.0.0.1',
      '--turn-secret-file',
      file,
      '--no-relay',
    ])
    await cli.firstLine()
    const enter = (peerId: string) => bench.entered(cli.output.stdout.trim(), 'room', peerId, { relays: true })
    await enter('ann')
    const { ice, peers } = (await enter('bob')).answer
    expect(peers).toEqual([{ peerId: 'ann', browserId: 'browser of ann' }])
    expect(ice?.servers).toMatchObject([{ urls: ['turn:127.0.0.1'], credential: expect.any(String) }])
    const second = run({ ...environment, STUN: `127.0.0.1:${ice?.stunPort}` })
    expect(await second.exited()).toBe(1)
    expect(second.output.stderr).toContain(`port ${ice?.stunPort} is taken: choose another one by --stun or STUN`)
  })

  it('prints its options, with their defaults', async () => {
    const cli = run({}, ['--help'])
    expect(await cli.exited()).toBe(0)
    for (const word of ['--port', '--trust-proxy', 'roomLeftMs=2000', '/healthz'])
      expect(cli.output.stdout).toContain(word)
  })

  it.each([
    [['--orgin', 'https://a.example'], "Unknown option '--orgin'. See comity signal --help"],
    [['--trust-proxy', 'yes'], '--trust-proxy: expected how many proxies are in front, as in 1, got "yes"'],
    [['--port', '70000'], '--port: expected 0 to 65535, got "70000"'],
    [['--origin', 'a.example'], 'origins: expected an origin as in \'https://example.org\', got "a.example"'],
    [['--limit', 'rooms'], '--limit: expected NAME=NUMBER with a name of connections, '],
    [['--limit', 'rooms=0'], 'limits.rooms: expected a positive number, got 0'],
    [['--stun', 'yes'], '--stun: expected 0 to 65535, got "yes"'],
    [['--ice-server', '{'], '--ice-server: expected a URL or a JSON object'],
    [['--turn-secret-file', 'missing'], '--turn-secret-file: ENOENT'],
    [['4444'], "Unexpected argument '4444'. "],
  ])('exits with 1 and says what is wrong with %j', async (args, message) => {
    const cli = run({}, args)
    expect(await cli.exited()).toBe(1)
    expect(cli.output.stdout).toBe('')
    expect(cli.output.stderr).toContain(`comity signal: ${message}`)
  })
})
