/** Tells npm and pnpm which install scripts a new app needs. Their recent releases warn of any other script, or fail. */
import type { Template } from './manifest.js'

/** npm's `allowScripts`. The refused packages get their binaries without a script. */
export function allowedScripts(template: Template): Record<string, boolean> {
  if (template !== 'team') return { fsevents: false }
  return { 'better-sqlite3': true, esbuild: false, fsevents: false, lmdb: false, 'msgpackr-extract': false }
}

const npmrc = `# No package of this app needs its install script. Without this line, npm ci asks for Python
# and a compiler for better-sqlite3 13. The line also turns off your own pre and post scripts.
ignore-scripts=true
`

/** The text of each file of settings, by its name. */
export function settingsOf(template: Template): Record<string, string> {
  if (template !== 'team') return {}
  const builds = Object.entries({ ...allowedScripts(template), 'better-sqlite3': false })
  const pnpm = `allowBuilds:\n${builds.map(([name, isAllowed]) => `  ${name}: ${isAllowed}\n`).join('')}`
  return { 'pnpm-workspace.yaml': pnpm, '.npmrc': npmrc }
}
