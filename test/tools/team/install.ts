/** Two ways to a team's app with today's sources. Both need a built `dist`. */
import { cpSync, existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../../scripts/tree.js'
import { createLocked } from '../locked/create.js'
import type { Project } from '../project.js'

/** Runs `comity create --team` from the packed package, with the app's packages from a lock file. Returns the app's folder. */
export async function createApp(project: Project): Promise<string> {
  const app = join(project.folder, 'team')
  await createLocked(project, 'team', app)
  return app
}

/** Overwrites the sources and the copy of Comity in an app that is installed already. Returns `app`. */
export function refreshApp(app: string): string {
  if (!existsSync(join(app, 'node_modules/better-auth')))
    throw new TypeError(`COMITY_TEAM_APP: expected an installed app of comity create --team, got ${app}`)
  const library = join(app, 'node_modules/comity/dist')
  rmSync(library, { recursive: true, force: true })
  cpSync(join(root, 'dist'), library, { recursive: true })
  cpSync(join(root, 'starter/team'), app, { recursive: true })
  return app
}
