import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { EventRepository } from '@nostr-relay/common'
import { NostrRelay } from '@nostr-relay/core'
import { Validator } from '@nostr-relay/validator'
import { WebSocketServer } from 'ws'

// For tests: the relay of `@nostr-relay/core` on loopback. It checks ids and signatures, and stores nothing.

class NoEvents extends EventRepository {
  isSearchSupported = () => false
  upsert = () => ({ isDuplicate: false })
  find = () => []
  destroy = async () => {}
}

/** `answer` may return a frame that is sent in place of the relay's own answer. */
export async function startRelay(answer: (frame: unknown[]) => unknown = () => {}, port = 0) {
  const [relay, validator] = [new NostrRelay(new NoEvents()), new Validator()]
  const server = new WebSocketServer({ host: '127.0.0.1', port })
  const recording: string[] = []
  server.on('connection', (socket) => {
    relay.handleConnection(socket)
    socket.on('close', () => relay.handleDisconnect(socket))
    socket.on('message', async (data) => {
      recording.push(String(data))
      const own = answer(JSON.parse(String(data)))
      if (own) socket.send(JSON.stringify(own))
      else await relay.handleMessage(socket, await validator.validateIncomingMessage(String(data)))
    })
  })
  await once(server, 'listening')
  const bound = (server.address() as AddressInfo).port
  const close = async () => {
    for (const socket of server.clients) socket.terminate()
    await new Promise((resolve) => server.close(resolve))
  }
  return { url: `ws://127.0.0.1:${bound}`, port: bound, recording, clients: server.clients, close }
}
