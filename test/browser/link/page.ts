import { MeshManager } from '../../../src/network/mesh.js'
import { handOver } from '../../../src/network/webrtc.js'
import type { FromWorker, Report, TabApi, TabOptions, ToWorker } from './protocol.js'
import { fromText, toText } from './text.js'

declare global {
  interface Window {
    tab: TabApi
    /** The room tells reports of a test that is over from those of the present one. */
    report(room: string, report: Report): Promise<void>
  }
}

interface SignalMessage {
  readonly from: string
  readonly to: string
  readonly data: string
}

const connectionIds = new Set<string>()
let worker: Worker | undefined
let signals: BroadcastChannel | undefined
let mesh: MeshManager | undefined
let spoils = 0

function toWorker(message: ToWorker, transfer: Transferable[] = []): void {
  worker?.postMessage(message, transfer)
}

function startWorker({ room }: TabOptions): void {
  worker = new Worker(new URL('./worker.ts', import.meta.url), { type: 'module' })
  worker.onmessage = (event: MessageEvent<FromWorker>) => {
    const message = event.data
    if (message.type === 'ended') mesh?.closeConnection(message.connectionId)
    if (message.type === 'frame') {
      const { linkId, lane, frame } = message
      void window.report(room, { type: 'frame', linkId, lane, content: toText(frame) })
    } else {
      void window.report(room, message)
    }
  }
}

function startMesh(options: TabOptions): void {
  const channel = new BroadcastChannel(`signal:${options.room}`)
  signals = channel
  const manager = new MeshManager({
    peerId: options.peerId,
    sendSignal: (to, data) => {
      const isSpoiled = spoils > 0
      if (isSpoiled) spoils -= 1
      const sent = isSpoiled ? data.replace(/v=0\\r\\n/, 'v=nonsense\\r\\n') : data
      channel.postMessage({ from: options.peerId, to, data: sent } satisfies SignalMessage)
    },
    events: {
      onConnection: ({ peerId, connectionId, control, bulk }) => {
        connectionIds.add(connectionId)
        handOver(
          control,
          bulk,
          (handed, transfer) => toWorker({ type: 'connection', peerId, connectionId, handed }, transfer),
          options.mode === 'relayed' ? 'never' : 'auto',
        )
      },
      onClosed: ({ connectionId, reason }) => {
        connectionIds.delete(connectionId)
        toWorker({ type: 'closed', connectionId, reason })
      },
      onState: (peerId, state) => void window.report(options.room, { type: 'state', peerId, state }),
      onPageFrame: (from, bytes) =>
        void window.report(options.room, { type: 'page-frame', from, content: toText(bytes) }),
    },
  })
  mesh = manager
  channel.onmessage = (event: MessageEvent<SignalMessage>) => {
    if (event.data.to === options.peerId) manager.receiveSignal(event.data.from, event.data.data)
  }
  manager.setPeers(options.peers.map((peerId) => ({ peerId })))
}

window.tab = {
  start(options) {
    startWorker(options)
    toWorker({ type: 'start', options })
    if (options.mode !== 'broadcast') startMesh(options)
  },
  end() {
    signals?.close()
    mesh?.destroy()
    worker?.terminate()
    signals = undefined
    mesh = undefined
    worker = undefined
    connectionIds.clear()
    spoils = 0
  },
  toWorker: (message) => toWorker(message),
  send: (frames) => {
    const sent = frames.map(({ linkId, lane, content }) => ({ linkId, lane, frame: fromText(content) }))
    toWorker({ type: 'send', frames: sent })
  },
  sendPageFrame: (to, content) => mesh?.sendPageFrame(to, fromText(content)) ?? false,
  setPeers: (peers) => mesh?.setPeers(peers.map((peerId) => ({ peerId }))),
  closeConnections: () => {
    for (const connectionId of connectionIds) mesh?.closeConnection(connectionId)
  },
  destroyMesh: () => mesh?.destroy(),
  sayGoodbyeOnHide: (content) => {
    addEventListener('pagehide', () => {
      for (const peerId of ['peer-a', 'peer-b']) mesh?.sendPageFrame(peerId, fromText(content))
      mesh?.destroy()
      worker?.terminate()
    })
  },
  spoilSignals: (count) => {
    spoils = count
  },
  block: (ms) => {
    const from = Date.now()
    while (Date.now() < from + ms);
    return { from, until: Date.now() }
  },
}
