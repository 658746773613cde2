/** The README's sample is a whole program: it gets a page, and no name of its reader. */
import { expect, it } from 'vitest'
import { bind } from '../../src/forms/index.js'
import { planWitnessedTrip } from '../../src/mailbox/test-trip.js'
import { formPage, typeInto } from './form-page.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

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

itRunsEveryBlock('README.md', { 'comity/vite': 'it is the configuration of test/package/first-samples.test.ts' })
