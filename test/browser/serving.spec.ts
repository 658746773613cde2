/** A guest in a browser, served by the keeper of a signaling server. */
import { roomAddress } from '../../src/node/index.js'
import { newSecret } from '../../src/shared/secret.js'
import { createSignalingServer, type KeepOptions } from '../../src/signaling/index.js'
import { expect, test } from './kit.js'

const path = '/test/browser/pages/guests.html'

test('[W2] a link opens a closed room after a restart, and ends when the backend revokes it', async ({
  page,
}, info) => {
  const secret = await newSecret('minutes')
  const address = await roomAddress('minutes', secret)
  const keep: KeepOptions = {
    directory: info.outputPath('rooms'),
    secretOf: () => ({ name: 'minutes', secret }),
    async serve({ room, guests, document }) {
      guests.share('title', room.variable('title'))
      guests.shareDocument('text', await document('text'))
    },
  }
  const start = () => createSignalingServer({ port: 0, host: '127.0.0.1', keep })
  let server = await start()
  try {
    await page.goto(path)
    await page.evaluate(
      async ({ secret, signaling }) => {
        await window.serve(secret, { signaling })
        window.stage.text.insert(0, 'Agreed')
        await window.stage.room.variable('title').set('Minutes', { acks: 1 })
        await window.stage.room.leave()
      },
      { secret, signaling: server.url },
    )
    // The page's peer lingers after `leave()`. A keeper that stopped meanwhile would leave it the only vote.
    await expect.poll(() => server.withRoom(address, ({ room }) => room.members.current.length)).toBe(1)
    const ticket = await server.withRoom(address, ({ guests }) => guests.invite())
    await server.close()
    server = await start()

    await page.reload()
    await page.evaluate(({ ticket, signaling }) => window.enter(ticket, { signaling }), {
      ticket,
      signaling: server.url,
    })
    await expect(page.locator('.cm-content')).toHaveText('Agreed')
    await expect(page).toHaveTitle('Minutes')
    await server.withRoom(address, ({ guests }) => guests.revoke(ticket))
    await expect.poll(() => page.evaluate(() => window.stage.table.error?.name)).toBe('TicketError')
  } finally {
    await server.close()
  }
})
