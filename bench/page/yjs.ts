/**
 * A Yjs document that pages share over `y-webrtc` or `comity/yjs`. A separate script, so that other pages do not
 * load it.
 */
import { WebrtcProvider } from 'y-webrtc'
import { Doc } from 'yjs'
import type { Room } from '../../src/index.js'
import { ComityProvider } from '../../src/yjs/index.js'
import type { Saves, Traffic } from './protocol.js'
import type { SharedValues } from './shared-values.js'

export interface YjsValues extends SharedValues {
  traffic(): Promise<Traffic>
}

function valuesOf(doc: Doc): SharedValues {
  const values = doc.getMap('values')
  return {
    async set(name, value) {
      values.set(name, value)
    },
    watch: (name, tell) =>
      values.observe(({ keysChanged }) => {
        if (keysChanged.has(name)) tell(String(values.get(name)))
      }),
  }
}

/** Stores nothing, as `y-webrtc` does. */
export function openProvider(room: Room): SharedValues {
  return valuesOf(new ComityProvider(room, 'bench', new Doc(), { persist: false }).doc)
}

/** Saves that many values in a variable and in a stored document, in turns. */
export async function timeSaves(room: Room, count: number): Promise<Saves> {
  const provider = new ComityProvider(room, 'saves', new Doc())
  const variable = room.variable<number>('saves')
  const saves: Saves = { set: [], flush: [] }
  await Promise.all([variable.set(-1), provider.flush()])
  for (let i = 0; i < count; i += 1) {
    const begun = performance.now()
    await variable.set(i)
    const between = performance.now()
    provider.doc.getArray().push([i])
    await provider.flush()
    saves.set.push(between - begun)
    saves.flush.push(performance.now() - between)
  }
  return saves
}

/** `signaling`: addresses of servers. None: only the tabs of one browser find each other. */
export function openYjs(room: string, signaling: readonly string[]): YjsValues {
  const doc = new Doc()
  // Both are named, since the defaults of both are public servers.
  const provider = new WebrtcProvider(room, doc, { signaling, peerOpts: { config: { iceServers: [] } } })
  return {
    ...valuesOf(doc),
    async traffic() {
      const connections = [...(provider.room?.webrtcConns.values() ?? [])]
      const reports = await Promise.all(
        connections.map(
          ({ peer }) =>
            new Promise<readonly Readonly<Record<string, unknown>>[]>((resolve, reject) =>
              peer.getStats((error, reports) => (error ? reject(error) : resolve(reports))),
            ),
        ),
      )
      const channels = reports.flat().filter(({ type }) => type === 'data-channel')
      const sum = (key: string) => channels.reduce((total, channel) => total + Number(channel[key]), 0)
      return { messages: sum('messagesSent'), bytes: sum('bytesSent') }
    },
  }
}
