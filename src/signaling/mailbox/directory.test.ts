import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { DirectoryStore } from './directory.js'
import { type Disk, nodeDisk } from './disk.js'
import { dayMs } from './limits.js'
import { type Copy, copyOf, newFolder, sha256 } from './test-mailbox.js'

const [box, otherBox] = [sha256('box'), sha256('other')]
const [old, next] = [copyOf('old', 5_000), copyOf('next', 6_000)]

async function open(folder: string, disk: Disk = nodeDisk): Promise<DirectoryStore> {
  const store = new DirectoryStore(folder, { unusedMs: 10 * dayMs, onProblem: expect.unreachable, disk })
  await store.open()
  onTestFinished(() => store.close())
  return store
}

function put(store: DirectoryStore, { id, bytes }: Copy): Promise<void> {
  return store.put(box, id, bytes, [old.id])
}

function age(path: string, days: number): void {
  const time = new Date(Date.now() - days * dayMs)
  utimesSync(path, time, time)
}

/** A real disk on which one step fails. It knows the names that no flush of their folder has followed. */
class FailingDisk {
  readonly disk: Disk
  stepsLeft = Number.POSITIVE_INFINITY
  #unflushed: string[] = []

  /** `isCrash`: all later steps fail too. */
  constructor(isCrash: boolean) {
    const watch =
      (name: string, step: (...args: unknown[]) => Promise<unknown>) => async (path: string, second: unknown) => {
        const left = this.stepsLeft--
        if (left === 0 && name === 'writeFlushed') writeFileSync(path, 'half')
        if (left === 0 || (isCrash && left < 0)) throw new Error('EIO')
        const made = name === 'rename' ? String(second) : name === 'makeFolder' && path
        if (made && !existsSync(made)) this.#unflushed.push(made)
        if (name === 'flushFolder') this.#unflushed = this.#unflushed.filter((one) => dirname(one) !== path)
        return step(path, second)
      }
    const steps = Object.entries(nodeDisk).map(([name, step]) => [name, watch(name, step)])
    this.disk = Object.fromEntries(steps)
  }

  /** The worst case: each removal has reached the disk, and no new name that was not flushed. */
  losePower(): void {
    for (const path of this.#unflushed) rmSync(path, { recursive: true, force: true })
  }
}

describe.each(['an error', 'a kill', 'a loss of power'])('[X5] %s at each step of a put', (fault) => {
  test.each<[string, Copy | null]>([
    ['a new box', null],
    ['a box with an older copy', old],
    ['a box with the same copy', next],
  ])(
    'leaves only whole copies in %s, and loses none that was confirmed',
    async (_, before) => {
      let step = 0
      for (let isConfirmed = false; !isConfirmed; step++) {
        const [folder, failing] = [newFolder(), new FailingDisk(fault !== 'an error')]
        const store = await open(folder, failing.disk)
        if (before) await put(store, before)
        failing.stepsLeft = step
        isConfirmed = await put(store, next).then(
          () => true,
          () => false,
        )
        failing.stepsLeft = Number.POSITIVE_INFINITY
        if (fault === 'a loss of power') failing.losePower()

        const after = fault === 'an error' ? store : await open(folder)
        const ids = await after.list(box)
        for (const id of ids) expect(sha256((await after.get(box, id)) ?? '')).toBe(id)
        if (before) expect(ids).not.toEqual([])
        if (isConfirmed) expect(ids).toEqual([next.id])
        await put(after, next)
        expect([after.bytes, await after.list(box)]).toEqual([4_096 + 6_000, [next.id]])
      }
      expect(step).toBeGreaterThan(4)
    },
    30_000,
  )
})

describe('[X5] the order of arrival', () => {
  const [a, b, c] = [old, next, copyOf('third')].sort((x, y) => (x.id < y.id ? 1 : -1)) as [Copy, Copy, Copy]
  const add = (store: DirectoryStore, { id, bytes }: Copy): Promise<void> => store.put(box, id, bytes, [])

  test('outlives a restore that gives the files other times', async () => {
    const folder = newFolder()
    const store = await open(folder)
    for (const copy of [a, b, c]) await add(store, copy)
    for (const [days, { id }] of [a, b, c].entries()) age(join(folder, box, id), days)
    expect(await (await open(folder)).list(box)).toEqual([a.id, b.id, c.id])
  })

  test.each([
    ['CRLF', '\r\n'],
    ['trailing spaces', ' \t\n'],
  ])('outlives an editor that gives its file %s', async (_, lineEnd) => {
    const folder = newFolder()
    const store = await open(folder)
    for (const copy of [a, b, c]) await add(store, copy)
    for (const [days, { id }] of [a, b, c].entries()) age(join(folder, box, id), days)
    const file = join(folder, box, 'order')
    writeFileSync(file, readFileSync(file, 'utf8').replaceAll('\n', lineEnd))
    expect(await (await open(folder)).list(box)).toEqual([a.id, b.id, c.id])
  })

  test('goes by the time of the files that a server of 0.11.0 has written, before and after an upgrade', async () => {
    const folder = newFolder()
    const writeAsReleased = ({ id, bytes }: Copy, days: number): void => {
      mkdirSync(join(folder, box), { recursive: true })
      writeFileSync(join(folder, box, id), bytes)
      age(join(folder, box, id), days)
    }
    writeAsReleased(a, 2)
    writeAsReleased(b, 1)
    const store = await open(folder)
    expect(await store.list(box)).toEqual([a.id, b.id])
    await add(store, a)
    writeAsReleased(c, 3)
    expect(await store.list(box)).toEqual([a.id, b.id, c.id])
  })

  test('outlives a loss of power at each step of a put', async () => {
    for (let step = 0, isConfirmed = false; !isConfirmed; step++) {
      const [folder, failing] = [newFolder(), new FailingDisk(true)]
      const store = await open(folder, failing.disk)
      for (const copy of [a, b]) await add(store, copy)
      age(join(folder, box, b.id), 1)
      failing.stepsLeft = step
      isConfirmed = await add(store, c).then(
        () => true,
        () => false,
      )
      failing.losePower()
      const ids = await (await open(folder)).list(box)
      expect(ids).toEqual([a.id, b.id, c.id].slice(0, isConfirmed ? 3 : Math.max(2, ids.length)))
    }
  })
})

test('[X5] no listing reads a folder while a put changes it', async () => {
  let isChanging = false
  let listing: Promise<string[]> | undefined
  const store: DirectoryStore = await open(newFolder(), {
    ...nodeDisk,
    names: async (folder) => (isChanging ? [] : nodeDisk.names(folder)),
    async rename(from, to) {
      isChanging = true
      listing = store.list(box)
      await nodeDisk.rename(from, to)
      isChanging = false
    },
  })
  await put(store, old)
  await put(store, next)
  expect(await listing).toEqual([next.id])
})

test('[X5] a sweep ends old temporary files, and counts the rest', async () => {
  const folder = newFolder()
  await put(await open(folder), next)
  const [left, young] = [`${'0'.repeat(36)}.tmp`, `${'1'.repeat(36)}.tmp`]
  for (const file of [join(box, left), join(box, young), 'notes.txt']) writeFileSync(join(folder, file), 'text')
  for (const path of [join(box, left), 'notes.txt']) age(join(folder, path), 11)

  const restarted = await open(folder)
  await restarted.sweep()
  expect(readdirSync(folder)).toEqual(expect.arrayContaining([box, 'notes.txt']))
  expect(readdirSync(join(folder, box)).sort()).toEqual([young, next.id].sort())
  expect(restarted.bytes).toBe(4_096 + 6_000)
  rmSync(join(folder, box), { recursive: true })
  await restarted.sweep()
  expect(restarted.bytes).toBe(0)
})

describe('[X5] a box is unused only while the server runs', () => {
  beforeEach(() => void vi.useFakeTimers({ toFake: ['performance', 'Date'] }))
  afterEach(() => void vi.useRealTimers())

  async function fill(): Promise<string> {
    const folder = newFolder()
    const store = await open(folder)
    await Promise.all([put(store, next), store.put(otherBox, old.id, old.bytes, [])])
    await store.close()
    return folder
  }

  /** Runs a server for so many days. Resolves with the lines that it has logged. */
  async function run(
    folder: string,
    days: number,
    use?: (store: DirectoryStore) => Promise<unknown>,
  ): Promise<string[]> {
    const lines: string[] = []
    const store = new DirectoryStore(folder, { unusedMs: 10 * dayMs, onProblem: (line) => lines.push(line) })
    await store.open()
    await store.sweep()
    vi.advanceTimersByTime(days * dayMs)
    await use?.(store)
    await store.sweep()
    await store.close()
    return lines
  }

  const boxesIn = (folder: string): string[] => [box, otherBox].filter((name) => existsSync(join(folder, name)))

  test.each<[string, (folder: string) => void]>([
    ['its folder has an old date', (folder) => age(join(folder, box), 15_000)],
    ['the clock is a year ahead, or the backup a year old', () => vi.setSystemTime(Date.now() + 400 * dayMs)],
    [
      'the note of its use is damaged',
      (folder) => writeFileSync(join(folder, 'usage.json'), '{"ranMs":1e99,"boxes":7}'),
    ],
  ])('so it stays if %s', async (_, happen) => {
    const folder = await fill()
    await run(folder, 6)
    happen(folder)
    expect([await run(folder, 3), boxesIn(folder)]).toEqual([[], [box, otherBox]])
  })

  test('so the runs add up, a use begins the count anew, and the deletion is logged', async () => {
    const folder = await fill()
    await run(folder, 6, (store) => store.list(box))
    expect(await run(folder, 6)).toEqual([expect.stringContaining(otherBox)])
    expect(boxesIn(folder)).toEqual([box])
  })

  test('and a use counts that a crash or a server of 0.11.0 has not noted', async () => {
    const folder = await fill()
    await run(folder, 6)
    age(join(folder, box), 1)
    await run(folder, 6)
    expect(boxesIn(folder)).toEqual([box])
  })
})
