/** Serves the built site to this machine, as a static host would. */
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import send from 'send'
import { outFolder } from './folders.js'

/** Serves `site/dist` at `base`. Takes a free port if `port` is 0 or in use. */
export async function serveDocs(base: string, port: number): Promise<{ url: string; server: Server }> {
  const server = createServer((request, response) => {
    const path = (request.url ?? '/').replace(/\?.*/s, '')
    const notFound = (): void => {
      response.statusCode = 404
      send(request, '/404.html', { root: outFolder }).pipe(response)
    }
    if (!path.startsWith(base)) return notFound()
    send(request, path.slice(base.length - 1), { root: outFolder })
      .on('error', notFound)
      .on('directory', () => response.writeHead(302, { location: `./${path.split('/').at(-1)}/` }).end())
      .pipe(response)
  })
  try {
    await once(server.listen(port, '127.0.0.1'), 'listening')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error
    await once(server.listen(0, '127.0.0.1'), 'listening')
  }
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}${base}`, server }
}
