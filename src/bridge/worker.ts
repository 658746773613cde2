/**
 * The worker's entry. Runs a peer with the browser's storage, locks and channels, and offers it to
 * the page.
 */

import { expose } from 'comlink'
import { DataChannelNetwork } from '../network/data-channel.js'
import { TabPeer } from '../tabs/tab-peer.js'
import { bridgeVersion, type PageMessage, type WorkerApi, type WorkerMessage } from './protocol.js'
import { forget } from './worker-forget.js'
import { workerPlatform } from './worker-platform.js'
import { WorkerServerRelay } from './worker-server-relay.js'

const post = (message: WorkerMessage) => self.postMessage(message)
const channels = new DataChannelNetwork({ onEnded: (connectionId) => post({ comity: 'ended', connectionId }) })
const serverRelay = new WorkerServerRelay(post)
const peer = new TabPeer(workerPlatform(post, channels, serverRelay))
// Listens before anything else, since the first message of a transferred channel may come in the
// next task.
self.addEventListener('message', ({ data }: MessageEvent<PageMessage | undefined>) => {
  if (data?.comity === 'notice') peer.notice(data.notice)
  else if (data?.comity === 'variables') peer.noticeVariables(data.notice)
  else if (data?.comity === 'routes' || data?.comity === 'packet') serverRelay.receive(data)
  else if (data?.comity === 'connect') {
    const { peerId, connectionId, control, bulk, kind } = data.handover
    channels.add(peerId, connectionId, control, bulk, kind)
  } else if (data?.comity === 'disconnect') channels.closeConnection(data.connectionId, data.reason)
})
expose(Object.assign(peer, { forget }) satisfies WorkerApi)
post({ comity: 'hello', version: bridgeVersion })
