/** Pages without `iceServers` get WebRTC links: by `--stun` alone, and without UDP by the shipped coturn configuration. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../../scripts/tree.js'
import { distance, serverAddress, situation, timeline, turnSecret, turnSecretFile } from '../lab/index.js'

const coturn = `${readFileSync(join(root, 'deploy/turnserver.conf'), 'utf8')}static-auth-secret=${turnSecret}\n`
const signalArgs = ['--stun', '3478', '--no-relay']
const turnArgs = [
  `--ice-server=turn:${serverAddress}:3480`,
  `--ice-server=turn:${serverAddress}:3480?transport=tcp`,
  `--turn-secret-file=${turnSecretFile}`,
]

await situation(
  async ({ home, server, expect }) => {
    const homes = await Promise.all([home('ann'), home('bob')])
    distance(homes, 80)
    const meet = async (room: string): Promise<void> => {
      const [ann, bob] = await Promise.all([homes[0].page(), homes[1].page()])
      const began = Date.now()
      await ann.enter(room)
      const joined = await bob.enter(room)
      const isLinked = await bob.evaluate(() => lab.room?.members.current.some(({ link }) => link === 'webrtc'))
      if (!isLinked) console.log(await timeline([ann, bob], began), server.log())
      expect(isLinked, `${room}: the homes have a WebRTC link: ${JSON.stringify(joined)}`)
      await Promise.all([ann.close(), bob.close()])
    }
    await meet('STUN')
    await server.stopSignal()
    await server.startSignal([...signalArgs, ...turnArgs])
    homes[0].firewall({ nat: 'symmetric' })
    homes[1].firewall({ udp: false })
    await meet('TURN')
  },
  { signalArgs, coturn },
)
