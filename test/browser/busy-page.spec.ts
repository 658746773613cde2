import { expect, onlyInAll, test } from './kit.js'

/** Tasks of the page, ms, one right after the other. */
const taskMs = 2_000

test('a page that is always busy lets another browser join', onlyInAll, async ({ meet }) => {
  const meadow = await meet('three browsers')
  const busy = await meadow.open()
  await busy.page.evaluate((ms) => {
    const work = () => {
      const end = performance.now() + ms
      while (performance.now() < end);
      setTimeout(work)
    }
    setTimeout(work)
  }, taskMs)
  const other = await meadow.open()
  expect(await other.status()).toBe('ready')
})
