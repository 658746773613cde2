/** The app of `mailbox.test.ts`, and the server that it uses. Not on Windows. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { onTestFinished } from 'vitest'
import { freePort } from '../../scripts/port.js'
import { root } from '../../scripts/tree.js'
import { expect } from '../tools/desk.js'
import { pack } from '../tools/pack.js'
import { ours, type Project } from '../tools/project.js'

/**
 * A member's page has each kind of data, and says where its work is. With `?ticket` it is a guest's. With
 * `?bare` it opens no document, and with `?list` it joins no room.
 */
const source = `
  import { createSecret, forget, join } from 'comity'
  import { serveGuests, visit } from 'comity/guests'
  import { hasUnsentWork, mailbox, observeMailbox, observeSaving } from 'comity/mailbox'
  import { replicate } from 'comity/reducer'
  import { ComityProvider } from 'comity/yjs'
  import { Doc } from 'yjs'
  import { initial, reduce } from './rules.ts'

  const { signaling, ticket, bare, list } = Object.fromEntries(new URLSearchParams(location.search))
  const line = () => document.body.appendChild(document.createElement('p'))

  async function openAsGuest() {
    const refuse = (error) => (line().textContent = 'Refused: ' + error.reason)
    const visiting = await visit(ticket, { signaling, onError: refuse }).catch((error) => void refuse(error))
    visiting?.observe('title').subscribe((title) => (line().textContent = title))
  }

  async function openAsMember() {
    const create = !location.hash
    if (create) history.replaceState(null, '', '#' + (await createSecret('trip')))
    const secret = location.hash.slice(1)
    const room = await join('trip', { secret, create, signaling, mailbox: mailbox(signaling) })
    const [title, place] = [room.store.observe('title'), room.variable('place')]
    const game = replicate(room, 'chess', { initial, reduce })
    const note = (bare ? new Doc() : new ComityProvider(room, 'note', new Doc()).doc).getText()
    const guests = serveGuests(room)
    guests.share('title', title, { view: (found) => found?.value })

    const [content, saving, work] = [line(), line(), line()]
    const draw = () => {
      content.textContent = [title.current?.value, place.current, game.current.seats.w?.name, note].join(' / ')
    }
    for (const view of [title, place, game]) view.subscribe(draw)
    note.observe(draw)
    room.unsaved.subscribe((count) => (saving.textContent = count > 0 ? 'Saving…' : ''))
    observeSaving(room).subscribe(({ state, error }) => (work.textContent = 'Work: ' + state + ', ' + (error?.reason ?? 'fine')))
    Object.assign(window, { room, place, game, note, guests, box: observeMailbox(room), saving: observeSaving(room) })
  }

  Object.assign(window, { forget, hasUnsentWork })
  if (!list) ticket ? openAsGuest() : openAsMember()`

/** Installs the package in `project`, and builds the app. Resolves with the address of a static host that has it. */
export async function publishTrip(project: Project): Promise<string> {
  const read = (file: string): string => readFileSync(join(root, file), 'utf8')
  const { devDependencies } = JSON.parse(read('package.json'))
  const packages = ['yjs', 'y-indexeddb', 'y-protocols', 'chess.js'].map((name) => `${name}@${devDependencies[name]}`)
  await project.install((await pack(project.folder)).tarball, ...packages)
  project.write('rules.ts', read('examples/chess/rules.ts'))
  project.write('trip.ts', source)
  project.write('index.html', '<meta charset="utf-8"><body><script type="module" src="./trip.ts"></script></body>')
  await project.run(ours('vite'), 'build')
  return project.serve('dist')
}

export interface Server {
  readonly url: string
  /** Starts it again, with the same port and files. Resolves once it answers. */
  start(): Promise<void>
  /** SIGKILL. Resolves once the process has ended. */
  kill(): Promise<void>
}

/** Runs the project's `comity signal --mailbox` on loopback, in a new folder, until the end of the test. */
export async function startServer(project: Project): Promise<Server> {
  const [cwd, port] = [mkdtempSync(join(project.folder, 'server-')), String(await freePort())]
  const args = ['signal', '--host', '127.0.0.1', '--port', port, '--state', 'state.json', '--mailbox', 'mailbox']
  let child: ChildProcess
  const server: Server = {
    url: `ws://127.0.0.1:${port}`,
    async start() {
      child = spawn(process.execPath, [project.own('comity'), ...args], { cwd, stdio: ['ignore', 'ignore', 'inherit'] })
      const answers = (): Promise<boolean> =>
        fetch(`http://127.0.0.1:${port}/healthz`).then(
          ({ ok }) => ok,
          () => false,
        )
      await expect.poll(answers, { intervals: [20] }).toBe(true)
    },
    async kill() {
      if (child.kill('SIGKILL')) await once(child, 'exit')
    },
  }
  onTestFinished(server.kill)
  await server.start()
  return server
}
