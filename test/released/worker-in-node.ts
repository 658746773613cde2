/** A Worker with its Durable Object in this process. No request leaves the process. */
import type { ServerObjectOptions } from '../../src/cloudflare/index.js'
import type { ObjectStorage, RuntimeSocket } from '../../src/cloudflare/platform.js'
import type { MailboxStorage } from '../../src/mailbox/index.js'
import type { ClientMessage, ServerMessage } from '../../src/signaling/protocol.js'
import { Inbox } from '../../src/signaling/test-kit.js'
import type { ServerCode } from './mailbox-code.js'

const url = 'http://127.0.0.1/signal'

export interface WorkerInNode {
  readonly url: string
  /** The names by which the Worker has asked for an object. */
  readonly names: ReadonlySet<string>
  storageOf(address: string): MailboxStorage
  /** Opens a socket, sends the messages, and resolves with the answer to the last one. It has to have that type. */
  ask(messages: readonly ClientMessage[], answer: ServerMessage['type']): Promise<ServerMessage>
  /** Puts the globals back. */
  close(): void
}

/** Until `close`, `fetch` reaches only this Worker, and Node has stand-ins for the globals of Cloudflare's runtime. */
export function startWorker(code: ServerCode, storage: ObjectStorage, options?: ServerObjectOptions): WorkerInNode {
  const object = new (code.createServerObject(options))({ storage })
  const names = new Set<string>()
  const getByName = (name: string) => {
    names.add(name)
    return object
  }
  const fetch = (target: string, init: RequestInit) =>
    code.worker.fetch(new Request(target, init), { COMITY: { getByName } })
  const before = { fetch: globalThis.fetch, Response, FixedLengthStream: undefined, WebSocketPair: undefined }
  /** Node refuses the status of an upgrade. */
  class WorkerResponse extends Response {
    constructor(body: BodyInit | null, init?: ResponseInit) {
      super(body, init?.status === 101 ? {} : init)
    }
  }
  class FixedLengthStream extends TransformStream {
    constructor(_bytes: number) {
      super()
    }
  }
  Object.assign(globalThis, { fetch, Response: WorkerResponse, FixedLengthStream })

  async function ask(messages: readonly ClientMessage[], answer: ServerMessage['type']): Promise<ServerMessage> {
    const inbox = new Inbox<ServerMessage>()
    const listeners = new Map<string, (event: never) => void>()
    const socket: RuntimeSocket = {
      binaryType: '',
      accept() {},
      send: (frame) => inbox.push(JSON.parse(String(frame))),
      close() {},
      addEventListener: (type: string, listener: (event: never) => void) => void listeners.set(type, listener),
    }
    class WebSocketPair {
      readonly 1 = socket
    }
    Object.assign(globalThis, { WebSocketPair })
    await fetch(url, { headers: { upgrade: 'websocket' } })
    const take = (type: string) => inbox.take((message): message is ServerMessage => message.type === type, type)
    for (const message of messages) {
      listeners.get('message')?.({ data: JSON.stringify(message) } as never)
      if (message.type === 'enter' && message !== messages.at(-1)) await take('entered')
    }
    return take(answer)
  }

  return {
    url,
    names,
    storageOf: (address) => code.httpStorage({ url, address }),
    ask,
    close: () => void Object.assign(globalThis, before),
  }
}
