/** The pages of a guest and of a member compile and build in a project that lacks the packages of Yjs. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { pack } from '../tools/pack.js'
import { ours, Project } from '../tools/project.js'
import { compile, resolutions } from '../tools/types.js'

const project = new Project()
beforeAll(async () => project.install((await pack(project.folder)).tarball))
afterAll(() => project.remove())

const guest = `
  import { visit } from 'comity/guests'

  const table = await visit(location.hash.slice(1), { signaling: '/signal' })
  table.observe<string>('title').subscribe((title = '') => (document.title = title))`
const member = `
  import { createSecret, join } from 'comity'
  import { serveGuests } from 'comity/guests'

  const room = await join('hall', { signaling: '/signal', secret: await createSecret('hall') })
  const guests = serveGuests(room)
  guests.share('title', room.variable<string>('title'), { view: (title, { role }) => role + title?.trim() })
  location.hash = await guests.invite()`

it.each([
  ['guest', guest],
  ['member', member],
])('the page of a %s compiles, and Vite builds it', async (name, source) => {
  const options = { ...resolutions.bundler, lib: ['ES2022', 'DOM'], types: [] }
  await compile(project, ours('tsc'), `${name}/main.ts`, source, options)
  project.write(`${name}/index.html`, '<script type="module" src="./main.ts"></script>')
  await project.run(ours('vite'), 'build', name, '--assetsDir', '.')
  const files = readdirSync(join(project.folder, name, 'dist')).map((file) => project.read(`${name}/dist/${file}`))
  expect(files.join()).not.toMatch(/y-protocols|y-indexeddb/)
})
