/** Pages reach the server at a second address, which it gets while it runs. STUN has to answer from that one. */
import { serverAddress, situation, timeline, until } from '../lab/index.js'

await situation(
  async ({ server, home, expect }) => {
    await server.stopSignal()
    server.namespace.ip(
      `addr del ${serverAddress}/24 dev wan`,
      'addr add 198.51.100.11/24 dev wan',
      'route replace default via 198.51.100.1',
    )
    await server.startSignal()
    server.namespace.ip(`addr add ${serverAddress}/24 dev wan`)
    const homes = await Promise.all([home('ann'), home('bob')])
    const [ann, bob] = await Promise.all([homes[0].page(), homes[1].page()])
    const began = Date.now()
    await ann.enter('minutes', {})
    await bob.enter('minutes', {})
    const isDirect = () => bob.evaluate(() => lab.room.members.current.some(({ link }) => link === 'webrtc'))
    expect(await until(isDirect, 60_000), 'the homes have a direct link')
    console.log(await timeline([ann, bob], began))
  },
  { coturn: false, signalArgs: ['--stun', '3478'] },
)
