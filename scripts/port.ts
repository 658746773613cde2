/** Ports for servers that start later, or stop and start again. */
import { once } from 'node:events'
import { createServer, type Server } from 'node:net'

/** The lowest port that is given out. Browsers refuse some ports up to 10,080. */
const firstPort = 20_000
/** The number of ports. They and their claims end below 32,768, where Linux begins to assign ports. macOS and Windows begin higher. */
const portCount = 6_000

/**
 * A free loopback port that the system assigns to no socket, and that no other call gets while this process runs.
 * A listener at `port + portCount` shows that claim to all processes.
 */
export async function freePort(): Promise<number> {
  const start = Math.floor(Math.random() * portCount)
  for (let step = 0; step < portCount; step++) {
    const port = firstPort + ((start + step) % portCount)
    const claim = await listenIfFree(port + portCount)
    claim?.unref()
    const probe = claim && (await listenIfFree(port))
    if (!probe) continue
    await once(probe.close(), 'close')
    return port
  }
  throw new Error(`no port from ${firstPort} to ${firstPort + portCount - 1} is free`)
}

async function listenIfFree(port: number): Promise<Server | null> {
  const server = createServer((socket) => socket.destroy())
  try {
    await once(server.listen(port, '127.0.0.1'), 'listening')
    return server
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    // Windows answers EACCES for the ports that it has reserved.
    if (code === 'EADDRINUSE' || code === 'EACCES') return null
    throw error
  }
}
