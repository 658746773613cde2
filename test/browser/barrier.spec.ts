import type { Party } from '../../src/index.js'
import { expect, test } from './kit.js'

declare global {
  interface Window {
    party: Party<string | undefined>
  }
}

test('wait() resolves in all tabs when the last one is there; stages have their names', async ({ share }) => {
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
})

test('errors in a tab: what the platform throws, and what the room refuses', async ({ share }) => {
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
