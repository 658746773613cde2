/** `cloudflare-closed.ts SECONDS FILE`: the program that `cloudflare.ts` runs in a closed namespace. It writes its tables as JSON. */
import { writeFileSync } from 'node:fs'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Room } from '../src/index.js'
import { Bench, enterMessage, type RawClient } from '../src/signaling/test-kit.js'
import { setup } from '../test/cloudflare/app.js'
import { type LinkKind, People, sees } from '../test/cloudflare/people.js'
import { type Counts, Workerd } from '../test/cloudflare/workerd.js'
import { enterAs } from '../test/package/bar.js'
import type { Table } from './result.js'
import { median } from './samples.js'

/** The page's own, which the bench's copy of the app makes global. */
declare const room: Room

const seconds = Number(process.argv[2])
/** The time between two keys, ms: 60 words a minute. */
const keyMs = 200
/** The time between two moves of a quick game, ms. */
const moveMs = 5_000
/** How long a new room is left alone, ms. Its first link is relayed, and a page probes its server for 20 s after that. */
const settleMs = 30_000
const socketCount = 1_000
const counted = ['requests', 'messages', 'rowsWritten', 'rowsRead'] as const satisfies (keyof Counts)[]

/** The counts of the meeting, and those of an hour after it. */
async function measureUse(
  link: LinkKind | 'alone',
  use: 'idle' | 'typing' | 'locking',
): Promise<Record<'meeting' | 'hour', string[]>> {
  const [workerd, people] = [await new Workerd().start(), new People()]
  const [ada] = link === 'alone' ? [await people.open(workerd.origin)] : await people.meet(workerd.origin, link)
  if (link === 'alone') await enterAs(ada, 'Ada')
  await ada.getByLabel('Note').focus()
  await sleep(settleMs)
  const before = await workerd.counts()
  const began = performance.now()
  for (let at = keyMs; at <= seconds * 1_000; at += keyMs) {
    if (use === 'typing') await ada.keyboard.type('a')
    if (use === 'locking') await ada.evaluate(() => room.locks.request('bench', () => {}))
    await sleep(Math.max(0, began + at - performance.now()))
  }
  const after = await workerd.counts()
  const hours = (performance.now() - began) / 3_600_000
  await people.quit()
  await workerd.kill()
  return {
    meeting: ['the first meeting', ...counted.map((name) => String(before[name]))],
    hour: [`an hour, ${use}, ${link}`, ...counted.map((name) => ((after[name] - before[name]) / hours).toFixed(0))],
  }
}

/** The counts of an hour in which four play, and one of them has no direct link. */
async function measureGame(): Promise<string[]> {
  const [workerd, people] = [await new Workerd().start(), new People()]
  const players = [...(await people.meet(workerd.origin))]
  for (const [name, link] of [
    ['Cat', 'webrtc'],
    ['Dan', 'server-relay'],
  ] as const) {
    const page = await people.open(players[0]?.url() ?? '', link)
    await enterAs(page, name)
    await sees(page, `${players.push(page)} here`)
  }
  await sleep(settleMs)
  const [before, began] = [await workerd.counts(), performance.now()]
  for (let move = 1; move * moveMs <= seconds * 1_000; move++) {
    await players[move % players.length]?.evaluate((move) => room.store.set('board', move), move)
    await sleep(Math.max(0, began + move * moveMs - performance.now()))
  }
  const [after, hours] = [await workerd.counts(), (performance.now() - began) / 3_600_000]
  await people.quit()
  await workerd.kill()
  const counts = counted.map((name) => ((after[name] - before[name]) / hours).toFixed(0))
  return ['an hour, a game of four, one on the relay', ...counts]
}

/** Rooms of four, each with a network address of its own. */
async function measureSockets(): Promise<Table> {
  const [workerd, bench] = [await new Workerd().start(), new Bench()]
  const clients: RawClient[] = []
  const rows: string[][] = []
  for (const count of [4, socketCount]) {
    while (clients.length < count) {
      const room = String(Math.floor(clients.length / 4))
      const client = await bench.raw(workerd.url, { 'cf-connecting-ip': `192.0.2.${room}` })
      client.send(enterMessage(room, `peer ${clients.length}`))
      client.send({ type: 'register', roomId: room, existing: false })
      await client.take('registered')
      clients.push(client)
    }
    const trips: number[] = []
    for (const client of clients) {
      // As with pages, the pings of 1,000 sockets take 20 s.
      await sleep(20_000 / socketCount)
      const began = performance.now()
      await client.settle()
      trips.push(performance.now() - began)
    }
    const open = clients.filter(({ socket }) => socket.readyState === socket.OPEN)
    rows.push([String(open.length), workerd.peakMegabytes.toFixed(0), median(trips).toFixed(1)])
  }
  await bench.dispose()
  await workerd.kill()
  return { head: ['open sockets', 'peak of the process, MB', 'p50 of a ping, ms'], rows }
}

await setup()
// Counts do not depend on the load, so the rooms run side by side, each with its own workerd.
const uses = await Promise.all([
  measureUse('webrtc', 'idle'),
  measureUse('webrtc', 'typing'),
  measureUse('server-relay', 'idle'),
  measureUse('server-relay', 'typing'),
  // A visible page that votes alone pings signaling every 2 s while it has something at stake.
  measureUse('alone', 'idle'),
  measureUse('alone', 'typing'),
  // Such a page also lists its box before a decision.
  measureUse('alone', 'locking'),
])
const quotas: Table = {
  head: [`scaled from ${seconds} s`, 'HTTP requests', 'socket messages', 'written rows', 'read rows'],
  rows: [uses[0].meeting, ...uses.map(({ hour }) => hour), await measureGame()],
}
writeFileSync(String(process.argv[3]), JSON.stringify([quotas, await measureSockets()]))
