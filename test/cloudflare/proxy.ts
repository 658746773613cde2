/** A reverse proxy on loopback that a test can stop and start. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { onTestFinished } from 'vitest'

export interface TcpProxy {
  /** The server's URL with the proxy's port. */
  readonly url: string
  /** Ends each connection without a frame of WebSocket, as a killed proxy does. Later dials pass again. */
  cut(): void
  /** Passes no further byte on the present connections, as a dead network does. */
  freeze(): void
}

/** Forwards to the server at `target` until the test ends. */
export async function startProxy(target: string): Promise<TcpProxy> {
  const url = new URL(target)
  const port = Number(url.port)
  const sockets: Socket[] = []
  const proxy = createServer((client) => {
    const server = connect(port, '127.0.0.1')
    sockets.push(client, server)
    for (const socket of [client, server]) socket.on('error', () => {})
    client.pipe(server).pipe(client)
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  const cut = (): void => {
    for (const socket of sockets.splice(0)) socket.destroy()
  }
  const freeze = (): void => {
    for (const socket of sockets) socket.unpipe()
  }
  onTestFinished(() => {
    cut()
    proxy.close()
  })
  url.port = String((proxy.address() as AddressInfo).port)
  return { url: url.href, cut, freeze }
}
