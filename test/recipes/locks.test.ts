import { describe, expect, it, vi } from 'vitest'
import type { Lock } from '../../src/index.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { endings, Work } from './endings.js'
import { blockOf, failing, failure, itRunsEveryBlock, type RecipeStory, threeTabs } from './harness.js'

const manual = ['docs/guide/locks.md', 'docs/reference/locks.md']
const block = (quote: string) => blockOf(manual, quote)
const nothing = () => {}

async function heldNames(story: RecipeStory, tab: SimTab): Promise<string[]> {
  return (await story.settle(tab.page.room.locks.query())).held.map(({ name }) => name).sort()
}

describe.each([
  { quote: 'const saved', callback: 'edit', holds: ['paragraph-3'] },
  { quote: 'steal: true', callback: 'edit', holds: ['paragraph-3'] },
  { quote: 'maxHold', callback: 'write', holds: ['report'] },
  { quote: 'priority: 10', callback: 'print', holds: ['printer'] },
  { quote: 'rewriteAll', callback: 'rewriteAll', holds: ['doc/1'] },
  { quote: 'lock.upgrade', callback: 'rebuild', holds: ['index'] },
  { quote: 'lock.revoking', callback: 'edit', holds: ['paragraph-3'] },
  { quote: 'locks.revoke', callback: 'edit', holds: ['paragraph-3'] },
  { quote: 'DeadlockError', callback: 'transfer', holds: ['a', 'b'] },
])('the block with $quote', ({ quote, callback, holds }) => {
  it.each(endings)('holds its locks during the work, and none after %s', async (ending) => {
    const { story, a, b } = await threeTabs(quote + ending)
    const work = new Work()
    const given = { read: nothing, editOne: nothing, isStale: () => true, from: 'a', to: 'b', [callback]: work.run }
    const started = story.start(a, block(quote), given)
    await story.until(() => work.isBegun)
    expect(await heldNames(story, b)).toEqual(holds)
    await work.end(story, a, started, ending)
    expect(await heldNames(story, b)).toEqual([])
  })
})

it('joins, saves under the lock, and gives the result of the callback', async () => {
  const { story, a, b } = await threeTabs('plain')
  expect(await story.run(a, block('const saved'), { edit: () => 'edited' }, 'saved')).toBe('edited')
  expect(await story.settle(b.page.room.store.get('paragraph-3'))).toMatchObject({ value: 'edited' })
})

it('a callback that has lost its lock hears that, and saves nothing', async () => {
  const { story, a, b } = await threeTabs('late')
  const edit = vi.fn((signal: AbortSignal) => new Promise((resolve) => (signal.onabort = () => resolve('late'))))
  const started = story.start(a, block('const saved'), { edit })
  await story.until(() => edit.mock.calls.length > 0)
  await story.acquire(b, 'paragraph-3', { steal: true })
  await expect(story.end(started)).rejects.toMatchObject({ name: 'AbortError' })
  await story.pass(500)
  expect(edit).toHaveResolvedWith('late')
  expect(await story.settle(b.page.room.store.get('paragraph-3'))).toBeUndefined()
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

it('gives up after the time-out, and overtakes by priority', async () => {
  const { story, a, b, c } = await threeTabs('waiting')
  await story.acquire(a, 'report')
  await expect(story.run(b, block('maxHold'), { write: nothing })).rejects.toMatchObject({ code: 'lock-timeout' })
  await story.acquire(a, 'printer')
  const earlier = story.ask(b, 'printer')
  await story.pass(500)
  const print = vi.fn(() => earlier.at)
  const urgent = story.start(c, block('priority: 10'), { print })
  await story.pass(500)
  await story.reload(a)
  await story.end(urgent)
  expect(print).toHaveReturnedWith(null)
})

it.each([
  ['editor-1', 'doc'],
  ['requestAll', 'account-9'],
])('the block with %s waits for %s, until its page leaves or the holder reloads', async (quote, name) => {
  const { story, a, b, c } = await threeTabs(quote)
  await story.acquire(a, name)
  const [leaving, staying] = [story.start(b, block(quote)), story.start(c, block(quote))]
  await story.pass(500)
  expect(await heldNames(story, c)).toEqual([name])
  await story.leave(b)
  await expect(story.end(leaving)).rejects.toMatchObject({ code: 'room-left' })
  await story.reload(a)
  await story.end(staying)
  expect(await heldNames(story, c)).toEqual([])
})

it('of two readers that upgrade, one rebuilds and the other is refused', async () => {
  const { story, a, b } = await threeTabs('two upgrades')
  const rebuild = vi.fn()
  const both = [a, b].map((tab) =>
    story.start(tab, block('lock.upgrade'), { read: () => tab.page.thread.sleep(500), isStale: () => true, rebuild }),
  )
  await story.until(() => both.every(({ at }) => at !== null))
  expect(both.flatMap(({ error }) => error ?? [])).toMatchObject([{ code: 'deadlock' }])
  expect(rebuild).toHaveBeenCalledOnce()
})

it('asks a lock back from its holder, and never from the asking page', async () => {
  const { story, a, b } = await threeTabs('revoke')
  let finish = nothing
  const editing = new Promise<void>((resolve) => {
    finish = resolve
  })
  const holder = story.start(a, block('lock.revoking'), { edit: () => editing, saveAndFinish: finish })
  await story.pass(500)
  const states: string[] = []
  const edit = (lock: Lock) => b.page.thread.sleep(6_000).then(() => states.push(lock.state))
  await story.run(b, block('locks.revoke'), { edit })
  await story.end(holder)
  await story.run(b, block('locks.revoke'), { edit })
  expect(states).toEqual(['held', 'held'])
})

it('of two transfers in opposite order, one logs the cycle and the other goes on', async () => {
  const { story, a, b, c } = await threeTabs('deadlock')
  // Both pages get their first lock in the same entry, when this holder goes.
  await story.acquire(c, 'x')
  await story.acquire(c, 'y')
  const transfer = vi.fn()
  const one = story.start(a, block('DeadlockError'), { from: 'x', to: 'y', transfer })
  const other = story.start(b, block('DeadlockError'), { from: 'y', to: 'x', transfer })
  await story.pass(500)
  c.close()
  await story.end(one)
  await story.end(other)
  expect(transfer).toHaveBeenCalledOnce()
  expect(story.logged).toMatchObject([[[{ owner: 'job-1' }, { owner: 'job-1' }]]])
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

it('measures the locks of this page load', async () => {
  const { story, a } = await threeTabs('metrics')
  const waits = () => story.run(a, block('room.metrics'), {}, `names['paragraph-3']?.wait.count`)
  await story.acquire(a, 'paragraph-3')
  expect(await waits()).toBe(1)
  await story.reload(a)
  expect(await waits()).toBeUndefined()
})

itRunsEveryBlock(manual)
