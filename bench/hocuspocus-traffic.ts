/** The bytes that a workload costs with a real Hocuspocus. They count its messages, without WebSocket's framing. */
import WebSocket from 'ws'
import type { Doc } from 'yjs'
import type { Hocuspocus } from './hocuspocus.js'
import { sleep, until } from './waiting.js'
import type { Workload, Workplace } from './workloads.js'

export interface Bytes {
  readonly change: number
  readonly minute: number
  readonly atReturn: number
}

/** Records are the entries of a `Y.Map` in this document. */
const records = 'records'

/** The changes follow each other as soon as the server has confirmed them, since their pace changes no message. */
export async function measureHocuspocus(
  { HocuspocusProvider }: Hocuspocus,
  url: string,
  workload: Workload,
): Promise<Bytes> {
  const traffic = { up: 0, down: 0 }
  class CountingSocket extends WebSocket {
    constructor(address: string) {
      super(address)
      this.on('message', (message: ArrayBuffer) => {
        traffic.down += message.byteLength
      })
    }

    override send(message: Uint8Array): void {
      traffic.up += message.byteLength
      super.send(message)
    }
  }
  const open = (name: string, document?: Doc) =>
    new HocuspocusProvider({ url, name: `${workload.label}/${name}`, document, WebSocketPolyfill: CountingSocket })
  const providers = new Map<string, ReturnType<typeof open>>()
  const documentOf = (name: string): Doc => {
    const provider = providers.get(name) ?? open(name)
    providers.set(name, provider)
    return provider.document
  }
  const synced = (all = [...providers.values()]): Promise<boolean> =>
    until('Hocuspocus', async () => all.every((one) => one.synced && !one.hasUnsyncedChanges) || null, 120_000)
  const author: Workplace = {
    document: documentOf,
    write: async (entries) =>
      documentOf(records).transact(() => {
        for (const [key, value] of entries) documentOf(records).getMap().set(key, value)
      }),
    read: async (key) => documentOf(records).getMap().get(key),
  }
  const bytesOf = async (direction: 'up' | 'down', work: () => Promise<unknown>): Promise<number> => {
    const before = traffic[direction]
    await work()
    return traffic[direction] - before
  }
  const makeChanges = async (first: number, count: number): Promise<void> => {
    for (let number = first; number < first + count; number++) {
      await workload.change(author, number)
      await sleep(0)
    }
    await synced()
  }
  /** The reader keeps its document, as a page with `y-indexeddb` does. */
  const visit = async (kept?: Doc): Promise<Doc> => {
    const reader = open(workload.document ?? records, kept)
    await synced([reader]).finally(() => reader.destroy())
    return reader.document
  }
  try {
    await workload.fill(author)
    await synced()
    // The idle providers would renew their awareness during the measurement.
    for (const [name, provider] of providers) {
      if (name === (workload.document ?? records)) continue
      provider.destroy()
      providers.delete(name)
    }
    const kept = await visit()
    const change = await bytesOf('up', () => makeChanges(0, 1))
    const atReturn = await bytesOf('down', () => visit(kept))
    return { change, atReturn, minute: await bytesOf('up', () => makeChanges(1, 60_000 / workload.pause)) }
  } finally {
    for (const provider of providers.values()) provider.destroy()
  }
}
