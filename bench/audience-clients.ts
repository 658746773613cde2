/** One process of `audience.ts`: many guests, and as many ends of bare data channels. */
import process from 'node:process'
import { PeerConnection } from 'node-datachannel'
import WebSocket from 'ws'
import { visitOn } from '../src/guests/guest/visit.js'
import type { Visit } from '../src/guests/index.js'
import { guestPlatformWith } from '../src/node/platform.js'
import { loadWebRtc } from '../src/node/webrtc.js'
import { createPlatform } from '../src/signaling/client/platform.js'
import { clock, reasonOf } from './waiting.js'

const rtc = await loadWebRtc()
/** The library closes a connection or a channel that is garbage. */
const bare: { connection: PeerConnection; channel: unknown }[] = []
const visits: Visit[] = []
const troubles: string[] = []
let awaited: { value: string; missing: number; resolve(at: number): void } | undefined
let lastArrival: Promise<number> = Promise.resolve(Number.NaN)

function see(value: unknown): void {
  if (awaited && value === awaited.value && --awaited.missing === 0) awaited.resolve(clock())
}

/** As a browser has, each guest has its own socket and its own user. */
async function enter(ticket: string, signaling: string): Promise<void> {
  const platform = {
    ...guestPlatformWith(rtc),
    ...createPlatform({ createSocket: (url) => new WebSocket(url) as never }),
    storage: () => ({ length: 0, key: () => null, removeItem: () => {}, getItem: () => null, setItem: () => {} }),
  }
  const table = await visitOn(platform, ticket, { signaling, iceServers: [], onWaiting: () => {} })
  table.observeStatus().subscribe(({ status }) => status !== 'ready' && troubles.push(`a guest was ${status}`))
  table.observe('title').subscribe(see)
  await table.observe('title').loaded
  visits.push(table)
}

const orders = {
  /** All at once. */
  async enter(count: number, ticket: string, signaling: string): Promise<void> {
    await Promise.all(Array.from({ length: count }, () => enter(ticket, signaling)))
  },

  /** All guests dispatch at once. Resolves with the time until the last one has its answer in its view, ms. */
  async answer(value: number): Promise<number> {
    const games = visits.map((table) => table.game<{ own: number }, number>('answers'))
    await Promise.all(games.map(({ loaded }) => loaded))
    const began = clock()
    await Promise.all(games.map((game) => game.dispatch(value)))
    if (games.some(({ current }) => current?.own !== value)) throw new Error('a view lacks a confirmed answer')
    return clock() - began
  },

  /** Resolves with the SDP of a bare channel, with its candidates. */
  offer: (): Promise<string> =>
    new Promise((resolve) => {
      const connection = new PeerConnection('bare', { iceServers: [] })
      connection.onGatheringStateChange((state) => {
        if (state === 'complete') resolve(connection.localDescription()?.sdp ?? '')
      })
      const channel = connection.createDataChannel('bare', { negotiated: true, id: 1 })
      channel.onMessage(see)
      bare.push({ connection, channel })
    }),

  /** Takes the answer to the last offer. */
  accept(sdp: string): void {
    bare.at(-1)?.connection.setRemoteDescription(sdp, 'answer')
  },

  expect(value: string, count: number): void {
    lastArrival = new Promise((resolve) => {
      awaited = { value, missing: count, resolve }
    })
  },

  /** When the last client had the expected value, by `clock()`. */
  lastArrival: (): Promise<number> => lastArrival,

  troubles: (): string[] => troubles,
}
export type Orders = typeof orders

process.on('message', async ({ order, args }: { order: keyof Orders; args: unknown[] }) => {
  try {
    process.send?.({ answer: (await (orders[order] as (...args: unknown[]) => unknown)(...args)) ?? null })
  } catch (error) {
    process.send?.({ error: reasonOf(error) })
  }
})
process.on('disconnect', () => process.exit())
process.send?.({})
