import { expect, test } from './kit.js'

test('join names the cause when the network chunk cannot be loaded', async ({ meet }) => {
  const { page } = await (await meet('one browser')).open()
  await page.route(/\/network[^/]*\.js$/, (route) => route.abort())
  const outcome = await page.evaluate(() => window.kit.join('other', { signaling: '/signal' }))
  expect(outcome).toMatchObject({ code: 'signaling', message: expect.stringContaining('could not be loaded') })
})
