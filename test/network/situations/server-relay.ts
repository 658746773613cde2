/** A holder moves into a network without UDP, and on into another one. Then a newcomer there gets 4 MiB through the server. */
import { distance, situation, timeline } from '../lab/index.js'

await situation(
  async ({ home, expect }) => {
    const homes = await Promise.all([home('ann'), home('bob')])
    distance(homes, 80)
    const [ann, bob] = await Promise.all([homes[0].page(), homes[1].page()])
    const began = Date.now()
    await ann.enter('minutes')
    await bob.enter('minutes')
    await bob.evaluate(async () => void (await lab.hold('paragraph')))
    await bob.waitForFunction(() => lab.room.members.current.every(({ role }) => role === 'voter'))
    homes[1].firewall({ udp: false })
    for (const from of ['a direct link', 'the relay']) {
      const movedAt = await homes[1].move()
      await bob.evaluate(() => lab.room.store.set('title', 'Monday'))
      const tookMs = Date.now() - movedAt
      const seen = await bob.evaluate(
        () => `${lab.lock?.state} ${lab.room.members.current.find(({ self }) => !self)?.link}`,
      )
      expect(seen === 'held server-relay', `from ${from}: a write after ${tookMs} ms, ${seen}`)
    }
    await ann.evaluate(() =>
      Promise.all(Array.from({ length: 70 }, (_, i) => lab.room.store.set(`page ${i}`, 'x'.repeat(60_000)))),
    )
    const cem = await homes[1].page()
    const joined = await cem.enter('minutes', {}, 60_000)
    console.log(await timeline([ann, bob, cem], began))
    expect(!joined.pending && !joined.error, `a newcomer joins: ${JSON.stringify(joined)}`)
    expect(await bob.evaluate(() => lab.lock?.state === 'held'), 'the lock is still held')
  },
  { coturn: false, signalArgs: ['--stun', '3478'] },
)
