/** For the tests of removals: a server with users, and its pages as Node peers. A page's token is its user. */

import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished } from 'vitest'
import { WebSocket, WebSocketServer } from 'ws'
import { Doc } from 'yjs'
import { freePort } from '../../scripts/port.js'
import { createSignalingServer, type SignalingServer, type SignalingServerOptions } from '../signaling/index.js'
import { temporaryPath } from '../storage/lmdb/test-directories.js'
import { ComityProvider } from '../yjs/index.js'
import { createSecret, type NodeJoinOptions, type Room, roomAddress } from './index.js'
import { createNodeRooms } from './rooms.js'
import { type Hurry, useQuickTime } from './test-time.js'

export const name = 'plans'
/** A removed user reads and writes nothing from this long after the call, ms. */
const promisedMs = 5_000
/** How long a leaver may try to find another path, ms: longer than a relay by a peer and one by the server take together. */
const triesMs = 8_000

export const pass = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))
export const ignore = (): void => {}

/** The test's time-out bounds it. Unlike `expect.poll` it leaves the clocks alone. */
export async function until(holds: () => unknown): Promise<void> {
  while (!holds()) await pass(20)
}

export const linkOf = (room: Room, other: Room) =>
  room.members.current.find(({ peerId }) => peerId === other.peerId)?.link
export const votersOf = (room: Room): number => room.members.current.filter(({ role }) => role === 'voter').length

/** A page's way to the server, which a test can break. */
export interface Line {
  readonly url: string
  setUp(isUp: boolean): void
}

export class Office {
  readonly hurry: Hurry = useQuickTime()
  /** The users that `authorize` refuses in the room. The guests' address is open to all. */
  readonly gone = new Set<string>()
  secret = ''
  address = ''
  server!: SignalingServer
  #options: SignalingServerOptions = {}

  static async open({ isKept = false } = {}): Promise<Office> {
    const office = new Office()
    const secret = await createSecret(name)
    office.secret = secret
    office.address = await roomAddress(name, secret)
    const keep = { directory: temporaryPath(), secretOf: () => ({ name, secret }), log: ignore }
    office.#options = isKept ? { keep } : { stateFile: `${temporaryPath()}/state.json` }
    await office.start()
    onTestFinished(() => office.hurry(office.server.close()), 60_000)
    return office
  }

  /** A later start takes the same port and disk. */
  async start(): Promise<void> {
    this.server = await createSignalingServer({
      ...(this.server ? {} : { settleMs: 0 }),
      ...this.#options,
      host: '127.0.0.1',
      port: this.server ? Number(new URL(this.server.url).port) : await freePort(),
      authorize: ({ token = '' }, room) => room !== this.address || !this.gone.has(token),
      userOf: ({ token }) => token,
    })
  }

  async join(user: string, options: NodeJoinOptions = {}): Promise<Room> {
    const room = await createNodeRooms().join(name, {
      signaling: this.server.url,
      secret: this.secret,
      token: () => user,

      admission: 'server',
      directory: temporaryPath(),
      onWaiting: ignore,
      ...options,
    })
    room.addEventListener('error', ignore)
    onTestFinished(() => this.hurry(room.leave()), 60_000)
    return room
  }

  /** A client that claims the option and keeps none of its rules. It hears of no removal, and dials again when refused. */
  async joinDeaf(user: string, options: NodeJoinOptions = {}): Promise<Room> {
    return this.join(user, { admission: 'any', signaling: (await this.line({ isDeaf: true })).url, ...options })
  }

  async line({ isDeaf = false } = {}): Promise<Line> {
    const proxy = new WebSocketServer({ host: '127.0.0.1', port: 0 })
    let isUp = true
    proxy.on('connection', (page) => (isUp ? passOn(page, this.server.url, isDeaf) : page.terminate()))
    await once(proxy, 'listening')
    const setUp = (up: boolean): void => {
      isUp = up
      if (!up) for (const page of proxy.clients) page.terminate()
    }
    onTestFinished(() => {
      setUp(false)
      proxy.close()
    })
    return { url: `ws://127.0.0.1:${(proxy.address() as AddressInfo).port}`, setUp }
  }

  /** Resolves 5 s after the call. */
  async remove(user: string): Promise<void> {
    this.gone.add(user)
    await Promise.all([this.server.removeUser(this.address, user), pass(promisedMs)])
  }

  /** From this instant on, nothing passes between those who stay and the leavers, and those who stay go on. */
  async expectApart(staying: readonly Room[], leavers: readonly Room[]): Promise<void> {
    const [ours, theirs] = [staying.map((room) => speak(room, 'staying')), leavers.map((room) => speak(room, 'leaver'))]
    await this.hurry(pass(triesMs))
    await this.hurry(Promise.all(ours.map(({ stored }) => stored)))
    for (const { heard } of ours) {
      expect(await heard('leaver')).toEqual([])
      expect(await heard('staying')).toEqual(expect.arrayContaining(['variable', 'store']))
    }
    for (const { heard } of theirs) expect(await heard('staying')).toEqual([])
  }
}

/** Writes a word by each means. `heard` lists the means by which a word has reached this page. */
function speak(room: Room, word: string) {
  const stored = room.store.set(word, true)
  stored.catch(ignore)
  room.variable(word).set(true).catch(ignore)
  room.presence.declare({ word })
  const doc = new Doc()
  const provider = new ComityProvider(room, 'text', doc)
  provider.on('error', ignore)
  onTestFinished(() => provider.destroy())
  doc.getMap().set(word, true)
  const heard = async (other: string): Promise<string[]> => {
    await room.variable(other, { until: 'local' }).loaded
    const isInRoom = room.members.current.length > 0
    const means = {
      variable: room.variable(other).current,
      store: isInRoom && (await room.store.get(other, { consistency: 'local' })),
      document: doc.getMap().has(other),
      presence: JSON.stringify([...room.presence.current]).includes(other),
    }
    return Object.entries(means).flatMap(([means, value]) => (value ? means : []))
  }
  return { stored, heard }
}

function passOn(page: WebSocket, url: string, isDeaf: boolean): void {
  const server = new WebSocket(url)
  const opened = once(server, 'open')
  opened.catch(ignore)
  page.on('error', ignore).on('close', () => server.terminate())
  server.on('error', ignore).on('close', () => page.close(4000))
  page.on('message', (data, binary) => {
    const frame = binary ? data : JSON.stringify({ ...JSON.parse(String(data)), shares: false, admission: true })
    opened.then(() => server.send(frame, { binary }), ignore)
  })
  server.on('message', (data, binary) => {
    const isNotice = !binary && ['removed', 'removal', 'error'].includes(JSON.parse(String(data)).type)
    if (!isDeaf || !isNotice) page.send(data, { binary })
  })
}
