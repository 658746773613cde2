/** Chromium is killed in mid-write, and two starts later deletes all databases of the site. It tells only the first one that opens. */
import { appendFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, type Tab, unless } from './kit.js'
import { type Profile, test } from './profiles.js'

/** The head of a LevelDB record whose 200 bytes were never written. */
const tornRecord = Uint8Array.of(1, 2, 3, 4, 200, 0, 1)

const lostAt = (tab: Tab) => tab.page.evaluate(() => window.kit.room.settings.storageLostAt)

/** Leaves the profile so that its next start finds the damage. */
async function damage(profile: Profile): Promise<void> {
  const write = async () => {
    const tab = await profile.open()
    await tab.join('minutes')
    await tab.page.evaluate(() => window.kit.room.store.set('title', 'Monday'))
    expect.soft(await lostAt(tab)).toBeNull()
    await profile.quit()
  }
  await write()
  const folder = join(profile.path, 'Default/IndexedDB')
  const log = readdirSync(folder, { recursive: true, encoding: 'utf8' }).find((file) => file.endsWith('.log'))
  test.skip(log === undefined, 'this Chromium does not keep IndexedDB in LevelDB')
  appendFileSync(join(folder, String(log)), tornRecord)
  await write()
}

const firstUses: Record<string, (tab: Tab, signaling: string) => Promise<unknown>> = {
  join: async () => {},
  'a join of another room, with signaling': (tab, signaling) => tab.join('other', { signaling, iceServers: [] }),
  'a join in memory': (tab) => tab.join('other', { storage: 'memory' }),
  forget: (tab) => tab.page.evaluate(() => window.kit.comity.forget('other', { acceptDataLoss: true })),
  'a list of the databases': (tab) => tab.page.evaluate(() => indexedDB.databases().catch(() => [])),
}

for (const [name, use] of Object.entries(firstUses)) {
  const title = `each page learns that the browser has deleted its databases, if ${name} comes first`
  test(title, unless(name === 'join'), async ({ profile, server }) => {
    const ann = profile('--disable-features=IdbSqliteBackingStore,IdbSqliteOnDiskRollout')
    await damage(ann)
    const before = Date.now()
    const tab = await ann.open()
    const warnings: string[] = []
    tab.page.on('console', (message) => message.type() === 'warning' && warnings.push(message.text()))
    await use(tab, server.url)
    await tab.join('minutes')
    const at = await lostAt(tab)
    expect(await tab.page.evaluate(() => window.kit.room.store.get('title'))).toBeUndefined()
    expect(at).toBeGreaterThanOrEqual(before)
    expect(warnings.filter((text) => /has lost the database.*corrupt/.test(text))).toHaveLength(1)

    await ann.quit()
    const later = await ann.open()
    await later.join('agenda')
    expect(await lostAt(later)).toBe(at)
  })
}
