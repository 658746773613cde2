/** `comity restore`, and the scripts of `deploy` that back up and restore a team's app. */
import { execFileSync, spawnSync } from 'node:child_process'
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
  const scriptOf = (name: string) =>
    fs
      .readFileSync(join(root, `deploy/comity-app-${name}`), 'utf8')
      .replaceAll('/var/lib/comity-app', at('data'))
      .replaceAll('/var/backups/comity-app', at('backups'))
      .replace('/opt/comity-app/node_modules/comity/deploy', at('deploy'))
      .replace('/opt/comity-app/node_modules/.bin/comity', join(program.folder, 'comity.mjs'))
  /** Runs a statement in the app's database, and returns the first column. */
  function sql(statement: string, data = 'data'): string {
    const code =
      'import sqlite3, sys\nfor row in sqlite3.connect(sys.argv[1], isolation_level=None).execute(sys.argv[2]): print(row[0])'
    return execFileSync('python3', ['-c', code, at(`${data}/app.sqlite`), statement], { encoding: 'utf8' }).trim()
  }
  /** An archive without a check, as release 0.7.0 writes it. */
  function archive(): string {
    fs.mkdirSync(at('earlier/photos'), { recursive: true })
    execFileSync('tar', ['-cf', at('earlier/a.tar'), '-C', at('data'), '--exclude=./photos', '.'])
    return at('earlier/a.tar')
  }
  function run(name: 'backup' | 'restore', argument = '', fault = '') {
    write('deploy/comity-app-prepare', scriptOf('prepare'))
    const script = scriptOf(name)
    const doubles = `systemctl() { [ $1 = is-active ] && echo active || echo -n "$1 " >> ${at('calls')}; }; chown() { :; }`
    write('calls', '')
    const result = spawnSync('bash', ['-c', [doubles, fault, script].join('\n'), name, argument], { encoding: 'utf8' })
    return { ...result, calls: read('calls').trim() }
  }
  const rooms = await Directory.open(at('data/rooms'))
  const key = ['room', 'plans', 'document']
  await rooms.transact(key, (records) => records.put(key, 'typed text'))
  await rooms.close()
  write('data/rooms/signaling.json', '{"comitySignaling":1,"rooms":[]}')
  sql("CREATE TABLE user AS SELECT 'monday' AS name")
  write('data/photos/album/first', 'first')
  return { at, read, write, run, sql, archive, list: (path: string) => fs.readdirSync(at(path)).sort() }
}

type Machine = Awaited<ReturnType<typeof createMachine>>

function change(file: string, edit: (bytes: Buffer) => unknown): void {
  const bytes = fs.readFileSync(file)
  edit(bytes)
  fs.writeFileSync(file, bytes)
}

const faults: [string, string, (machine: Machine) => unknown][] = [
  ['no account', 'empty app', ({ sql }) => sql('DELETE FROM user')],
  [
    'a wrong page of accounts',
    'app.sqlite is damaged',
    ({ at }) => change(at('data/app.sqlite'), (bytes) => bytes.fill(7, 4_096)),
  ],
  ['emptied accounts', 'app.sqlite is damaged', ({ write }) => write('data/app.sqlite', '')],
  ['emptied removals', 'signaling.json is damaged', ({ write }) => write('data/rooms/signaling.json', '')],
  ['emptied rooms', 'rooms.mdb is damaged', ({ write }) => write('data/rooms/rooms.mdb', '')],
  ['overwritten rooms', 'no valid header', ({ write }) => write('data/rooms/rooms.mdb', 'damaged'.repeat(5_000))],
]

describe.runIf(process.platform === 'linux')('the scripts', () => {
  it('bring back the accounts and a lost photo, and keep newer photos and the replaced data', async () => {
    const { at, read, write, run, sql, list } = await createMachine()
    write('backups/photos/album/first', 'fi')
    const backup = run('backup')
    expect(backup).toMatchObject({ status: 0, calls: 'stop start' })
    sql("UPDATE user SET name = 'tuesday'")
    write('data/photos/album/second', 'second')
    fs.rmSync(at('data/photos/album/first'))

    expect(run('restore', backup.stdout.trim())).toMatchObject({ status: 0, calls: 'stop start' })
    expect(sql('SELECT name FROM user')).toBe('monday')
    expect(read('data/photos/album/first')).toBe('first')
    expect(read('data/photos/album/second')).toBe('second')
    expect(
      sql(
        'SELECT name FROM user',
        list('.').find((name) => name.startsWith('data.old')),
      ),
    ).toBe('tuesday')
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

  it.each(faults)('neither archive nor restore an app with %s, and keep older archives', async (_, cause, damage) => {
    const machine = await createMachine()
    const { at, write, run, archive, list } = machine
    write('backups/old.tar', '')
    fs.utimesSync(at('backups/old.tar'), 0, 0)
    damage(machine)
    const stderr = expect.stringContaining(cause)
    expect(run('backup')).toMatchObject({ status: 1, stderr, calls: 'stop start' })
    expect(list('backups')).toEqual(['old.tar', 'photos', 'refused'])
    expect(run('restore', archive())).toMatchObject({ status: 1, stderr, calls: '' })
  })

  it('count no copy with a damaged document as an archive, but restore it if asked', async () => {
    const { at, run } = await createMachine()
    change(at('data/rooms/rooms.mdb'), (bytes) => {
      while (bytes.includes('typed text')) bytes.write('wrong', bytes.indexOf('typed text'))
    })
    expect(run('backup')).toMatchObject({ status: 1, stderr: expect.stringContaining('wrong checksum') })
    expect(run('restore', at('backups/refused'))).toMatchObject({ status: 0, calls: 'stop start' })
  })

  it('go on if the app deletes a photo during the backup', async () => {
    const { at, run } = await createMachine()
    expect(
      run('backup', '', `cut() { command cut "$@" > ${at('names')}; rm -r photos/album; cat ${at('names')}; }`).status,
    ).toBe(0)
  })

  it('change nothing for an archive that is missing, cut off, or has damaged rooms', async () => {
    const { at, write, run, list } = await createMachine()
    write('data/rooms/rooms.mdb', 'damaged'.repeat(5_000))
    run('backup')
    const damaged = at('backups/refused')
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
