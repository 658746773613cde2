/** The app of `gaps.test.ts`: the README's four options, and a record of what the page sees. */
import { build } from 'esbuild'
import type { Project } from '../tools/project.js'
import { unpackInto } from './plain-app.js'

/** `enter` joins. `seen` has each line that the page logs, apart from those of the debug log. */
const source = `
  import { createSecret, join } from 'comity'
  import { mailbox, observeSaving } from 'comity/mailbox'

  const seen = []
  const log = (line) => console.log(Date.now() + ' ' + line)
  const note = (line) => log(seen[seen.push(line) - 1])

  const send = fetch
  window.fetch = (url, init) => {
    const [body, request] = [new Blob([init.body]), send(url, init)]
    body.slice(0, 100).text().then((head) => {
      const [, type] = /"type":"(\\w+)"/.exec(head)
      note('request: ' + type + ' ' + body.size)
      request.then(() => log('answer: ' + type), () => log('no answer: ' + type))
    })
    return request
  }
  window.WebSocket = class extends WebSocket {
    constructor(...args) {
      super(...args)
      note('socket: new')
      for (const type of ['open', 'close']) this.addEventListener(type, () => log('socket: ' + type))
    }
  }

  async function enter() {
    const secret = location.hash.slice(1) || (await createSecret('notes'))
    location.hash = secret
    const four = { secret, signaling: '/signal', mailbox: mailbox('/signal') }
    const room = await join('notes', { ...four, debug: log })
    const saving = observeSaving(room)
    saving.subscribe(({ state, error }) => note('work: ' + state + (error ? ', ' + error.reason : '')))
    Object.assign(window, { room, saving })
  }

  async function hold(name) {
    const lock = await room.locks.acquire(name)
    let state = lock.state
    setInterval(() => lock.state !== state && note('lock: ' + (state = lock.state)), 20)
    window.held = lock
  }

  Object.assign(window, { enter, hold, note, seen })`

/** Builds the app into `dist`. It is one script, so a page that is offline lacks no chunk. */
export async function buildGapApp(project: Project): Promise<void> {
  await unpackInto(project)
  project.write('notes.js', source)
  project.write('dist/index.html', '<link rel="icon" href="data:,"><script type="module" src="./notes.js"></script>')
  await build({ absWorkingDir: project.folder, entryPoints: ['notes.js'], outdir: 'dist', bundle: true, format: 'esm' })
}
