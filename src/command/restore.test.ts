/** `comity restore`, and the scripts of `deploy` that back up and restore a team's app. */
import { spawnSync } from 'node:child_process'
import * as fs from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { root } from '../../scripts/tree.js'
import { Directory } from '../storage/lmdb/directory.js'
import { buildProgram, type Program } from './test-program.js'

let program: Program
beforeAll(async () => {
  program = await buildProgram()
}, 120_000)
afterAll(() => program.remove())

it('comity restore refuses a missing argument, and a directory that a keeper is using', async () => {
  const directory = await Directory.open(join(program.folder, 'used'))
  const [bare, used] = [program.run(['restore']), program.run(['restore', directory.path])]
  const codes = await Promise.all([bare.exited(), used.exited()]).finally(() => directory.close())
  expect(codes).toEqual([1, 1])
  expect(bare.output.stderr).toContain('expected one directory')
  expect(used.output.stderr).toMatch(/^comity restore: the rooms are not restored.* is in use.*\n$/)
})

/** Runs the scripts in a temporary folder. `systemctl` only notes its calls, and `chown` does nothing. */
async function createMachine() {
  const folder = fs.mkdtempSync(join(program.folder, 'machine-'))
  const at = (path: string) => join(folder, path)
  const read = (path: string) => fs.readFileSync(at(path), 'utf8')
  function write(path: string, text: string): void {
    fs.mkdirSync(dirname(at(path)), { recursive: true })
    fs.writeFileSync(at(path), text)
  }
  function run(name: 'backup' | 'restore', argument = '', fault = '') {
    const script = fs
      .readFileSync(join(root, `deploy/comity-app-${name}`), 'utf8')
      .replaceAll('/var/lib/comity-app', at('data'))
      .replaceAll('/var/backups/comity-app', at('backups'))
      .replace('/opt/comity-app/node_modules/.bin/comity', join(program.folder, 'comity.mjs'))
    const doubles = `systemctl() { [ $1 = is-active ] && echo active || echo -n "$1 " >> ${at('calls')}; }; chown() { :; }`
    write('calls', '')
    const result = spawnSync('bash', ['-c', [doubles, fault, script].join('\n'), name, argument], { encoding: 'utf8' })
    return { ...result, calls: read('calls').trim() }
  }
  await (await Directory.open(at('data/rooms'))).close()
  write('data/app.sqlite', 'monday')
  write('data/photos/album/first', 'first')
  return { at, read, write, run, list: (path: string) => fs.readdirSync(at(path)).sort() }
}

describe.runIf(process.platform === 'linux')('the scripts', () => {
  it('bring back the accounts and a lost photo, and keep newer photos and the replaced data', async () => {
    const { at, read, write, run, list } = await createMachine()
    write('backups/photos/album/first', 'fi')
    const backup = run('backup')
    expect(backup).toMatchObject({ status: 0, calls: 'stop start' })
    write('data/app.sqlite', 'tuesday')
    write('data/photos/album/second', 'second')
    fs.rmSync(at('data/photos/album/first'))

    expect(run('restore', backup.stdout.trim())).toMatchObject({ status: 0, calls: 'stop start' })
    expect(read('data/app.sqlite')).toBe('monday')
    expect(read('data/photos/album/first')).toBe('first')
    expect(read('data/photos/album/second')).toBe('second')
    expect(read(`${list('.').find((name) => name.startsWith('data.old'))}/app.sqlite`)).toBe('tuesday')
  })

  it('start the app again after a failed backup, and delete old archives only after a good one', async () => {
    const { at, write, run, list } = await createMachine()
    write('backups/old.tar', '')
    fs.utimesSync(at('backups/old.tar'), 0, 0)
    expect(run('backup', '', 'tar() { echo half > "$2"; return 2; }')).toMatchObject({ status: 2, calls: 'stop start' })
    expect(list('backups')).toEqual(['old.tar'])
    run('backup')
    expect(list('backups')).toEqual([expect.stringMatching(/^\d.*\.tar$/), 'photos'])
  })

  it('change nothing for an archive that is missing, cut off, or has damaged rooms', async () => {
    const { at, write, run, list } = await createMachine()
    write('data/rooms/rooms.mdb', 'damaged'.repeat(5_000))
    const damaged = run('backup').stdout.trim()
    fs.writeFileSync(at('cut.tar'), fs.readFileSync(damaged).subarray(0, 20_001))
    const before = list('.')
    for (const archive of ['', at('missing.tar'), at('cut.tar'), damaged]) {
      const { status, calls } = run('restore', archive)
      expect(status).toBeGreaterThan(0)
      expect(calls).toBe('')
      expect(list('.')).toEqual(before)
    }
  })
})
