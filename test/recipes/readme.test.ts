/** The README's samples are whole programs: they get a page, and no name of their reader. */
import { expect, it } from 'vitest'
import { planWitnessedTrip } from '../../src/mailbox/test-trip.js'
import { blankPage, blockOf, evaluate, itRunsEveryBlock } from './harness.js'

it('one page has the pen, and the next one gets it when that tab closes', async () => {
  const { network, done, until } = await planWitnessedTrip()
  async function open(browser: string) {
    const [page, document] = [network.page(browser), blankPage()]
    await done(evaluate(blockOf('README.md', 'askName'), { join: page.join, document }))
    return { page, hasPen: () => document.body.textContent.includes('you have the pen') }
  }
  const ann = await open('ann')
  await until(ann.hasPen)
  const ben = await open('ben')
  await network.advance(30_000)
  expect(ben.hasPen()).toBe(false)
  ann.page.close()
  await until(ben.hasPen)
})

itRunsEveryBlock('README.md', { 'comity/vite': 'it is the configuration of test/package/first-samples.test.ts' })
