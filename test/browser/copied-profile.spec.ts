/** A profile is copied to a second device, and both are online. */
import { cpSync } from 'node:fs'
import { expect, onlyInAll, type Tab } from './kit.js'
import { test } from './profiles.js'

const userOf = ({ page }: Tab) => page.evaluate(() => window.kit.room.user)

test(
  '[N10] the copy joins beside its original, with one new browser id for all rooms',
  onlyInAll,
  async ({ profile, server }) => {
    const options = { signaling: server.url, iceServers: [], linger: 0, relayFirst: true }
    const [ann, bob, copy] = [profile(), profile(), profile()]
    const rooms = ['agenda', 'minutes']
    const [b, before] = [await bob.open(), await ann.open()]
    for (const room of rooms) {
      for (const tab of [b, before]) await tab.join(room, options)
      await before.page.evaluate(() => window.kit.room.leave())
    }
    await ann.quit()
    cpSync(ann.path, copy.path, { recursive: true })
    const original = await ann.open()
    for (const room of rooms) await original.join(room, options)
    await original.acquire('title')

    const second = await copy.open()
    const users = new Set<string>()
    for (const room of rooms) {
      await second.join(room, options)
      users.add(await userOf(second))
    }

    expect(users.size).toBe(1)
    expect(users).not.toContain(await userOf(original))
    expect(second.peerId).not.toBe(original.peerId)
    expect((await second.set('title', 'of the copy')).ok).toBe(true)
    expect(await original.get('title')).toBe('of the copy')
    expect(await original.lockState('title')).toBe('held')
  },
)
