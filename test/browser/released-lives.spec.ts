/** The earlier lives that a release has stored in a browser, in today's code. */
import { cpSync } from 'node:fs'
import { expect, onlyInAll } from './kit.js'
import { type Profile, test } from './profiles.js'
import { loadBuild } from './released.js'

test('[N10] the lives that 0.8.0 has stored show that a profile is a copy', onlyInAll, async ({ profile, server }) => {
  const online = { signaling: server.url, iceServers: [], relayFirst: true }
  const [ann, bob, copy] = [profile(), profile(), profile()]
  async function visit(browser: Profile, build: '0.8.0' | 'present', isOnline: boolean): Promise<string> {
    const tab = await browser.open()
    await loadBuild(tab, build)
    const peerId = await tab.join('minutes', { linger: 0, ...(isOnline ? online : { until: 'local' }) })
    if (isOnline) expect(await tab.get('title')).toBe('Monday')
    await tab.page.evaluate(() => window.kit.room.leave())
    await browser.quit()
    return peerId
  }
  const host = await bob.open()
  await loadBuild(host, '0.8.0')
  await host.join('minutes', online)
  await host.set('title', 'Monday')
  const peerId = await visit(ann, '0.8.0', true)
  cpSync(ann.path, copy.path, { recursive: true })
  await visit(ann, '0.8.0', true)
  // The copy's counter passes that of the original, so only its list of lives shows that they have parted.
  for (let count = 0; count < 2; count++) expect(await visit(copy, '0.8.0', false)).toBe(peerId)

  await loadBuild(host, 'present')
  await host.join('minutes', online)
  expect(await visit(copy, 'present', true)).not.toBe(peerId)
  await visit(ann, 'present', true)
})
