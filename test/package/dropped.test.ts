/** Builds the React starter, and runs `dropped.closed.ts` on it in a closed network namespace. */
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { runClosed, whyNoNamespace } from '../../scripts/namespace.js'
import { ours, Project, plainEnvironment } from '../tools/project.js'
import { exposeRoom } from './exposed-room.js'
import { copyReactStarter } from './offline-starter.js'

it('[X9] [X10] with dropped packets, people go on, offline work is kept, and a seat has one winner', {
  timeout: 900_000,
}, async ({ skip, signal }) => {
  const reason = whyNoNamespace()
  if (reason) skip(reason)
  const app = new Project()
  onTestFinished(() => app.remove())
  await copyReactStarter(app)
  exposeRoom(app)
  app.write('.env.production', 'VITE_SIGNALING=/signal')
  await app.run(ours('vite'), 'build')
  const comity = join(app.folder, 'node_modules/comity/dist/command/bin.js')
  const args = ['scripts/run.mjs', 'test/package/dropped.closed.ts', app.folder, comity]
  expect(await runClosed(args, plainEnvironment(), signal)).toBe(0)
})
