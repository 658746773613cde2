/** An author's last edits on a real data channel and on the server's relay. */
import { newSecret } from '../../src/shared/secret.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { expect, test } from './kit.js'

for (const path of ['data channel', 'relay'])
  test(`[U8] an author's edits outlive leave() and a navigation, on the ${path}`, async ({ browser }) => {
    const server = await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0 })
    const meeting = { signaling: server.url, serverRelay: path === 'relay' }
    const [member, author] = [await browser.newPage(), await browser.newPage()]
    const lengthAtMember = () => member.evaluate(() => window.stage.text.length)
    try {
      if (path === 'relay') await author.addInitScript(() => Reflect.deleteProperty(window, 'RTCPeerConnection'))
      for (const page of [member, author]) await page.goto('/test/browser/pages/guests.html')
      await member.evaluate((given) => window.serve(...given), [await newSecret('minutes'), meeting] as const)
      const ticket = await member.evaluate(() => window.stage.guests.invite({ role: 'author' }))
      const enter = () => author.evaluate((given) => window.enter(...given), [ticket, meeting] as const)

      await enter()
      await author.evaluate(() => {
        for (const word of ['one', 'two']) window.stage.text.insert(0, word)
        location.href = 'about:blank'
      })
      await expect.poll(lengthAtMember).toBe(6)

      await author.waitForURL('about:blank')
      await author.goto(member.url())
      await enter()
      await author.evaluate(() => {
        for (const lines of [1, 19_999]) window.stage.text.insert(0, `${'x'.repeat(99)}\n`.repeat(lines))
        window.stage.table.leave()
      })
      await expect.poll(lengthAtMember, { timeout: 60_000 }).toBe(2_000_006)
      await expect.poll(() => member.evaluate(() => window.stage.guests.online.current)).toEqual([])
      expect(await author.evaluate(() => window.stage.errors)).toEqual([])
    } finally {
      await Promise.all([member.close(), author.close()])
      await server.close()
    }
  })
