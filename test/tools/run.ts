/**
 * `npm run test:tools`: the package in the tools that people have, each in a project of its own. Prints a line for each:
 * ok, what failed or why it was skipped, and how long it took. `npm run test:tools -- vite5 parcel` runs these two.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { type Browser, chromium } from '@playwright/test'
import { chromiumArgs, ensureChromium } from '../../scripts/chromium.js'
import { commitWorkingTree } from './git.js'
import { shareLock } from './main-job.js'
import { build, pack } from './pack.js'
import { Skipped } from './platforms/conda.js'
import { Project } from './project.js'
import { type Tool, tools } from './table.js'

interface Bench {
  readonly browser: Browser
  /** For projects and repositories; removed at the end. */
  readonly folder: string
  readonly tarball: string
}

async function main(names: readonly string[]): Promise<void> {
  const unknown = names.filter((name) => !Object.hasOwn(tools, name))
  if (unknown.length > 0) {
    console.error(`test:tools: no tool ${unknown.join(', ')}. There are: ${Object.keys(tools).join(', ')}`)
    process.exitCode = 2
    return
  }
  const folder = mkdtempSync(join(tmpdir(), 'comity-tools-'))
  // Also when the run is interrupted.
  process.on('exit', () => rmSync(folder, { recursive: true, force: true }))
  await build()
  const { tarball } = await pack(folder)
  const browser = await chromium.launch({ executablePath: ensureChromium().path, args: [...chromiumArgs] })
  const chosen = Object.entries<Tool>(tools).filter(([name]) => names.length === 0 || names.includes(name))
  let failed = 0
  let skipped = 0
  for (const [name, tool] of chosen) {
    const started = performance.now()
    const failure = await failureOf(tool, { browser, folder, tarball })
    if (failure instanceof Skipped) {
      skipped++
      console.log(`${name.padEnd(16)}skipped: ${failure.message}`)
      continue
    }
    const seconds = ((performance.now() - started) / 1000).toFixed(1)
    console.log(`${name.padEnd(16)}${failure === null ? 'ok    ' : 'failed'}${seconds.padStart(7)} s`)
    if (failure === null) continue
    failed++
    console.log(failure.trimEnd().replace(/^/gm, '    '))
  }
  console.log(`${chosen.length - failed - skipped} passed, ${failed} failed, ${skipped} skipped`)
  process.exitCode = failed === 0 ? 0 : 1
  await browser.close()
}

/** Null when all is well. */
async function failureOf(tool: Tool, { browser, folder, tarball }: Bench): Promise<string | Skipped | null> {
  const project = new Project(folder)
  try {
    const comity = tool.fromGit ? await commitWorkingTree(folder) : tarball
    tool.prepare?.(project)
    await project.install(comity, ...tool.packages)
    await tool.check(project, (url) => shareLock(browser, url))
    return null
  } catch (error) {
    if (error instanceof Skipped) return error
    return error instanceof Error ? error.message : String(error)
  } finally {
    await project.remove()
  }
}

await main(process.argv.slice(2))
