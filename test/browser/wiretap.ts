/** A proxy in front of the demo's server that records all that the server is told, and all that it says over WebSockets. */
import { once } from 'node:events'
import { createServer, request as forward, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { unescape as withoutEscapes } from 'node:querystring'
import { WebSocket, WebSocketServer } from 'ws'

export interface Recorded {
  /** `http`: a request's line and headers, or a part of its body. `binary`: a frame of the relay. */
  readonly kind: 'http' | 'text' | 'binary' | 'control'
  readonly to: 'server' | 'page'
  readonly bytes: Buffer
}

export interface Wiretap {
  /** Takes the place of the server's address. */
  readonly url: string
  readonly recording: readonly Recorded[]
  close(): void
}

/** `server`: an address on this machine, with a closing slash. */
export async function startWiretap(server: string): Promise<Wiretap> {
  const recording: Recorded[] = []
  const { origin } = new URL(server)
  const sockets = new WebSocketServer({ noServer: true })

  const recordHead = ({ method, url, rawHeaders }: IncomingMessage) =>
    recording.push({ kind: 'http', to: 'server', bytes: Buffer.from([`${method} ${url}`, ...rawHeaders].join('\n')) })

  function pass(from: WebSocket, other: WebSocket, to: Recorded['to']): void {
    const recordControl = (bytes: Buffer) => recording.push({ kind: 'control', to, bytes })
    from.on('message', (bytes: Buffer, binary) => {
      recording.push({ kind: binary ? 'binary' : 'text', to, bytes })
      other.send(bytes, { binary })
    })
    from.on('ping', recordControl).on('pong', recordControl)
    from.on('close', (_code, reason) => {
      recordControl(reason)
      other.close()
    })
  }

  const proxy = createServer((request, response) => {
    recordHead(request)
    const { method, url } = request
    // The demo lets in only its own pages.
    const headers = { ...request.headers, ...(request.headers.origin && { origin }) }
    const onward = forward(origin + url, { method, headers }, (answer) => {
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers))
    })
    request.on('data', (bytes: Buffer) => recording.push({ kind: 'http', to: 'server', bytes }))
    request.pipe(onward.on('error', () => response.destroy()))
  })
  proxy.on('upgrade', (request, socket, head) => {
    recordHead(request)
    const upstream = new WebSocket(origin.replace('http', 'ws') + request.url, { origin })
    upstream.on('error', () => socket.destroy())
    socket.on('error', () => upstream.terminate())
    upstream.on('open', () =>
      sockets.handleUpgrade(request, socket, head, (page) => {
        pass(page, upstream, 'server')
        pass(upstream, page, 'page')
      }),
    )
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  return {
    url: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}/`,
    recording,
    close() {
      for (const page of sockets.clients) page.terminate()
      proxy.close()
      proxy.closeAllConnections()
    },
  }
}

/** The names of those needles that the recording has: as they are, or under up to two layers of base64, hex or URL escapes. */
export function findIn(
  recording: readonly Pick<Recorded, 'bytes'>[],
  needles: Record<string, string | Buffer>,
): string[] {
  const plain = recording.map(({ bytes }) => bytes)
  const once = plain.flatMap(decodingsOf)
  const all = [...plain, ...once, ...once.flatMap(decodingsOf)]
  return Object.entries(needles).flatMap(([name, needle]) => (all.some((bytes) => bytes.includes(needle)) ? name : []))
}

/** A run of digits is decoded at each alignment, since its first ones may belong to the text before it. */
function decodingsOf(bytes: Buffer): Buffer[] {
  const text = bytes.toString('latin1')
  const decode = (runs: RegExp, encoding: BufferEncoding, shifts: number[]) =>
    (text.match(runs) ?? []).flatMap((run) => shifts.map((shift) => Buffer.from(run.slice(shift), encoding)))
  return [
    ...decode(/[\w+/-]{8,}/g, 'base64', [0, 1, 2, 3]),
    ...decode(/[0-9a-f]{8,}/gi, 'hex', [0, 1]),
    ...(text.includes('%') ? [Buffer.from(withoutEscapes(text))] : []),
  ]
}
