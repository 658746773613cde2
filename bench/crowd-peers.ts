/** One process of `crowd.ts`: many Node peers, each with a directory and so a browser of its own. */
import process from 'node:process'
import { join, type Room } from '../src/node/index.js'
import { clock, reasonOf } from './waiting.js'

export interface PeerState {
  readonly leads: boolean
  readonly links: number
  /** Links that another peer or the server carries. */
  readonly relayed: number
  readonly framesSent: number
}

const rooms: Room[] = []
/** When the last peer of this process saw each value that a page has poured. */
const seen = new Map<number, { count: number; at: number }>()

const orders = {
  /** Resolves with the time of the join, ms. */
  async join(name: string, signaling: string, directory: string): Promise<number> {
    const began = performance.now()
    rooms.push(await join(name, { signaling, directory, webrtc: true, onWaiting: () => {} }))
    return performance.now() - began
  },

  async leaveLast(): Promise<void> {
    await rooms.pop()?.leave()
  },

  states: (): Promise<PeerState[]> =>
    Promise.all(
      rooms.map(async (room) => {
        const links = room.members.current.flatMap(({ link }) => link ?? [])
        const relayed = links.filter((link) => link === 'peer-relay' || link === 'server-relay').length
        const { framesSent } = await room.metrics()
        return { leads: room.leader === room.peerId, links: links.length, relayed, framesSent }
      }),
    ),

  watch(): void {
    for (const room of rooms) {
      const known = new Set<unknown>()
      room.variables<string>('poured ').subscribe((values) => {
        for (const value of values.values()) {
          if (known.has(value)) continue
          known.add(value)
          seen.set(Number(value), { count: (seen.get(Number(value))?.count ?? 0) + 1, at: clock() })
        }
      })
    }
  },

  /** When all peers had seen that value. Null until then. */
  seenAt: (value: number): number | null => {
    const { count = 0, at = 0 } = seen.get(value) ?? {}
    return count === rooms.length ? at : null
  },
}
export type Orders = typeof orders

process.on('message', async ({ order, args }: { order: keyof Orders; args: unknown[] }) => {
  try {
    process.send?.({ answer: (await (orders[order] as (...args: unknown[]) => unknown)(...args)) ?? null })
  } catch (error) {
    process.send?.({ error: reasonOf(error) })
  }
})
for (const event of ['disconnect', 'SIGTERM']) process.on(event, () => process.exit())
process.send?.({})
