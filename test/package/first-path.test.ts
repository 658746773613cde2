/** The guide's first samples in the React starter, built and served by the commands of guide/deployment.md. */
import { basename } from 'node:path'
import process from 'node:process'
import { afterAll, beforeAll, it } from 'vitest'
import { freePort } from '../../scripts/port.js'
import { blockOf, blocksOf, docPages } from '../recipes/blocks.js'
import { expect as patient, samplesOf } from '../tools/desk.js'
import { Project } from '../tools/project.js'
import { statusOf } from './bar.js'
import { comityOf, copyReactStarter } from './offline-starter.js'
import { Visitor } from './visitors.js'

const expect = patient.configure({ timeout: 40_000 })

const stun = 'stun:127.0.0.1:3478'

let app: Project
let url: string

beforeAll(async () => {
  app = new Project()
  await copyReactStarter(app)
  const sample = blockOf('docs/guide/offline.md', "openRoom('trip')").text
  app.write('src/main.tsx', `import { options } from './room.ts'\n${sample.replace("'trip'", "'trip', options")}`)
  // The build checks the types of the other pages' first samples too, under the starter's `types.ts`.
  // That of an app's own backend is for its server.
  for (const page of docPages().filter((page) => page.startsWith('docs/guide/') && !page.endsWith('own-backend.md')))
    app.write(`src/${basename(page, '.md')}-sample.tsx`, blocksOf(page)[0]?.text ?? '')
  app.write('.env.production', app.read('.env.production').replace('VITE_STUN=', `$&${stun}`))
  const [build = '', serve = ''] = samplesOf('deployment.md')[0]?.split('\n') ?? []
  await app.run('npm', ...build.split(' ').slice(1))
  const port = String(await freePort())
  const args = [comityOf(app), ...serve.split(' ').slice(3), '--host', '127.0.0.1', '--port', port]
  url = await app.start(process.execPath, args, `http://127.0.0.1:${port}/`)
}, 300_000)

afterAll(async () => {
  await app?.remove()
})

it("a pasted sample with the starter's options has the settings of .env.production", async () => {
  const ann = new Visitor(app.folder)
  await ann.open(url)
  await expect(statusOf(ann.page)).toHaveText('Saved')
  await ann.page.addInitScript(() => {
    window.RTCPeerConnection = class extends RTCPeerConnection {
      constructor(configuration?: RTCConfiguration) {
        super(configuration)
        document.title = JSON.stringify(configuration?.iceServers)
      }
    }
  })
  await ann.page.reload()
  await new Visitor(app.folder).open(ann.page.url())
  await expect.poll(() => ann.page.title()).toContain(stun)
})
