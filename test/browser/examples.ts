import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { root } from '../../scripts/tree.js'

/** A fixture that runs `npm run examples`, and gives the address of its index. */
// biome-ignore lint/correctness/noEmptyPattern: Playwright reads the fixtures that are needed from the pattern.
export async function serve({}, use: (url: string) => Promise<void>): Promise<void> {
  const server = spawn('node', ['scripts/run.mjs', 'examples/frame/serve.ts'], {
    cwd: root,
    env: { ...process.env, PORT: '0' },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const [line] = await once(server.stdout, 'data')
  await use(String(line).replace('Comity examples:', '').trim())
  server.kill('SIGTERM')
  await once(server, 'exit')
}
