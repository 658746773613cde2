/** Two ways to a team's app with today's sources. Both need a built `dist`. */
import { cpSync, existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../../scripts/tree.js'
import { pack } from '../pack.js'
import type { Project } from '../project.js'

/** Runs `comity create --team` from the installed package, with the app's packages from npm. Returns the app's folder. */
export async function createApp(project: Project): Promise<string> {
  await project.install((await pack(project.folder)).tarball)
  await project.run(project.own('comity'), 'create', 'team', '--team')
  return join(project.folder, 'team')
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
