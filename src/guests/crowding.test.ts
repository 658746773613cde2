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

it("[U13] a page without direct links gets 32 places, so that the server's other seats stay free", {
  timeout: 300_000,
}, async () => {
  const { member, guest, soon, until, network } = await createParty()
  const ticket = await soon((await member('ann')).guests.invite())
  const platform = { ...platformOf(today, network.page('eve')), createDirect: null }
  const outcomes: string[] = []
  for (let i = 0; i < 36; i++) {
    const onWaiting: VisitOptions['onWaiting'] = ({ reason }) => (outcomes[i] = reason)
    void visitOn(platform, ticket, { onWaiting } as VisitOptions).then(() => (outcomes[i] = 'admitted'))
  }

  await until(() => outcomes.filter((outcome) => outcome === 'admitted' || outcome === 'full').length === 36)

  expect(outcomes.filter((outcome) => outcome === 'admitted')).toHaveLength(32)
  expect((await guest(ticket, 'joe')).table.status).toBe('ready')
})
