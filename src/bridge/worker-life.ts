/** One life of a room's peer in the worker: connects its `TabPeer` with the page. */
import { expose, releaseProxy } from 'comlink'
import type { PageMessage, RegistrarApi, WorkerApi, WorkerMessage } from '../contract/protocol.js'
import { DataChannelNetwork } from '../network/data-channel.js'
import { internalFailure } from '../shared/failure.js'
import { TabPeer } from '../tabs/tab-peer.js'
import type { LifeEndpoint } from './life-endpoint.js'
import { forget } from './worker-forget.js'
import { workerPlatform } from './worker-platform.js'
import { LifeScope } from './worker-scope.js'
import { WorkerServerRelay } from './worker-server-relay.js'

/** Serves the page at this endpoint until it sends `end`. Then gives up all that the life has, and calls `onEnded`. */
export function runLife(endpoint: LifeEndpoint, onEnded: () => void): void {
  const post = (message: WorkerMessage): void => endpoint.postMessage(message)
  const scope = new LifeScope((error) => {
    reportError(error)
    peer.lose(internalFailure(error))
  })
  const channels = new DataChannelNetwork({
    timers: scope.clock,
    onEnded: (connectionId) => post({ comity: 'ended', connectionId }),
  })
  scope.atEnd(() => channels.close())
  const serverRelay = new WorkerServerRelay(post)
  const peer: TabPeer = new TabPeer(workerPlatform(scope, post, channels, serverRelay))

  const receive = (data: PageMessage | undefined): void => {
    if (data?.comity === 'notice') peer.notice(data.notice)
    else if (data?.comity === 'variables') peer.noticeVariables(data.notice)
    else if (data?.comity === 'routes' || data?.comity === 'packet') serverRelay.receive(data)
    else if (data?.comity === 'connect') {
      // Within this task, since the first message of a transferred channel may come in the next one.
      const { peerId, connectionId, control, bulk, kind } = data.handover
      channels.add(peerId, connectionId, control, bulk, kind)
    } else if (data?.comity === 'disconnect') channels.closeConnection(data.connectionId, data.reason)
    else if (data?.comity === 'end') {
      endpoint.close()
      onEnded()
      scope.end()
    }
  }
  endpoint.addEventListener('message', ({ data }: MessageEvent) => scope.run(() => receive(data)))
  const api: WorkerApi = {
    forget: (room) => forget(room, scope),
    claim: (request) => peer.claim(request),
    begin(request, registrar) {
      // The proxy's open port would keep the page's side of this life in memory.
      if (registrar) scope.atEnd(() => (registrar as RegistrarApi & { [releaseProxy](): void })[releaseProxy]())
      return peer.begin(request, registrar)
    },
    call: (call) => peer.call(call),
  }
  expose(api, endpoint)
}
