/** The holder of a lock changes its network, as follower and as leader, and keeps the lock. */
import { distance, type HomePage, situation, stun, timeline, until } from '../lab/index.js'

const isDirect = (page: HomePage): Promise<boolean> =>
  page.evaluate(() => lab.room.members.current.every(({ self, link }) => self || link === 'webrtc'))

await situation(async ({ home, expect }) => {
  const homes = await Promise.all([home('ann'), home('bob')])
  distance(homes, 80)
  const pages = await Promise.all([homes[0].page(), homes[1].page()])
  for (const page of pages) {
    await page.enter('minutes', { iceServers: [stun] })
    await page.evaluate((name) => lab.hold(name), page.label)
  }
  const changes = [
    ['bob moves', () => homes[1].move()],
    ['ann moves', () => homes[0].move()],
    ['bob moves after 1 s offline', () => homes[1].move(1_000)],
    ["ann's router gets another address", async () => homes[0].renumber()],
  ] as const
  for (const [title, change] of changes) {
    // A connection counts as stable after 5 s.
    await until(async () => (await timeline(pages, Date.now() - 5_000)) === '', 30_000)
    const at = (await change()) ?? Date.now()
    const write = () => lab.room.store.set('text', 1, { fence: lab.lock }).then(() => 'written', String)
    const results = await Promise.all(pages.map((page) => page.evaluate(write)))
    const ms = Date.now() - at
    expect(await until(() => isDirect(pages[0]), 20_000), `${title}: the link is direct again`)
    console.log(await timeline(pages, at))
    expect(results.join() === 'written,written', `${title}: under both locks after ${ms} ms: ${results}`)
  }
})
