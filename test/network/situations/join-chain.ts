/** Prints each step of a newcomer's join with its time in round trips since the page's first byte: the chain of docs/reference/benchmarks.md. */
import { decodeFrame, type Item } from '../../../src/host/wire/frame.js'
import { distance, type HomePage, situation, stun } from '../lab/index.js'
import type { Seen } from '../lab/page.js'

/** Between the homes, ms: long enough that disks and workers add little. */
const roundTrip = 250
/** The page carries the frames, so that it can note them. */
const common = { iceServers: [stun], channels: 'page' as const }
const background = /^(ping|pong|condition|links|heartbeat|append\(0\))/

/** From now on the page notes its signals, the states of ICE, and the frames on its links. */
function tap(page: HomePage): Promise<void> {
  return page.evaluate(() => {
    const noteSignal = (way: string, data: unknown): void => {
      if (typeof data !== 'string') {
        lab.note(way, `packet of ${(data as ArrayBuffer).byteLength} bytes`)
        return
      }
      const [, kind] = /\\"type\\":\\"(\w+)/.exec(String(data)) ?? /"type":"([\w-]+)/.exec(String(data)) ?? []
      lab.note(way, `${kind} ${/ typ (\w+)/.exec(String(data))?.[1] ?? ''}`)
    }
    globalThis.WebSocket = class extends WebSocket {
      constructor(url: string | URL) {
        super(url)
        this.addEventListener('message', ({ data }) => noteSignal('server →', data))
      }

      override send(data: string): void {
        noteSignal('→ server', data)
        super.send(data)
      }
    }
    globalThis.RTCPeerConnection = class extends RTCPeerConnection {
      override createDataChannel(label: string, init?: RTCDataChannelInit): RTCDataChannel {
        const channel = super.createDataChannel(label, init)
        if (!init?.negotiated) return channel
        if (label === 'comity-control') {
          this.addEventListener('iceconnectionstatechange', () => lab.note('ice', this.iceConnectionState))
          channel.addEventListener('open', () => lab.note('channel', 'open'))
        }
        const send = channel.send.bind(channel)
        channel.addEventListener('message', ({ data }) => lab.note('link →', new Uint8Array(data).join()))
        channel.send = (data: unknown): void => {
          lab.note('→ link', new Uint8Array(data as ArrayBuffer).join())
          send(data as ArrayBuffer)
        }
        return channel
      }
    }
  })
}

function nameOf(item: Item): string {
  if (item.type !== 'raft') return item.type
  const { message } = item
  if (message.type === 'append') return `append(${message.entries.length})`
  return message.type === 'appendReply' && message.rejected ? 'appendReply(rejected)' : message.type
}

/** Empty for a frame for which no step of a join waits. */
function describe({ kind, text }: Seen): string {
  if (!kind.includes('link')) return `${kind} ${text}`
  const decoded = decodeFrame(Uint8Array.from(text.split(',').slice(1), Number))
  const names = decoded.ok ? decoded.frame.items.map(nameOf).filter((name) => !background.test(name)) : ['a piece']
  return names.length > 0 ? `${kind} ${names.join(', ')}` : ''
}

await situation(async ({ home, expect }) => {
  const homes = await Promise.all([home('ann'), home('bob'), home('cid')])
  for (const relayFirst of [false, true]) {
    const [room, options] = [relayFirst ? 'relay-first' : 'direct', { ...common, relayFirst }]
    distance(homes, 0)
    const pages = [await homes[0].page()]
    await pages[0]?.enter(room, options)
    for (const [i, newcomer] of homes.slice(1).entries()) {
      distance(homes, 0)
      const page = await newcomer.page()
      pages.push(page)
      // This puts the library's chunks into the browser's cache.
      await page.enter(`${room}-${i}`, options)
      await page.evaluate(() => lab.room.leave())
      distance(homes, roundTrip)
      await page.reload()
      await tap(page)
      const since = await page.evaluate(() => {
        const [{ responseStart = 0 } = {}] = performance.getEntriesByType('navigation') as PerformanceNavigationTiming[]
        return performance.timeOrigin + responseStart
      })
      const { ms, pending, error } = await page.enter(room, options)
      for (const seen of await page.seen()) {
        const step = describe(seen)
        if (step) console.log(`  ${((seen.at - since) / roundTrip).toFixed(1)} ${step}`)
      }
      expect(!pending && !error, `${room}: peer ${i + 2} has joined in ${(ms / roundTrip).toFixed(1)} round trips`)
    }
    for (const page of pages) await page.close()
  }
})
