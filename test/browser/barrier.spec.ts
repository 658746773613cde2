import type { Party, Passed } from '../../src/index.js'
import { expect, type Meeting, onlyInAll, type Tab, test, unless, until } from './kit.js'

declare global {
  interface Window {
    party: Party<string | undefined>
    /** What its last arrival has come to; null while it waits. */
    passed: Passed<string | undefined> | Error | null
  }
}

interface Options {
  readonly name: string
  readonly parties: number
  readonly timeout?: number
}

/** The page takes part from now on: the phase that it works on. */
function join(tab: Tab, { name, ...options }: Options): Promise<number> {
  return tab.page.evaluate(
    async ({ name, options }) => {
      window.party = await window.kit.room.barrier(name, options).join()
      return window.party.phase
    },
    { name, options },
  )
}

/** Arrives, and goes on with its work. */
function arrive({ page }: Tab): Promise<void> {
  return page.evaluate(() => {
    window.passed = null
    window.party.arrive().then(
      (passed) => {
        window.passed = passed
      },
      (error: Error) => {
        window.passed = error
      },
    )
  })
}

/** The error by its name. */
function outcome({ page }: Tab): Promise<Passed<string | undefined> | string | null> {
  return page.evaluate(() => (window.passed instanceof Error ? window.passed.name : window.passed))
}

/** All of them hear the same of the phase. */
async function allPass(tabs: readonly Tab[], phase: number, arrived: readonly Tab[] = tabs): Promise<void> {
  for (const tab of tabs) await until(`phase ${phase} has passed`, async () => (await outcome(tab)) !== null)
  const verdicts = await Promise.all(tabs.map(outcome))
  const ids = arrived.map(({ peerId }) => peerId).sort()
  for (const verdict of verdicts) {
    if (verdict === null || typeof verdict === 'string') throw new Error(`phase ${phase}: ${verdict}`)
    expect({ ...verdict, arrived: [...verdict.arrived].sort() }).toMatchObject({ phase, arrived: ids, late: false })
  }
  expect(await Promise.all(tabs.map(({ page }) => page.evaluate(() => window.party.phase)))).toEqual(
    tabs.map(() => phase + 1),
  )
}

for (const meeting of ['one browser', 'three browsers'] satisfies Meeting[]) {
  test(
    `${meeting}: a phase passes with the last arrival, and goes on without a tab that closes, crashes or reloads`,
    unless(meeting === 'three browsers'),
    async ({ meet }) => {
      const meadow = await meet(meeting, { timing: { lease: 2_000 } })
      const tabs = [...(await meadow.openAll(3)), await meadow.open(), await meadow.open()]
      const [a, b, c, closed, crashed] = tabs as [Tab, Tab, Tab, Tab, Tab]
      for (const tab of tabs) expect(await join(tab, { name: 'turn', parties: 2 })).toBe(1)
      for (const tab of tabs.slice(1)) await arrive(tab)
      expect(await outcome(b)).toBeNull()
      await arrive(a)
      await allPass(tabs, 1)

      const left = [a, b, c]
      for (const tab of left) await arrive(tab)
      expect(await outcome(a)).toBeNull()
      await closed.close()
      await crashed.crash()
      await allPass(left, 2)

      for (const tab of [a, b]) await arrive(tab)
      await c.reload(meadow.room, meadow.options)
      await allPass([a, b], 3)
      expect(await join(c, { name: 'turn', parties: 2 })).toBe(4)
      for (const tab of left) await arrive(tab)
      await allPass(left, 4)
    },
  )
}

test(
  'a phase breaks at its time-out for those that were there, and the missing one comes late',
  onlyInAll,
  async ({ share }) => {
    const meadow = await share('one browser')
    const tabs = await meadow.openAll(3)
    const [a, b, missing] = tabs as [Tab, Tab, Tab]
    for (const tab of tabs) await join(tab, { name: 'slow', parties: 3, timeout: 500 })
    for (const tab of [a, b]) await arrive(tab)
    for (const tab of [a, b]) await until('it broke', async () => (await outcome(tab)) === 'BarrierBrokenError')
    for (const tab of tabs) await arrive(tab)
    await allPass(tabs, 1)
    for (const tab of tabs) await tab.page.evaluate(() => window.party.release())

    for (const tab of tabs) await join(tab, { name: 'patient', parties: 2, timeout: 500 })
    for (const tab of [a, b]) await arrive(tab)
    await allPass([a, b], 1)
    const written = await missing.page.evaluate(() =>
      window.kit.outcome(() => window.kit.room.store.set('turn/1', 'late', { fence: window.party })),
    )
    expect(written).toMatchObject({ ok: false, name: 'StaleFenceError' })
    await arrive(missing)
    await until('it hears that it is late', async () => (await outcome(missing)) !== null)
    expect(await outcome(missing)).toMatchObject({ phase: 1, late: true })
    for (const tab of tabs) await arrive(tab)
    await allPass(tabs, 2)
  },
)

test(
  'wait() resolves in all tabs when the last one is there; stages have their names',
  onlyInAll,
  async ({ share }) => {
    const meadow = await share('one browser')
    const tabs = await meadow.openAll(3)
    const waits = tabs.map(({ page }) =>
      page.evaluate(async () => (await window.kit.room.barrier('start', { parties: 3 }).wait()).arrived.length),
    )
    expect(await Promise.all(waits)).toEqual([3, 3, 3])
    const stages = tabs.map(({ page }) =>
      page.evaluate(async () => {
        const party = await window.kit.room.pipeline('epoch', ['train', 'average'], { parties: 3 }).join()
        const seen = []
        for (let i = 0; i < 4; i += 1) {
          seen.push(party.stage)
          await party.arrive()
        }
        return seen.join()
      }),
    )
    expect(await Promise.all(stages)).toEqual(stages.map(() => 'train,average,train,average'))
  },
)

test('errors in a tab: what the platform throws, and what the room refuses', unless(true), async ({ share }) => {
  const meadow = await share('one browser')
  const [tab, other] = await meadow.openAll(3)
  if (!tab || !other) throw new Error('two tabs')
  await other.page.evaluate(async () => {
    window.party = await window.kit.room.pipeline('steps', ['one', 'two'], { parties: 2 }).join()
  })
  const outcomes = await tab.page.evaluate(async () => {
    const { room, outcome } = window.kit
    const lost = await room.barrier('lost', { parties: 2 }).join()
    await lost.release()
    const attempts: (() => unknown)[] = [
      () => room.barrier('x', { parties: 0 }),
      () => room.barrier('x', { parties: 300 }),
      () => room.barrier('x', { parties: 2, threshold: 1.5 }),
      () => room.barrier('x', {} as { parties: number }),
      () => room.pipeline('x', ['a', 'a'], { parties: 2 }),
      () => room.barrier('x', { parties: 2 }).wait({ signal: AbortSignal.timeout(50) }),
      () => room.pipeline('steps', ['one', 'three'], { parties: 2 }).join(),
      () => lost.arrive(),
      async () => {
        for (let i = 0; i < 65; i += 1) await room.barrier(`many ${i}`, { parties: 2 }).join()
      },
    ]
    const names = []
    for (const run of attempts) {
      const told = await outcome(run)
      names.push(told.ok ? 'done' : (told.code ?? told.name))
    }
    return names
  })
  expect(outcomes).toEqual([
    'RangeError',
    'RangeError',
    'RangeError',
    'TypeError',
    'TypeError',
    'TimeoutError',
    'conflict',
    'InvalidStateError',
    'limit-exceeded',
  ])
})
