import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../../scripts/port.js'
import { ours, type Project } from '../tools/project.js'
import { comityOf } from './offline-starter.js'
import { unpackInto } from './plain-app.js'

/**
 * The page has each kind of data. With `?bare` it opens no document, and with `?list` it joins no room.
 */
const source = `
  import { createSecret, forget, join } from 'comity'
  import { hasUnsentWork, mailbox, observeMailbox, observeSaving } from 'comity/mailbox'
  import { replicate } from 'comity/reducer'
  import { ComityProvider } from 'comity/yjs'
  import { Doc } from 'yjs'

  const { signaling, bare, list } = Object.fromEntries(new URLSearchParams(location.search))

  async function openAsMember() {
    const create = !location.hash
    if (create) history.replaceState(null, '', '#' + (await createSecret('trip')))
    const secret = location.hash.slice(1)
    const room = await join('trip', { secret, create, signaling, mailbox: mailbox(signaling) })
    const [title, place] = [room.store.observe('title'), room.variable('place')]
    const game = replicate(room, 'seat', { initial: '', reduce: (_, name) => name })
    const note = (bare ? new Doc() : new ComityProvider(room, 'note', new Doc()).doc).getText()

    const [content, saving] = ['p', 'p'].map((tag) => document.body.appendChild(document.createElement(tag)))
    const draw = () => {
      content.textContent = [title.current?.value, place.current, game.current, note].join(' / ')
    }
    for (const view of [title, place, game]) view.subscribe(draw)
    note.observe(draw)
    room.unsaved.subscribe((count) => (saving.textContent = count > 0 ? 'Saving…' : ''))
    Object.assign(window, { room, place, game, note, box: observeMailbox(room), saving: observeSaving(room) })
  }

  Object.assign(window, { forget, hasUnsentWork })
  if (!list) openAsMember()`

/** Builds the app in `project`. Resolves with the address of a static host that has it. */
export async function publishTrip(project: Project): Promise<string> {
  await unpackInto(project)
  project.write('trip.ts', source)
  project.write('index.html', '<meta charset="utf-8"><body><script type="module" src="./trip.ts"></script></body>')
  await project.run(ours('vite'), 'build')
  return project.serve('dist')
}

/** Runs the project's `comity signal --mailbox` on loopback, in a new folder, until the project is removed. Resolves with its URL. */
export async function startServer(project: Project): Promise<string> {
  const [folder, port] = [mkdtempSync(join(project.folder, 'server-')), String(await freePort())]
  const files = ['--state', join(folder, 'state.json'), '--mailbox', join(folder, 'mailbox')]
  const args = ['signal', '--host', '127.0.0.1', '--port', port, ...files]
  await project.start(comityOf(project), args, `http://127.0.0.1:${port}/healthz`)
  return `ws://127.0.0.1:${port}`
}
