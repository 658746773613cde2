import { once } from 'node:events'
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { WebSocket } from 'ws'
import { Bench, enterMessage } from '../signaling/test-kit.js'
import { buildProgram, type Program, warningsIn } from './test-program.js'

const bench = new Bench()
let program: Program
let place: { port: string; temporary: string; released: string; folder: string; file: string }
beforeAll(async () => {
  program = await buildProgram()
}, 60_000)
beforeEach(async () => {
  const free = await bench.server()
  await free.close()
  const { port } = new URL(free.url)
  const temporary = mkdtempSync(join(program.folder, 'tmp-'))
  const folder = join(temporary, `comity-signal-${process.geteuid?.()}`)
  place = { port, temporary, released: `${folder}-${port}.json`, folder, file: join(folder, `${port}.json`) }
})
afterEach(async () => {
  await bench.dispose()
  program.killAll()
})
afterAll(() => program.remove())

const stateWith = (roomId: string): string => `{"comitySignaling":1,"rooms":[["room","${roomId}"]]}\n`

/** Starts and stops the command. Resolves with the id that it had for the room, and its warnings. */
async function runOnce(): Promise<{ roomId: string | null; stderr: string }> {
  const cli = program.run(['signal'], { PORT: place.port, HOST: '127.0.0.1', TMPDIR: place.temporary })
  await cli.firstLine()
  const { roomId } = (await bench.entered(cli.output.stdout.trim(), 'room', 'alice')).answer
  cli.child.kill('SIGTERM')
  expect(await cli.exited()).toBe(0)
  return { roomId, stderr: warningsIn(cli.output) }
}

/** Runs a command while a page is in the room, which it founds as `roomId` if given. Resolves with the id that the server had listed. */
async function listedBy(command: 'signal' | 'serve', roomId?: string): Promise<string | null> {
  const app = join(place.temporary, 'app')
  mkdirSync(app, { recursive: true })
  const environment = { PORT: place.port, HOST: '127.0.0.1', TMPDIR: place.temporary, XDG_STATE_HOME: program.folder }
  const cli = program.run(command === 'serve' ? [command, app] : [command], environment)
  await cli.firstLine()
  const options = command === 'serve' ? { ca: readFileSync(join(program.folder, 'comity/certificate.pem')) } : {}
  const socket = new WebSocket(`${command === 'serve' ? 'wss' : 'ws'}://127.0.0.1:${place.port}/signal`, options)
  const ask = async (message: object): Promise<{ roomId: string | null }> => {
    socket.send(JSON.stringify(message))
    return JSON.parse(String(await once(socket, 'message').then(([data]) => data)))
  }
  await once(socket, 'open')
  const entered = await ask(enterMessage('room', 'alice'))
  if (roomId) await ask({ type: 'register', roomId, existing: true })
  cli.child.kill('SIGTERM')
  expect(await cli.exited()).toBe(0)
  expect(cli.output.stderr).not.toContain('state file')
  return entered.roomId
}

// Windows has a temporary folder for each user, and neither modes nor signals.
describe.skipIf(process.platform === 'win32')('the default state file', () => {
  it('[N1] is in a private folder, and begins with the ids that 0.2.0 has left', async () => {
    writeFileSync(place.released, stateWith('old'))
    expect(await runOnce()).toEqual({ roomId: 'old', stderr: '' })
    expect([place.folder, place.file].map((path) => statSync(path).mode & 0o777)).toEqual([0o700, 0o600])
    writeFileSync(place.released, stateWith('outdated'))
    expect(await runOnce()).toEqual({ roomId: 'old', stderr: '' })
  })

  it('[N1] is not shared by comity signal and comity serve, and each keeps its own rooms', async () => {
    await listedBy('signal', 'plain')
    expect(await listedBy('serve', 'secure')).toBeNull()
    expect([await listedBy('signal'), await listedBy('serve')]).toEqual(['plain', 'secure'])
  }, 60_000)

  it.each(['signal', 'serve'] as const)(
    '[N1] of 0.4.0 gives its rooms to both commands, if comity %s starts first',
    async (first) => {
      mkdirSync(place.folder, { mode: 0o700 })
      writeFileSync(place.file, stateWith('old'))
      expect([await listedBy(first), await listedBy(first === 'serve' ? 'signal' : 'serve')]).toEqual(['old', 'old'])
    },
    60_000,
  )

  it('ignores junk in the place of 0.2.0, and leaves it there', async () => {
    writeFileSync(place.released, 'junk')
    expect(await runOnce()).toEqual({ roomId: null, stderr: '' })
    expect(readFileSync(place.released, 'utf8')).toBe('junk')
  })

  it('replaces junk in its own place, and says so once', async () => {
    mkdirSync(place.folder, { mode: 0o700 })
    writeFileSync(place.file, 'junk')
    expect(await runOnce()).toEqual({
      roomId: null,
      stderr: expect.stringContaining(`${place.file} was no state file`),
    })
    expect((await runOnce()).stderr).toBe('')
  })

  it.each(['released', 'file'] as const)('follows no symlink in the place "%s"', async (name) => {
    const target = join(place.temporary, 'target')
    writeFileSync(target, stateWith('linked'))
    mkdirSync(place.folder, { mode: 0o700 })
    symlinkSync(target, place[name])
    expect((await runOnce()).roomId).toBeNull()
    expect(readFileSync(target, 'utf8')).toBe(stateWith('linked'))
  })

  it.each(['a symlink', 'open to others', 'a file'])('is not used if its folder is %s', async (kind) => {
    const target = kind === 'open to others' ? place.folder : join(place.temporary, 'target')
    mkdirSync(target, { mode: 0o700 })
    if (kind === 'a symlink') symlinkSync(target, place.folder)
    else if (kind === 'a file') writeFileSync(place.folder, 'junk')
    else chmodSync(target, 0o777)
    expect((await runOnce()).stderr).toMatch(/is no private folder of this user.*--state/)
    expect([readdirSync(target), existsSync(place.released)]).toEqual([[], false])
  })
})
