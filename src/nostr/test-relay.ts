import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { EventRepository } from '@nostr-relay/common'
import { NostrRelay } from '@nostr-relay/core'
import { Validator } from '@nostr-relay/validator'
import { WebSocketServer } from 'ws'
import type { NostrEvent } from './event.js'
import { open, type Policy } from './test-policies.js'

// For tests: the relay of `@nostr-relay/core` on loopback, behind a policy. It checks ids and signatures.

class NoEvents extends EventRepository {
  isSearchSupported = () => false
  upsert = () => ({ isDuplicate: false })
  find = () => []
  destroy = async () => {}
}

/** May return a frame that is sent in place of the relay's own answer. */
type Answer = (frame: unknown[]) => unknown

/**
 * `counts` has the events that were published, the policy's refusals of any kind, the sockets that were dialed, and the bans.
 * `skip(ms)` sets the policy's clock ahead. A replay ignores the filter's `limit`, as the worst relay would.
 */
export async function startRelay(rule: Policy | Answer = open, port = 0) {
  const [policy, answer]: [Policy, Answer] = typeof rule === 'function' ? [open, rule] : [rule, () => {}]
  const [relay, validator] = [new NostrRelay(new NoEvents()), new Validator()]
  const recording: string[] = []
  const stored: { event: NostrEvent; until: number }[] = []
  const counts = {
    events: 0,
    refusals: 0,
    sockets: 0,
    get bans(): number {
      return policy.bans
    },
  }
  let skipped = 0
  const now = (): number => Date.now() + skipped
  const counted = (refusal: string | null): string | null => {
    if (refusal) counts.refusals++
    return refusal
  }

  /** The policy's answer to a frame, if it refuses. */
  const judge = ([type, first]: unknown[], address: string): unknown[] | null => {
    if (type === 'REQ') {
      const refusal = counted(policy.request(address, now()))
      return refusal ? ['CLOSED', first, refusal] : null
    }
    if (type !== 'EVENT') return null
    const event = first as NostrEvent
    const refusal = counted(policy.event(address, now(), event.created_at))
    if (!refusal && policy.storesFor > 0) stored.push({ event, until: now() + policy.storesFor })
    return refusal ? ['OK', event.id, false, refusal] : null
  }
  const replay = ([type, id, filter]: unknown[]): unknown[][] => {
    const topics = type === 'REQ' ? (filter as { '#t': unknown[] })['#t'] : []
    const due = stored.filter(({ event, until }) => now() < until && topics.includes(event.tags[0]?.[1]))
    return due.reverse().map(({ event }) => ['EVENT', id, event])
  }

  const addressOf = (request: IncomingMessage): string => request.socket.remoteAddress ?? ''
  const server = new WebSocketServer({
    host: '127.0.0.1',
    port,
    verifyClient: ({ req }, done) => {
      counts.sockets++
      done(!counted(policy.connection(addressOf(req), now())), 429)
    },
  })
  server.on('connection', (socket, request) => {
    const address = addressOf(request)
    relay.handleConnection(socket)
    socket.on('close', () => relay.handleDisconnect(socket))
    socket.on('message', async (data) => {
      recording.push(String(data))
      const frame: unknown[] = JSON.parse(String(data))
      if (frame[0] === 'EVENT') counts.events++
      const own = answer(frame) || judge(frame, address)
      for (const sent of own ? [own] : replay(frame)) socket.send(JSON.stringify(sent))
      if (!own) await relay.handleMessage(socket, await validator.validateIncomingMessage(String(data)))
    })
  })
  await once(server, 'listening')
  const bound = (server.address() as AddressInfo).port
  const skip = (ms: number): void => {
    skipped += ms
  }
  const close = async () => {
    for (const socket of server.clients) socket.terminate()
    await new Promise((resolve) => server.close(resolve))
  }
  return { url: `ws://127.0.0.1:${bound}`, port: bound, recording, counts, clients: server.clients, skip, close }
}
