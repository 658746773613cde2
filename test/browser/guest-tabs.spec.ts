/** Several tabs of a browser that has never been a guest of the room. */
import { newSecret } from '../../src/shared/secret.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { isThorough } from '../thorough.js'
import { expect, test } from './kit.js'

const path = '/test/browser/pages/guests.html'

test('[U4] three tabs that open a ticket with one use at once are one user', async ({ browser }) => {
  test.slow()
  const server = await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0 })
  const meeting = { signaling: server.url }
  const [home, phone] = [await browser.newContext(), await browser.newContext()]
  try {
    const member = await home.newPage()
    const tabs = [await phone.newPage(), await phone.newPage(), await phone.newPage()]
    await Promise.all([member, ...tabs].map((page) => page.goto(path)))
    const refusals: string[] = []
    for (let round = 0; round < (isThorough ? 25 : 1); round++) {
      // A browser has a secret for each room, so it is new to each round's room.
      const ticket = await member.evaluate(
        async ([secret, meeting]) => {
          await window.stage.room?.leave()
          await window.serve(secret, meeting)
          return window.stage.guests.invite({ uses: 1 })
        },
        [await newSecret('minutes'), meeting] as const,
      )
      const start = [ticket, meeting, Date.now() + 150] as const
      const visits = tabs.map((tab) =>
        tab.evaluate(async ([ticket, meeting, at]) => {
          // A busy page hears nothing of the other tabs' writes, as while it runs its scripts after a load.
          localStorage.getItem('theme')
          while (Date.now() < at);
          await window.enter(ticket, meeting)
          window.stage.table.leave()
        }, start),
      )
      const refused = (await Promise.allSettled(visits)).find((visit) => visit.status === 'rejected')
      if (refused) refusals.push(`round ${round}: ${refused.reason.message.split('\n')[0]}`)
    }
    expect(refusals).toEqual([])
  } finally {
    await Promise.all([home.close(), phone.close()])
    await server.close()
  }
})
