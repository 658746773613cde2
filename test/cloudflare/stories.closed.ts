/** People use the starter in Chromium, with its Worker on workerd. */
import { afterEach, describe, expect, it } from 'vitest'
import type { Room } from '../../src/index.js'
import { enterAs } from '../package/bar.js'
import { isThorough } from '../thorough.js'
import { startWorkerd } from './kit.js'
import { leave, People, press, sees, work } from './people.js'

declare const room: Room

const people = new People()
afterEach(() => people.quit())

it.runIf(isThorough)("two people share a lock and a note through the server's relay", async () => {
  const { origin } = await startWorkerd()
  await work(...(await people.meet(origin, 'server-relay')))
})

it('an invitation has everything after all have left and the runtime was killed', async () => {
  const workerd = await startWorkerd()
  const [ada, ben] = await people.meet(workerd.origin)
  const invitation = ada.url()
  await work(ada, ben)
  await ben.evaluate(() => room.store.set('day', 'Friday'))
  for (const page of [ben, ada]) await leave(page)
  await people.quit()
  await workerd.kill()
  await workerd.start()

  const cy = await people.open(invitation)
  await enterAs(cy, 'Cy')
  await sees(cy, 'Ship it')
  await press(cy, 'Speak')
  await sees(cy, 'You speak')
  expect(await cy.evaluate(() => room.store.get('day'))).toMatchObject({ value: 'Friday' })
})

describe.runIf(isThorough)('at length', () => {
  it.each(['webrtc', 'server-relay'] as const)(
    'the object is reset: a holder by %s keeps the lock, and a third person joins',
    async (link) => {
      const workerd = await startWorkerd()
      const [ada, ben] = await people.meet(workerd.origin, link)
      await work(ada, ben)
      const cy = await people.open('about:blank', link)
      await workerd.reset()
      await cy.goto(ada.url())
      await enterAs(cy, 'Cy')
      await press(cy, 'Speak')
      await sees(cy, 'Ben speaks, 1 waiting')
      await sees(cy, 'Ship it')
      await sees(ben, 'You speak, 1 waiting')
    },
  )
})
