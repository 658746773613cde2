import type { Permit } from '../../src/index.js'
import { expect, type Tab, test, until } from './kit.js'

declare global {
  interface Window {
    permits: Permit[]
  }
}

/** Takes so many of three, and keeps them. */
function acquire(tab: Tab, count: number): Promise<{ id: number; state: string }> {
  return tab.page.evaluate(async (count) => {
    const permit = await window.kit.room.semaphore('seats', { permits: 3 }).acquire(count)
    window.permits = [...(window.permits ?? []), permit]
    return { id: permit.id, state: permit.state }
  }, count)
}

function available(tab: Tab): Promise<number> {
  return tab.page.evaluate(() => window.kit.room.semaphore('seats', { permits: 3 }).available())
}

test('two tabs share permits, and one that closes gives its own back', async ({ meet }) => {
  const meadow = await meet('one browser')
  const [a, b] = await meadow.openAll(2)
  if (!a || !b) throw new Error('two tabs')
  const mine = await acquire(a, 2)
  expect(mine.state).toBe('held')
  expect(await available(b)).toBe(1)
  const refused = await b.page.evaluate(() =>
    window.kit.room.semaphore('seats', { permits: 3 }).acquire(2, { ifAvailable: true }),
  )
  expect(refused).toBeNull()
  const next = acquire(b, 3)
  await a.close()
  expect((await next).id).toBeGreaterThan(mine.id)
  await b.page.evaluate(async () => {
    for (const permit of window.permits) await permit.release()
  })
  await until('all are back', async () => (await available(b)) === 3)
})
