/** Tells npm and pnpm which install scripts a new app needs. Their recent releases warn of any other script, or fail. */
import process from 'node:process'
import type { Template } from './manifest.js'

/**
 * better-sqlite3 13 has its binaries in the package, but crashes without Node-API 10, which came with Node 22.14.
 * Version 12 downloads or compiles its binary in an install script.
 */
export function needsOldSqlite(): boolean {
  return Number(process.versions['napi']) < 10
}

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
  const isOld = needsOldSqlite()
  const builds = Object.entries({ ...allowedScripts(template), 'better-sqlite3': isOld })
  const pnpm = `allowBuilds:\n${builds.map(([name, isAllowed]) => `  ${name}: ${isAllowed}\n`).join('')}`
  return { 'pnpm-workspace.yaml': pnpm, ...(!isOld && { '.npmrc': npmrc }) }
}
