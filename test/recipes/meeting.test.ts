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
import { createSecret, type Room } from '../../src/node/index.js'
import { createNodeRooms } from '../../src/node/rooms.js'
import { nostr } from '../../src/nostr/index.js'
import { startRelay } from '../../src/nostr/test-relay.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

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
    const names = { ...given, join: createNodeRooms().join, secret, iceServers: [] }
    const room = await evaluate<Room>(blockOf('docs/meeting.md', quote), names, 'room')
    onTestFinished(() => room.leave())
    rooms.push(room)
    expect(await room.locks.request('turn', () => room.counter('turns').add(1))).toBe(turn + 1)
  }
  expect(rooms[1]?.members.current).toHaveLength(2)
}

it('two peers meet at a Nostr relay', async () => {
  const { url, close } = await startRelay()
  onTestFinished(close)
  await meet('nostr(', { nostr, relays: [url] })
})

it.skipIf(!mosquitto)('two peers meet at an MQTT broker', async () => {
  const [folder, port] = [mkdtempSync(joinPath(tmpdir(), 'comity-')), await freePort()]
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const settings = joinPath(folder, 'mosquitto.conf')
  writeFileSync(settings, `listener ${port} 127.0.0.1\nallow_anonymous true\n`)
  await serve(port, mosquitto ?? '', ['-c', settings])
  const connect = (url: string) => {
    const client = connectMqtt(url)
    onTestFinished(() => void client.end(true))
    return client
  }
  await meet('subscribeAsync', { connect, brokerUrl: `mqtt://127.0.0.1:${port}` })
})

it('two peers meet at the signaling server of y-webrtc', async () => {
  const port = await freePort()
  // That server has no option for its address.
  const onLoopback = `
    import { Server } from 'node:http'
    const { listen } = Server.prototype
    Server.prototype.listen = function (port) { return listen.call(this, port, '127.0.0.1') }
    await import(${JSON.stringify(joinPath(root, 'node_modules/y-webrtc/bin/server.js'))})`
  await serve(port, process.execPath, ['--input-type=module', '--eval', onLoopback])
  class Client extends WebsocketClient {
    constructor(url: string) {
      super(url)
      onTestFinished(() => this.destroy())
    }
  }
  await meet('WebsocketClient', { WebsocketClient: Client, serverUrl: `ws://127.0.0.1:${port}` })
})

itRunsEveryBlock('docs/meeting.md', mosquitto ? {} : { subscribeAsync: 'this machine has no mosquitto' })
