/** A home without UDP joins through the server. A direct link takes over when UDP is back, and then the server may stop. */
import { distance, type HomePage, situation, timeline, until } from '../lab/index.js'

const linkOf = (page: HomePage) => page.evaluate(() => lab.room.members.current.find(({ self }) => !self)?.link)

await situation(
  async ({ home, server, expect }) => {
    const homes = await Promise.all([home('ann'), home('bob')])
    distance(homes, 80)
    const changes = [
      ['another network', () => homes[1].move()],
      ['the same network', async () => Date.now()],
    ] as const
    for (const [title, change] of changes) {
      homes[1].firewall({ udp: false })
      const pages = await Promise.all([homes[0].page(), homes[1].page()])
      const [ann, bob] = pages
      const began = Date.now()
      await ann.enter(title)
      const { ms } = await bob.enter(title)
      expect((await linkOf(bob)) === 'server-relay', `joined through the server in ${ms} ms`)
      await bob.evaluate(() => lab.hold('paragraph'))
      const at = await change()
      // Only now, or the link could become direct in the old network and end with the move.
      homes[1].firewall({ udp: true })
      const isDirect = await until(
        async () => (await Promise.all(pages.map(linkOf))).join() === 'webrtc,webrtc',
        60_000,
      )
      expect(isDirect, `UDP in ${title}: the link is direct after ${Date.now() - at} ms`)
      await server.stopSignal()
      const write = () => lab.room.store.set('text', 1, { fence: lab.lock }).then(() => 'written', String)
      const result = await bob.evaluate(write)
      console.log(await timeline(pages, began))
      expect(result === 'written', `under the same lock, without the server: ${result}`)
      await Promise.all(pages.map((page) => page.close()))
      await server.startSignal()
    }
  },
  { coturn: false, signalArgs: ['--stun', '3478'] },
)
