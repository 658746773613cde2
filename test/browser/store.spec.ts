import { expect, onlyInAll, type Tab, test } from './kit.js'

test('compareAndSet in a tab: what is not there, what is, and what only looks like it', async ({ share }) => {
  const meadow = await share('three browsers')
  const [tab] = await meadow.openAll(3)
  if (!tab) throw new Error('three tabs')
  const answers = await tab.page.evaluate(async () => {
    const { store } = window.kit.room
    const answers: unknown[] = []
    const note = async (answer: Promise<unknown>) => answers.push(await answer)
    await note(store.compareAndSet('k', { value: undefined }, 'never'))
    await note(store.compareAndSet('k', { revision: 0 }, undefined))
    await note(store.compareAndSet('k', { revision: 0 }, 'never'))
    await note(store.compareAndSet('k', { value: undefined }, { a: 1, b: new Map([['x', [2n]]]) }))
    await note(store.compareAndSet('k', { value: { a: 1, b: [] } }, 'never'))
    await note(store.compareAndSet('k', { value: { b: new Map([['x', [2n]]]), a: 1 } }, 'last'))
    const found = await store.get('k')
    await store.delete('k')
    await note(store.compareAndSet('k', { revision: found?.revision ?? 0 }, 'never'))
    await note(store.get('k'))
    return [...answers, found?.value]
  })
  expect(answers).toEqual([false, true, false, true, false, true, false, undefined, 'last'])
})

test(
  'a follower writes 8 MiB at once, all of it is stored, and the lock it holds stays',
  onlyInAll,
  async ({ share }) => {
    const meadow = await share('three browsers')
    const tabs = await meadow.openAll(3)
    const { leader, others } = await meadow.split(tabs)
    const [writer] = others as [Tab, Tab]
    expect(await writer.acquire('mine')).toMatchObject({ ok: true })
    const failed = await writer.page.evaluate(async () => {
      const { kit } = window
      const write = (_: unknown, i: number) =>
        kit.outcome(() => kit.room.store.set(`large/${i}`, crypto.getRandomValues(new Uint8Array(65_000))))
      const outcomes = await Promise.all(Array.from({ length: 128 }, write))
      return outcomes.filter((outcome) => !outcome.ok)
    })
    expect(failed).toEqual([])
    expect(await writer.lockState('mine')).toBe('held')
    const stored = leader.page.evaluate(async () => (await window.kit.room.store.entries('large/')).length)
    expect(await stored).toBe(128)
  },
)
