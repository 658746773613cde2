/** The app of `comity create --team`, with its real server. `starter/README.md` says how COMITY_TEAM_APP saves the install. */
import { resolve } from 'node:path'
import process from 'node:process'
import { afterAll, beforeAll, describe, it } from 'vitest'
import { Project } from '../tools/project.js'
import { createApp, refreshApp } from '../tools/team/install.js'
import { inOffice } from '../tools/team/office.js'
import { refuseBadInput } from '../tools/team/refusals.js'
import { develop } from '../tools/team/starter.js'
import { liveThroughAWeek, loseTheMajority } from '../tools/team/story.js'

/** Bound for a step that takes about a minute on a quiet machine, ms. A busy one takes ten times as long. */
const timeout = 600_000

const installed = process.env['COMITY_TEAM_APP']

// The stories stop the server by POSIX signals.
describe.skipIf(process.platform === 'win32')("a team's app", { timeout }, () => {
  let project: Project
  let app: string

  beforeAll(async () => {
    project = new Project()
    app = installed ? refreshApp(resolve(installed)) : await createApp(project)
  }, timeout)

  afterAll(() => project.remove())

  it('runs under npm run dev, which does not serve its data', () => inOffice(app, develop))

  describe('as it ships', () => {
    beforeAll(async () => {
      // The build checks the types of the pages and of the server.
      await project.run('npm', '--prefix', app, 'run', 'build')
      if (!installed) await project.run('npm', '--prefix', app, 'prune', '--omit=dev', '--no-audit')
    }, timeout)

    it('lives through a week with a crash, offline work and a removal', () => inOffice(app, liveThroughAWeek))
    it('goes on after the loss of its majority', () => inOffice(app, loseTheMajority))
    it('refuses strangers and bad input', () => inOffice(app, refuseBadInput))
  })
})
