import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join as joinPath } from 'node:path'
import process from 'node:process'
import { WebsocketClient } from 'lib0/websocket'
import { connect as connectMqtt } from 'mqtt'
import { expect, it, onTestFinished, vi } from 'vitest'
import WebSocket from 'ws'
import { findMosquitto, noMosquitto } from '../../scripts/mosquitto.js'
import { freePort } from '../../scripts/port.js'
import { root } from '../../scripts/tree.js'
import type { SignalingTransport } from '../../src/index.js'
import { createSecret, type Room } from '../../src/node/index.js'
import { createNodeRooms } from '../../src/node/rooms.js'
import { nostr } from '../../src/nostr/index.js'
import { startRelay } from '../../src/nostr/test-relay.js'
import { blockOf, evaluate, itRunsEveryBlock, threeTabs } from './harness.js'

const manual = ['docs/guide/meeting.md', 'docs/reference/meeting.md']
const mosquitto = findMosquitto()
if (!mosquitto) console.warn(noMosquitto)

/** Resolves when the program listens on that port of the loopback interface. */
async function serve(port: number, program: string, args: readonly string[]): Promise<void> {
  const child = spawn(program, args, { env: { ...process.env, PORT: String(port) }, stdio: 'ignore' })
  onTestFinished(() => void child.kill('SIGKILL'))
  const knock = async () => {
    const socket = connect(port, '127.0.0.1')
    await once(socket, 'connect').finally(() => socket.destroy())
  }
  await vi.waitFor(knock, { timeout: 60_000 })
}

/** Two peers run the block, one after the other, and take turns with a lock. */
async function meet(quote: string, given: Record<string, unknown>): Promise<void> {
  vi.stubGlobal('WebSocket', WebSocket)
  onTestFinished(() => void vi.unstubAllGlobals())
  const secret = await createSecret('minutes')
  const rooms: Room[] = []
  for (const turn of [0, 1]) {
    // The block is a page's, which founds a room by default.
    const join = (name: string, options: object) => createNodeRooms().join(name, { create: true, ...options })
    const names = { ...given, join, secret, iceServers: [] }
    const room = await evaluate<Room>(blockOf(manual, quote), names, 'room')
    onTestFinished(() => room.leave())
    rooms.push(room)
    expect(await room.locks.request('turn', () => room.counter('turns').add(1))).toBe(turn + 1)
  }
  expect(rooms[1]?.members.current).toHaveLength(2)
}

/** The block's transport reports a break of its last socket, and by then hears the answers to what it publishes. */
async function reconnect(quote: string, given: Record<string, unknown>, cut: () => void): Promise<void> {
  const names = { ...given, join: () => {}, secret: '', iceServers: [] }
  const transport = await evaluate<SignalingTransport>(blockOf(manual, quote), names, 'signaling')
  const { signal } = new AbortController()
  const heard = new Promise((receive) => {
    const onReconnect = () => void transport.publish('topic', 'back')
    void Promise.resolve(transport.subscribe('topic', receive, { signal, onReconnect })).then(cut)
  })
  expect(await heard).toBe('back')
}

it('two peers meet at a Nostr relay', async () => {
  const { url, close } = await startRelay()
  onTestFinished(close)
  await meet('nostr(', { nostr, relays: [url] })
})

it.skipIf(!mosquitto)('two peers meet at an MQTT broker, and a break is reported', async () => {
  const [folder, port] = [mkdtempSync(joinPath(tmpdir(), 'comity-')), await freePort()]
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const settings = joinPath(folder, 'mosquitto.conf')
  writeFileSync(settings, `listener ${port} 127.0.0.1\nallow_anonymous true\n`)
  await serve(port, mosquitto ?? '', ['-c', settings])
  let cut = (): void => {}
  const connect = (url: string) => {
    const client = connectMqtt(url)
    cut = () => void client.stream.destroy()
    onTestFinished(() => void client.end(true))
    return client
  }
  const given = { connect, brokerUrl: `mqtt://127.0.0.1:${port}` }
  await meet('subscribeAsync', given)
  await reconnect('subscribeAsync', given, () => cut())
})

it('two peers meet at the signaling server of y-webrtc, and a break is reported', async () => {
  const port = await freePort()
  // That server has no option for its address.
  const onLoopback = `
    import { Server } from 'node:http'
    const { listen } = Server.prototype
    Server.prototype.listen = function (port) { return listen.call(this, port, '127.0.0.1') }
    await import(${JSON.stringify(joinPath(root, 'node_modules/y-webrtc/bin/server.js'))})`
  await serve(port, process.execPath, ['--input-type=module', '--eval', onLoopback])
  let cut = (): void => {}
  class Client extends WebsocketClient {
    constructor(url: string) {
      super(url)
      cut = () => this.ws?.close()
      onTestFinished(() => this.destroy())
    }
  }
  const given = { WebsocketClient: Client, serverUrl: `ws://127.0.0.1:${port}` }
  await meet('WebsocketClient', given)
  await reconnect('WebsocketClient', given, () => cut())
})

it('a page counts the connected pages', async () => {
  const { story, a, b } = await threeTabs('lobby')
  const body = await story.run<Element>(a, blockOf(manual, "'lobby'"), {}, 'document.body')
  await story.leave(b)
  await story.pass(1_000)
  expect(body.textContent).toBe('Connected pages: 2')
})

itRunsEveryBlock(manual, mosquitto ? {} : { subscribeAsync: 'this machine has no mosquitto' })
