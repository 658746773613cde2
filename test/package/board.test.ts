import { it, onTestFinished } from 'vitest'
import { pack } from '../tools/pack.js'
import { Project } from '../tools/project.js'
import { playBoardAtDesk } from './board.js'
import { createOffline } from './offline-starter.js'

it('ordinary React code loses no write, and draws no half of a change', async () => {
  const [maker, app] = [new Project(), new Project()]
  for (const project of [maker, app]) onTestFinished(() => project.remove())
  await maker.install((await pack(maker.folder)).tarball)
  await createOffline(maker, app, '--react')
  await playBoardAtDesk(app)
}, 400_000)
