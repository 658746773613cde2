/** What a release's page and worker expect of each other. */
import { execFileSync } from 'node:child_process'
import { root } from '../../scripts/tree.js'
import { type Release, releases } from './builds.js'

/** The module whose types lead to every message between a page and its worker. */
export const protocolPath = 'src/contract/protocol.ts'

/** The `bridgeVersion` of the release. Throws if git lacks its commit. */
export function bridgeVersionOf(release: Release): number {
  const file = `${releases[release].commit}:${protocolPath}`
  const source = execFileSync('git', ['show', file], { cwd: root, encoding: 'utf8' })
  const [, version] = /const bridgeVersion = (\d+)/.exec(source) ?? []
  if (version === undefined) throw new Error(`${file} has no bridgeVersion`)
  return Number(version)
}
