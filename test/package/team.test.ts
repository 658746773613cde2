/** The app of `comity create --team`, with its real server. `starter/README.md` says how COMITY_TEAM_APP saves the install. */
import { resolve } from 'node:path'
import process from 'node:process'
import { afterAll, beforeAll, describe, it, vi } from 'vitest'
import { isThorough } from '../thorough.js'
import { Project } from '../tools/project.js'
import { createApp, refreshApp } from '../tools/team/install.js'
import { endAMeeting, keepEachSummary } from '../tools/team/meeting.js'
import { liveThroughAMonth, outliveARestore, shareABrowser } from '../tools/team/month.js'
import { inOffice } from '../tools/team/office.js'
import { refuseBadInput } from '../tools/team/refusals.js'
import { openReleasedData } from '../tools/team/released.js'
import { checkRoutes, checkSettings } from '../tools/team/routes.js'
import { comeAndGo, leaveNoWayIn, missADocument, typeASummary } from '../tools/team/screens.js'
import { develop, hideTheData } from '../tools/team/starter.js'
import { liveThroughAWeek } from '../tools/team/story.js'
import { askTheNetworkFirst } from '../tools/team/updates.js'
import { leaveDuringUploads } from '../tools/team/uploads.js'

/** Bound for a step that takes about a minute on a quiet machine, ms. A busy one takes ten times as long. */
const timeout = 600_000

const installed = process.env['COMITY_TEAM_APP']

// One story works while the other waits for its server or a lease.
vi.setConfig({ maxConcurrency: 2 })

// The stories stop the server by POSIX signals.
describe.skipIf(process.platform === 'win32')("a team's app", { timeout }, () => {
  let project: Project
  let app: string

  beforeAll(async () => {
    project = new Project()
    app = installed ? refreshApp(resolve(installed)) : await createApp(project)
  }, timeout)

  afterAll(() => project.remove())

  it('hides its data under npm run dev', () => inOffice(app, hideTheData))
  it.runIf(isThorough)('runs under npm run dev, which does not serve its data', () => inOffice(app, develop))

  // Some nightly stories change the app's files, which all stories use.
  describe('as it ships', { concurrent: !isThorough }, () => {
    beforeAll(async () => {
      // The build checks the types of the pages and of the server.
      await project.run('npm', '--prefix', app, 'run', 'build')
      if (isThorough && !installed) await project.run('npm', '--prefix', app, 'prune', '--omit=dev', '--no-audit')
    }, timeout)

    it('lives through a week with a crash, offline work and a removal', () => inOffice(app, liveThroughAWeek))
    it.runIf(isThorough)('grants the lock after a meeting, and goes on without its server', () =>
      inOffice(app, endAMeeting),
    )
    it.runIf(isThorough)('lives through a month with a suspension, a new password and a deletion', () =>
      inOffice(app, liveThroughAMonth),
    )
    it.runIf(isThorough)('keeps each draft and summary', () => inOffice(app, keepEachSummary))
    it('gives the next account in a browser nothing of the last', () => inOffice(app, shareABrowser))
    it.runIf(isThorough)('shows the text of a document that a restore has lost', () => inOffice(app, outliveARestore))
    for (const release of ['0.7.0', '0.8.0', '0.9.0'] as const)
      it.runIf(isThorough || release === '0.9.0')(`opens the data folder of ${release}`, () =>
        inOffice(app, (office) => openReleasedData(office, release)),
      )
    it.runIf(isThorough)('finishes the uploads of a document that the user has left', () =>
      inOffice(app, leaveDuringUploads),
    )
    it('checks the caller of each route', () => inOffice(app, checkRoutes))
    it.runIf(isThorough)('reads its settings, and serves brotli', () => inOffice(app, checkSettings))
    it.runIf(isThorough)('shows a new build and the sign-in of a proxy', () => inOffice(app, askTheNetworkFirst))
    describe.runIf(isThorough)('on its screens', () => {
      it('opens nothing after a logout offline, and no photo that is taken out', () => inOffice(app, leaveNoWayIn))
      it('says that a document is not on this device', () => inOffice(app, missADocument))
      it('focuses the summary, and cuts no paste', () => inOffice(app, typeASummary))
      it('tells of used invitations, absent people and ended logins', () => inOffice(app, comeAndGo))
    })
    it('refuses strangers and bad input', () => inOffice(app, refuseBadInput))
  })
})
