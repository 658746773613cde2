/** `npm run django`: serves examples/django and Comity's server under one origin. Its data stays below `node_modules/.cache`. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import process from 'node:process'
import { createSignalingServer } from '../src/signaling/index.js'
import { buildPackage } from './built-library.js'
import { findDjango, noDjango } from './django-python.js'
import { startDjango } from './django-server.js'
import { root } from './tree.js'

async function serve(): Promise<never> {
  const python = findDjango()
  if (!python) throw new Error(noDjango)
  const wanted = process.env['PORT'] || '8000'
  if (!/^\d+$/.test(wanted) || Number(wanted) > 65_535) throw new Error(`PORT: expected 0 to 65535, got ${wanted}`)
  const data = process.env['DATA'] || join(root, 'node_modules/.cache/comity/django')

  const [django] = await Promise.all([startDjango(python, data), buildPackage()])
  const server = createServer(django.answer)
  await once(server.listen(Number(wanted), '127.0.0.1'), 'listening').catch((error: NodeJS.ErrnoException) => {
    throw error.code === 'EADDRINUSE' ? new Error(`Port ${wanted} is in use. Choose another one with PORT.`) : error
  })
  await createSignalingServer({ server, mailbox: { directory: join(data, 'comity') }, identify: django.identify })

  const { port } = server.address() as AddressInfo
  console.log(`Log in as ann at http://localhost:${port}, and as ben at http://127.0.0.1:${port}`)
  console.log('Each password is the account’s name.')
  return django.ended
}

// Django ends with this process only if that exits in order.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => process.exit())
await serve().catch((error: Error) => {
  console.error(error.message)
  process.exit(1)
})
