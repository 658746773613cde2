import { it, onTestFinished } from 'vitest'
import { Project } from '../tools/project.js'
import { playBoardAtDesk } from './board.js'
import { copyReactStarter } from './offline-starter.js'

it('ordinary React code loses no write, and draws no half of a change', async () => {
  const app = new Project()
  onTestFinished(() => app.remove())
  await copyReactStarter(app)
  await playBoardAtDesk(app)
}, 400_000)
