/** Runs examples/django on loopback, and passes requests on to it as a reverse proxy does. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { request as forward, type IncomingMessage, type ServerResponse } from 'node:http'
import { join, resolve } from 'node:path'
import process from 'node:process'
import { pipeline } from 'node:stream'
import { promisify } from 'node:util'
import { identifyAt } from '../src/command/identify.js'
import type { Identify } from '../src/signaling/index.js'
import { freePort } from './port.js'
import { root } from './tree.js'

export interface Django {
  /** Asks the login's route, as `comity signal --identify` does. */
  readonly identify: Identify
  /** Rejects with Django's last output when its process has ended. */
  readonly ended: Promise<never>
  answer(request: IncomingMessage, response: ServerResponse): void
  close(): Promise<void>
}

/** An error has this many characters of Django's output. */
const outputMax = 4_000

/** Resolves once Django listens. `data` is the folder of its database, and `variables` add to its environment. */
export async function startDjango(python: string, data: string, variables: NodeJS.ProcessEnv = {}): Promise<Django> {
  const env = {
    ...process.env,
    DATA: resolve(data),
    DJANGO_SETTINGS_MODULE: 'crm.settings',
    PYTHONDONTWRITEBYTECODE: '1',
    PYTHONUNBUFFERED: '1',
    ...variables,
  }
  const options = { cwd: join(root, 'examples/django'), env }
  mkdirSync(data, { recursive: true })
  await promisify(execFile)(python, ['seed.py'], options)

  const port = await freePort()
  const child = spawn(python, ['-m', 'django', 'runserver', '--noreload', `127.0.0.1:${port}`], options)
  const kill = (): boolean => child.kill()
  process.once('exit', kill)
  let output = ''
  const listens = new Promise<void>((listening) => {
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (piece) => {
        output = `${output}${piece}`.slice(-outputMax)
        if (output.includes(`http://127.0.0.1:${port}/`)) listening()
      })
  })
  const ended = once(child, 'close').then(() => Promise.reject(new Error(`Django has ended:\n${output}`)))
  await Promise.race([listens, ended])

  return {
    identify: identifyAt('the login’s route', `http://127.0.0.1:${port}/api/me`),
    ended,
    answer: (request, response) => passOn(port, request, response),
    async close() {
      process.off('exit', kill)
      kill()
      await ended.catch(() => {})
    },
  }
}

/** The request keeps its `Host`, with which Django compares the `Origin` of a POST. */
function passOn(port: number, request: IncomingMessage, response: ServerResponse): void {
  const { method, url: path, headers } = request
  const onward = forward({ host: '127.0.0.1', port, method, path, headers, agent: false }, (answer) => {
    pipeline(answer, response.writeHead(answer.statusCode ?? 502, answer.rawHeaders), () => {})
  })
  onward.on('error', () => {
    if (response.headersSent) response.destroy()
    else response.writeHead(502, { 'content-type': 'text/plain' }).end('Django does not answer.\n')
  })
  response.once('close', () => onward.destroy())
  request.pipe(onward)
}
