/** The steps of a build. This file imports none of the site's own packages, since its first step installs them. */
import { spawnSync } from 'node:child_process'
import { copyFileSync, cpSync, existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { npmCommand } from '../scripts/processes.js'
import { resolveFlag, root } from '../scripts/tree.js'
import { publicFolder, siteFolder, typesFolder, workFolder } from './folders.js'

/** A step of the build has failed. The message has its output. */
export class SiteBuildError extends Error {
  override readonly name = 'SiteBuildError'
}

/** Writes the site to `site/dist`, for a host that serves it at `base`, such as `/comity/`. Throws `SiteBuildError`. */
export function buildDocs(base: string): void {
  installTools()
  rmSync(workFolder, { recursive: true, force: true })
  cpSync(join(siteFolder, 'public'), publicFolder, { recursive: true })
  const node = process.execPath
  const tsc = 'node_modules/typescript/bin/tsc'
  step('Compiling the types', node, [tsc, '-p', 'tsconfig.build.json', '--outDir', typesFolder])
  step('Building the demo', node, [resolveFlag, 'demo/build-static.ts', '--out', join(publicFolder, 'demo')])
  step('Building the pages', node, ['node_modules/vitepress/bin/vitepress.js', 'build'], siteFolder, {
    SITE_BASE: base,
  })
}

/** Installs the site's packages, unless those of this very lock file are there. */
function installTools(): void {
  const wanted = join(siteFolder, 'package-lock.json')
  const installed = join(siteFolder, 'node_modules/.installed-lock.json')
  if (existsSync(installed) && readFileSync(installed).equals(readFileSync(wanted))) return
  const npm = npmCommand(['ci', '--include=dev', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'])
  step("Installing the site's tools", ...npm, siteFolder)
  copyFileSync(wanted, installed)
}

function step(title: string, program: string, args: string[], cwd = root, env: NodeJS.ProcessEnv = {}): void {
  console.log(`${title}…`)
  const { status, stdout, stderr, error } = spawnSync(program, args, { cwd, env: { ...process.env, ...env } })
  if (status !== 0) throw new SiteBuildError(`${title} failed:\n${error?.message ?? `${stdout}${stderr}`}`)
}
