import { expect, vi } from 'vitest'
import { describeLinkContract } from '../../test/contract/link-contract.js'
import { DataChannelNetwork } from '../network/data-channel.js'
import type { Lane } from '../network/link.js'
import { MeshManager } from '../network/mesh.js'
import { loadWebRtc } from './webrtc.js'

describeLinkContract('node-datachannel', async () => {
  const rtc = await loadWebRtc()
  expect(rtc).not.toBeNull()
  const side = (peerId: string, toOther: (text: string) => void) => {
    const wires: Partial<Record<Lane, RTCDataChannel>> = {}
    const network: DataChannelNetwork = new DataChannelNetwork({ onEnded: (id) => mesh.closeConnection(id) })
    const mesh: MeshManager = new MeshManager({
      rtc,
      peerId,
      // The cases are about one connection, so the signals of a second one are lost.
      sendSignal: (_to, text) => hasEnded || setImmediate(toOther, text),
      events: {
        onConnection: ({ peerId: other, connectionId, control, bulk }) => {
          Object.assign(wires, { control, bulk })
          network.add(other, connectionId, control, bulk, 'webrtc')
        },
        onClosed: ({ connectionId, reason }) => {
          hasEnded = true
          network.closeConnection(connectionId, reason)
        },
      },
    })
    return { network, mesh, wires }
  }
  let hasEnded = false
  const a = side('peer-a', (text) => b.mesh.receiveSignal('peer-a', text))
  const b = side('peer-b', (text) => a.mesh.receiveSignal('peer-b', text))
  b.mesh.addPeer('peer-a', true)
  a.mesh.addPeer('peer-b')
  // The case of garbage writes on a channel directly, so both have to be open.
  const isOpen = ({ wires }: typeof a) => wires.control?.readyState === 'open' && wires.bulk?.readyState === 'open'
  await vi.waitUntil(() => isOpen(a) && isOpen(b), { timeout: 20_000, interval: 5 })
  return {
    a: a.network,
    b: b.network,
    garbage: (lane) => a.wires[lane]?.send(Uint8Array.of(77, 1, 2, 3)),
    onGarbage: 'lost',
    teardown() {
      for (const { mesh } of [a, b]) mesh.destroy()
    },
  }
})
