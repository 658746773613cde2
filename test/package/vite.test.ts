/** README's lines in projects like those of `npm create vite`. `test/tools/create-vite.ts` uses the real templates. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { root } from '../../scripts/tree.js'
import { isThorough } from '../thorough.js'
import { pack } from '../tools/pack.js'
import { Project } from '../tools/project.js'
import { engines, shareAtEachServer, writeApp } from '../tools/readme-app.js'

/** Bound for what takes half a minute on a quiet machine, ms. */
const busy = 600_000

const { devDependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))

const reactLines = `
import { RoomProvider, useObservable } from 'comity/react'
import { createRoot } from 'react-dom/client'

const Title = () => <h1>{useObservable(room.variable<string>('title'))}</h1>
createRoot(document.getElementById('app')!).render(<RoomProvider room={room}><Title /></RoomProvider>)
`

/** A project that has Vite, Comity's tarball and these packages. */
async function appWith(main: string, more: string, ...packages: readonly string[]): Promise<Project> {
  const app = new Project()
  onTestFinished(() => app.remove())
  writeApp(app, main, more)
  const pinned = ['vite', ...packages].map((name) => `${name}@${devDependencies[name]}`)
  await app.install((await pack(app.folder)).tarball, ...pinned)
  return app
}

it('a plain app shares a room at each of its servers, in Chromium', { timeout: busy }, async () => {
  const app = await appWith('src/main.ts', '')
  await shareAtEachServer(app, 'Chromium')
  const { text } = await app.node(`import { createServer } from 'vite'
    await (await createServer({ server: { middlewareMode: true, ws: false } })).close()`)
  expect(text).toContain('npx --no comity signal')
})

const other = engines.at(-1) ?? 'Chromium'

it.runIf(isThorough)(`a React app shares a room at each of its servers, in ${other}`, { timeout: busy }, async () => {
  await shareAtEachServer(await appWith('src/main.tsx', reactLines, 'react', 'react-dom'), other)
})
