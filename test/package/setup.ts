import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestProject } from 'vitest/node'
import { build, packForAll } from '../tools/pack.js'

declare module 'vitest' {
  interface ProvidedContext {
    /** A temporary folder for what the package tests of one run make only once. */
    sharedFolder: string
  }
}

/**
 * Vitest runs this once before the package tests, and its result after them. Their files run side by side, so no file
 * may build on its own.
 */
export async function setup(project: TestProject): Promise<() => void> {
  await build()
  const folder = mkdtempSync(join(tmpdir(), 'comity-packed-'))
  await packForAll(folder)
  project.provide('sharedFolder', folder)
  return () => rmSync(folder, { recursive: true, force: true })
}
