/** The README's samples are whole programs: they get a page, and no name of their reader. */
import { expect, it } from 'vitest'
import { bind } from '../../src/forms/index.js'
import { planWitnessedTrip } from '../../src/mailbox/test-trip.js'
import { formPage, typeInto } from './form-page.js'
import { blankPage, blockOf, evaluate, itRunsEveryBlock } from './harness.js'

it("the form shows a person's typing to the other one, under her name", async () => {
  const { network, done, until } = await planWitnessedTrip()
  async function open(yourName: string) {
    const [{ join }, document] = [network.page(yourName), formPage()]
    const result = 'form.elements.site'
    return done(evaluate<HTMLInputElement>(blockOf('README.md', 'askName'), { join, document, bind, yourName }, result))
  }
  const [hers, his] = [await open('Ann'), await open('Ben')]
  await until(() => !hers.readOnly && !his.readOnly)
  typeInto(hers, 'Mill Road')
  await until(() => his.value === 'Mill Road' && his.dataset['editor'] === 'Ann')
  expect(his.readOnly).toBe(true)
  hers.blur()
  await until(() => !his.readOnly)
})

it('one page has the pen, and the next one gets it when that tab closes', async () => {
  const { network, done, until } = await planWitnessedTrip()
  async function open(browser: string) {
    const [page, document] = [network.page(browser), blankPage()]
    await done(evaluate(blockOf('README.md', 'the pen'), { join: page.join, document }))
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
