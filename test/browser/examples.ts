import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { resolveFlag, root } from '../../scripts/tree.js'

interface Answer {
  readonly status: number
  readonly type: string
  readonly body: Uint8Array
}

/**
 * A fixture that runs `npm run examples`, and gives the address of its index. That server builds all examples at each
 * request, which costs more than the pages do, so a cache stands before it.
 */
// biome-ignore lint/correctness/noEmptyPattern: Playwright reads the fixtures that are needed from the pattern.
export async function serve({}, use: (url: string) => Promise<void>): Promise<void> {
  const server = spawn('node', [resolveFlag, 'examples/frame/serve.ts'], {
    cwd: root,
    env: { ...process.env, PORT: '0' },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const [line] = await once(server.stdout, 'data')
  const index = String(line).replace('Comity examples:', '').trim()
  const answers = new Map<string, Promise<Answer>>()
  const cache = createServer(async (request, response) => {
    const { pathname } = new URL(request.url ?? '/', index)
    const answer = answers.get(pathname) ?? load(new URL(pathname, index))
    answers.set(pathname, answer)
    const { status, type, body } = await answer
    response.writeHead(status, { 'content-type': type }).end(body)
  })
  await once(cache.listen(0, '127.0.0.1'), 'listening')
  await use(`http://127.0.0.1:${(cache.address() as AddressInfo).port}/`)
  cache.close().closeAllConnections()
  await Promise.allSettled(answers.values())
  server.kill('SIGTERM')
  await once(server, 'exit')
}

async function load(url: URL): Promise<Answer> {
  const response = await fetch(url)
  return { status: response.status, type: response.headers.get('content-type') ?? '', body: await response.bytes() }
}
