/** What a room with a mailbox costs its server while one of two members types, beside Hocuspocus with SQLite. */
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { Doc } from 'yjs'
import { mailbox, observeMailbox } from '../src/mailbox/index.js'
import { createSecret } from '../src/node/index.js'
import { createNodeRooms } from '../src/node/rooms.js'
import { ComityProvider } from '../src/yjs/index.js'
import { addEntry, addParagraphs } from './apps/diary.js'
import { type KeeperProcess, startKeeperProcess } from './keeper-process.js'
import { sizes } from './mailbox.js'
import type { Part } from './result.js'
import { type, whenEqual } from './room-cost.js'
import { hocuspocusSide, type Member, type Side } from './serving-sides.js'
import { sleep } from './waiting.js'

/** The rooms of each size. This process seals the copies of them all, and still has to type on time. */
const rooms = 4
/** Typing is watched from this long after its first key, ms, when the first copies have gone out. */
const warmAfter = 4_000

type Enter = Side['enter']

/** Each size is watched for `seconds`. `folder` takes the servers' data. */
export async function benchMailboxCost(folder: string, seconds: number): Promise<Part> {
  const data = (): string => mkdtempSync(join(folder, 'mailbox-cost-'))
  const hocuspocus = await hocuspocusSide(folder, data())
  const servers = await Promise.all([startKeeperProcess(data(), 'mailbox-server.ts'), hocuspocus.start()])
  const problems = new Set<string>()
  const rows: string[][] = []
  try {
    for (const [size, letters] of sizes) {
      const ourPairs = await openRooms(comityMembers(problems), servers[0], letters)
      const theirPairs = await openRooms(hocuspocus.enter, servers[1], letters)
      const pairs = [...ourPairs, ...theirPairs]
      const typed = type(
        pairs.map(([author]) => author),
        seconds + warmAfter / 1_000,
      )
      await sleep(warmAfter)
      const [ours, theirs] = await Promise.all([watch(servers[0], seconds), watch(servers[1], seconds), typed])
      const figures = [ours.cpu, theirs.cpu, ours.cpu / theirs.cpu, ours.written, theirs.written]
      rows.push([size, ...figures.map((figure) => figure.toFixed(2))])
      for (const pair of pairs) await whenEqual(...pair)
      await Promise.all(pairs.flat().map((member) => member.leave()))
    }
  } finally {
    for (const server of servers) await server.stop()
  }
  return {
    id: 'mailbox-cost',
    title: `the server's cost of one of ${rooms} rooms, for each second in which one of two members types`,
    rows: [],
    tables: [
      { head: ['room', 'mailbox, CPU ms', hocuspocus.name, 'ratio', 'mailbox, KB written', hocuspocus.name], rows },
    ],
    notes: ['aim: a ratio of 0.25'],
    problems: [...problems],
  }
}

/** A mailbox that fails would cost its server nothing, so each error goes into `problems`. */
function comityMembers(problems: Set<string>): Enter {
  const secrets = new Map<string, string>()
  let members = 0
  return async (url, name) => {
    const secret = secrets.get(name) ?? (await createSecret(name))
    secrets.set(name, secret)
    // The peers of a process share one socket for each URL.
    const signaling = `${url}?member=${++members}`
    const options = { signaling, secret, webrtc: true, iceServers: [], mailbox: mailbox(url) }
    const room = await createNodeRooms().join(name, { create: true, ...options, partition: 'reopen' })
    observeMailbox(room).subscribe(({ state, error }) => {
      if (error || state === 'unused') problems.add(error?.message ?? 'a room does not use its mailbox')
    })
    const { doc, awareness } = new ComityProvider(room, 'diary', new Doc())
    return { doc, awareness, invite: async () => {}, leave: () => room.leave() }
  }
}

async function openRooms(enter: Enter, { url }: KeeperProcess, letters: number): Promise<[Member, Member][]> {
  const pairs: [author: Member, other: Member][] = []
  while (pairs.length < rooms) {
    const name = `room ${pairs.length} of ${letters}`
    const [author, other] = [await enter(url, name), await enter(url, name)]
    addParagraphs(author.doc, letters)
    addEntry(author.doc)
    await whenEqual(author, other)
    pairs.push([author, other])
  }
  return pairs
}

/** CPU ms and written KB, for each room and second. */
async function watch(server: KeeperProcess, seconds: number): Promise<{ cpu: number; written: number }> {
  const before = await server.ask('look')
  await sleep(seconds * 1_000)
  const after = await server.ask('look')
  const roomSeconds = (rooms * (after.at - before.at)) / 1_000
  const written = ((after.written ?? Number.NaN) - (before.written ?? 0)) / 1_000
  return { cpu: (after.cpu - before.cpu) / roomSeconds, written: written / roomSeconds }
}
