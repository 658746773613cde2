import { expect, it } from 'vitest'
import { platformOf, today } from '../../test/released/guests-code.js'
import { visitOn } from './guest/visit.js'
import type { VisitOptions } from './index.js'
import { createParty } from './test-party.js'

it('[U13] a page that calls visit 250 times keeps no other browser out', { timeout: 300_000 }, async () => {
  const { member, guest, soon, network } = await createParty()
  const ticket = await soon((await member('ann')).guests.invite())
  const page = network.page('eve')
  for (let round = 0; round < 10; round++)
    await soon(Promise.all(Array.from({ length: 25 }, () => page.visit(ticket, { onWaiting: () => {} }))))

  const others = [await guest(ticket, 'joe'), await guest(ticket, 'joe'), await guest(ticket, 'ida')]
  const statuses = new Set<string>()
  for (const { table } of others) table.observeStatus().subscribe(({ status }) => statuses.add(status))
  await network.advance(5_000)

  expect([...statuses]).toEqual(['ready'])
})

it("[U13] a page without direct links leaves half of the relay's seats to other browsers", {
  timeout: 300_000,
}, async () => {
  const { member, guest, soon, until, network } = await createParty()
  const ticket = await soon((await member('ann')).guests.invite())
  const platform = { ...platformOf(today, network.page('eve')), createDirect: null }
  const outcomes: string[] = []
  for (let i = 0; i < 70; i++) {
    const onWaiting: VisitOptions['onWaiting'] = ({ reason }) => (outcomes[i] = reason)
    void visitOn(platform, ticket, { onWaiting } as VisitOptions).then(() => (outcomes[i] = 'admitted'))
  }

  await until(() => outcomes.filter((outcome) => outcome === 'admitted' || outcome === 'full').length === 70)

  expect(outcomes.filter((outcome) => outcome === 'admitted')).toHaveLength(64)
  expect((await guest(ticket, 'joe')).table.status).toBe('ready')
})
