import { describe, expect, it, vi } from 'vitest'
import type { Lock } from '../../src/index.js'
import { StaleFenceError } from '../../src/index.js'
import { startOffice } from '../../src/keeper/test-serving.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, isThorough } from '../thorough.js'
import { endings, Work } from './endings.js'
import { blankPage, blockOf, evaluate, failing, failure, itRunsEveryBlock, RecipeStory, threeTabs } from './harness.js'
import { outage, takeTurnsThroughOutage, waiterOutages } from './outages.js'

const manual = ['docs/guide/locks.md', 'docs/reference/locks.md']
const block = (quote: string) => blockOf(manual, quote)
const nothing = () => {}

async function heldNames(story: RecipeStory, tab: SimTab): Promise<string[]> {
  return (await story.settle(tab.page.room.locks.query())).held.map(({ name }) => name).sort()
}

describe.each([
  { quote: 'steal: true', callback: 'edit', holds: ['paragraph-3'] },
  { quote: 'lockDelay', callback: 'write', holds: ['report'] },
])('the block with $quote', ({ quote, callback, holds }) => {
  it.each(everyNth(endings, 4, 1))('holds its locks during the work, and none after %s', async (ending) => {
    const { story, a, b } = await threeTabs(quote + ending)
    const work = new Work()
    const started = story.start(a, block(quote), { read: nothing, [callback]: work.run })
    await story.until(() => work.isBegun)
    expect(await heldNames(story, b)).toEqual(holds)
    await work.end(story, a, started, ending)
    expect(await heldNames(story, b)).toEqual([])
  })
})

it('one page has the pen, the next one gets it when that page leaves, and is told when it loses it', async () => {
  const { story, a, b, c } = await threeTabs('pen')
  async function open(tab: SimTab) {
    const document = blankPage()
    await story.run(tab, block('the pen'), { document })
    await story.pass(1_000)
    return (text: string) => document.body.textContent.includes(text)
  }
  const [annSees, benSees] = [await open(a), await open(b)]
  expect([annSees('you have the pen'), benSees('you have the pen')]).toEqual([true, false])
  await story.leave(a)
  await story.until(() => benSees('you have the pen'))
  await story.acquire(c, 'pen', { steal: true })
  await story.until(() => benSees('You have lost it'))
})

it.each([false, true])('a fenced write counts only while its lock is held (stolen: %s)', async (isStolen) => {
  const { story, a, b } = await threeTabs('late')
  const summarize = () => a.page.thread.sleep(2_000).then(() => 'Agreed')
  story.start(a, block('summarize()'), { summarize })
  await story.pass(1_000)
  if (isStolen) await story.acquire(b, 'summary', { steal: true })
  await story.pass(3_000)
  expect((await story.settle(b.page.room.store.get('report/summary')))?.value).toBe(isStolen ? undefined : 'Agreed')
})

it('each variant of a request runs its callback, and leaves nothing held', async () => {
  const { story, a } = await threeTabs('variants')
  const edit = vi.fn()
  expect(await story.run(a, block('steal: true'), { edit, read: nothing }, 'held')).toEqual([])
  expect(edit).toHaveBeenCalledTimes(3)
})

it.each(['stolen', 'left'])('a handle stops the editing for the reason %s', async (reason) => {
  const { story, a, b } = await threeTabs(reason)
  const [stopEditing, show, work] = [vi.fn(), vi.fn(), new Work()]
  story.start(a, block('assertHeld'), { stopEditing, show, work }, 'await work.run()')
  await story.until(() => work.isBegun)
  await (reason === 'left' ? story.leave(a) : story.acquire(b, 'paragraph-3', { steal: true }))
  await story.pass(500)
  expect(stopEditing.mock.calls).toMatchObject([[{ reason }]])
  expect(show).toHaveBeenLastCalledWith(reason === 'left' ? 'released' : 'lost')
})

it('the token rises over a reload, and the old one writes nothing', async () => {
  const { story, a } = await threeTabs('token')
  const sent: number[] = []
  const fetch = (_url: string, { headers }: { headers: Record<string, string> }) =>
    sent.push(Number(headers['x-token']))
  const save = (lock: Pick<Lock, 'name' | 'token'>) => story.run(a, block('x-token'), { lock, fetch, text: 'text' })
  const old = await story.acquire(a, 'paragraph-3')
  await save(old)
  await story.reload(a)
  const lock = await story.acquire(a, 'paragraph-3')
  await save(lock)
  await expect(save({ name: old.name, token: old.token })).rejects.toMatchObject({ code: 'stale-fence' })
  expect(sent).toEqual([old.token, lock.token])
  expect(lock.token).toBeGreaterThan(old.token)
})

it('gives up after the time-out', async () => {
  const { story, a, b } = await threeTabs('waiting')
  await story.acquire(a, 'report')
  await expect(story.run(b, block('lockDelay'), { write: nothing })).rejects.toMatchObject({ code: 'lock-timeout' })
})

describe('taking over', () => {
  const name = 'paragraph-3'
  const calls = {
    takeOver: 'takeOver(name)',
    waitForTurn: 'waitForTurn(name)',
    request: 'room.locks.request(name, editAndSave)',
  }

  /** Four browsers. Ann edits, and Cy waits. Each editor adds its name to the text that it finds. */
  async function office(seed: string, wait: keyof typeof calls = 'request') {
    const story = new RecipeStory(seed, { registrar: true })
    const [ann, ben, cy, dan] = (await story.open(1, 1, 1, 1)) as [SimTab, SimTab, SimTab, SimTab]
    const editors: string[] = []
    let finish = nothing
    const start = (tab: SimTab, person: string, call: keyof typeof calls) => {
      const edit = async (signal: AbortSignal) => {
        const found = await tab.page.room.store.get(name)
        editors.push(person)
        await new Promise<void>((resolve) => {
          finish = resolve
          signal.onabort = () => resolve()
          if (signal.aborted) resolve()
        })
        return `${found?.value ?? ''}${person} `
      }
      return story.start(tab, block('takeOver'), { edit, name }, `await ${calls[call]}`)
    }
    const ofAnn = start(ann, 'Ann', wait)
    await story.until(() => editors.length === 1)
    const ofCy = start(cy, 'Cy', wait)
    await story.pass(1_000)
    /** Lets each editor after Ann finish, and resolves with the text after Cy's turn. */
    const finalText = async () => {
      await story.until(() => editors.length > 1, 30_000)
      for (let turn = 0; turn < 10 && ofCy.at === null; turn++) {
        await story.pass(1_000)
        finish()
      }
      await story.end(ofCy)
      return (await story.settle(cy.page.room.store.get(name)))?.value
    }
    return { story, ann, ben, cy, dan, start, ofAnn, finalText }
  }

  it.each(isThorough ? [0, 1, 2, 3, 5, 8, 12, 20, 30, 50, 80, 120, 200] : [30])(
    'Ann saves and Ben is next, if his network fails for 2 s after %i ms',
    async (after) => {
      const { story, ann, ben, cy, dan, start, finalText } = await office(`over ${after}`)
      start(ben, 'Ben', 'takeOver')
      await story.pass(after)
      await outage(story, ben, [ann, cy, dan], 2_000, true)
      expect(await finalText()).toBe('Ann Ben Cy ')
    },
  )

  it.runIf(isThorough)(
    'Dan takes over from Ben, although Cy has waited for more than 1,000 s',
    { timeout: 120_000 },
    async () => {
      const { story, ben, dan, start, finalText } = await office('lunch', 'waitForTurn')
      const ofBen = start(ben, 'Ben', 'takeOver')
      await story.pass(1_010_000)
      expect(ofBen.at).toBeNull()
      start(dan, 'Dan', 'takeOver')
      expect(await finalText()).toBe('Ann Ben Dan Cy ')
    },
  )

  it.each(
    everyNth(
      [
        [7_000, 'Ann Ben Cy '],
        [20_000, 'Ben Cy '],
      ] as const,
      2,
    ),
  )('Ben is next if Ann is frozen for %i ms', async (ms, text) => {
    const { story, ann, ben, start, ofAnn, finalText } = await office(`frozen ${ms}`)
    ann.freeze(ms)
    start(ben, 'Ben', 'takeOver')
    await story.until(() => ofAnn.at !== null, 30_000)
    expect(await finalText()).toBe(text)
    expect(ofAnn.error === undefined).toBe(text.includes('Ann'))
  })

  it.each(isThorough ? [0, 10, 20, 40, 60, 80, 100, 130, 160, 200, 300] : [0])(
    'Ben and Dan take over %i ms apart, and both save before Cy',
    async (apart) => {
      const { story, ben, dan, start, finalText } = await office(`both ${apart}`)
      start(ben, 'Ben', 'takeOver')
      await story.pass(apart)
      start(dan, 'Dan', 'takeOver')
      expect(await finalText()).toMatch(/^Ann (Ben Dan|Dan Ben) Cy $/)
    },
  )

  describe.each(['takeOver', 'waitForTurn'])('%s of a free lock', (call) => {
    it.each(everyNth(endings, 4, 3))('holds it beyond the grace period, and nothing after %s', async (ending) => {
      const { story, a, b } = await threeTabs(call + ending)
      const work = new Work()
      const edit = () => work.run().then(() => 'text')
      const started = story.start(a, block('takeOver'), { edit }, `await ${call}('${name}')`)
      await story.pass(6_000)
      expect(await heldNames(story, b)).toContain(name)
      await work.end(story, a, started, ending)
      expect(await heldNames(story, b)).toEqual([])
    })
  })
})

describe('a variable under a lock', () => {
  /** A lock does not order variables. So each holder marks its turn, and the next one waits for that mark. */
  const text = `
    const list = room.variable<string[]>('list', { initial: [] })
    const turn = room.variable('list/turn', { initial: 0, conflict: { merge: (a, b) => Math.max(a, b) } })
    await list.loaded

    await room.locks.request('list', { maxHold: 30_000 }, async (lock) => {
      const last = Number((await room.store.get('list/turn'))?.value ?? 0)
      for await (const seen of turn) if (seen >= last) break
      await lock.verify()
      await list.set([...list.current, item])
      await turn.set(lock.token, { acks: 'majority' })
      await room.store.set('list/turn', lock.token, { fence: lock })
    })
  `
  const inTurn = { at: 'a variable under a lock', text, extension: 'ts' } as const

  it.each(isThorough ? waiterOutages : waiterOutages.slice(-1))(
    'has the last item for a waiter that was offline for $ms ms, seed $seed',
    async (plan) => {
      const story = new RecipeStory(`variable ${plan.seed}`, { registrar: true })
      const add = async (tab: SimTab, item: string) => {
        await story.settle(tab.page.room.variable('list').loaded)
        return () => story.start(tab, inTurn, { item }, 'list.current')
      }
      expect(await takeTurnsThroughOutage(story, 'list', plan, add)).toEqual(['Ben', 'Cy'])
    },
  )

  it('goes on after a reload of all pages', async () => {
    const { story, a, b, c } = await threeTabs('marks')
    await story.run(a, inTurn, { item: 'first' })
    await story.reload(a, b, c)
    expect(await story.run(b, inTurn, { item: 'second' }, 'list.current')).toEqual(['first', 'second'])
  })

  it.runIf(isThorough)('rejects if the mark does not come, and changes nothing when it comes later', async () => {
    const { story, a, b } = await threeTabs('no mark')
    await story.settle(a.page.room.store.set('list/turn', 7))
    await expect(story.run(b, inTurn, { item: 'late' })).rejects.toMatchObject({ reason: 'expired' })
    await story.settle(a.page.room.variable('list/turn').set(7))
    await story.pass(1_000)
    expect(await story.run(a, inTurn, { item: 'next' }, 'list.current')).toEqual(['next'])
  })
})

it('observes and watches from the present holder on, after a reload and until leave()', async () => {
  const { story, a, b } = await threeTabs('observing')
  await story.acquire(a, 'paragraph-3')
  const lock = await story.acquire(a, 'doc/1')
  await expect(story.run(b, block('locks.watch'), { show: nothing, log: failing() })).rejects.toBe(failure)
  b.reload()
  const [show, log] = [vi.fn(), vi.fn()]
  const started = story.start(b, block('locks.watch'), { show, log })
  await story.until(() => log.mock.calls.length > 0)
  await story.settle(lock.release())
  await story.pass(500)
  await story.leave(b)
  await story.end(started)
  expect(show.mock.calls).toEqual([[a.page.peerId, [], 'none']])
  expect(log.mock.calls.map(([type, name]) => `${type} ${name}`)).toEqual(['granted doc/1', 'released doc/1'])
})

it("has a keeper's route that refuses a former holder at once, and outlives a huge token", async () => {
  type Save = (address: string, token: number, text: string) => Promise<unknown>
  const { server, found, edit } = await startOffice()
  const { address } = await found()
  const { room } = await edit(address)
  const save = await evaluate<Save>(block('function saveSummary'), { server }, 'saveSummary')
  const former = await room.locks.request('summary', (lock) => lock.token)
  await room.locks.request('summary', async ({ token }) => {
    for (const wrong of [former, Number.MAX_SAFE_INTEGER])
      await expect(save(address, wrong, 'wrong')).rejects.toThrow(StaleFenceError)
    await save(address, token, 'right')
  })
  expect(await room.store.get('summary')).toMatchObject({ value: 'right' })
})

it('has a fence that refuses a former holder once the next has written, also after a restart', async () => {
  type Write = (name: string, token: number, text: string) => void
  let disk: unknown = null
  const save = (saved: unknown): void => {
    disk = JSON.parse(JSON.stringify(saved))
  }
  const start = () => evaluate<Write>(block('fence.admit'), { saved: disk, save }, 'write')
  const write = await start()
  write('doc', 8, 'new')
  for (const late of [write, await start()]) expect(() => late('doc', 7, 'old')).toThrow(StaleFenceError)
  expect(disk).toMatchObject({ text: 'new' })
})

itRunsEveryBlock(manual)
