import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { build, packForAll } from '../tools/pack.js'

/**
 * Vitest runs this once before the package tests, and its result after them. Their files run side by side, so no file
 * may build on its own.
 */
export async function setup(): Promise<() => void> {
  await build()
  const folder = mkdtempSync(join(tmpdir(), 'comity-packed-'))
  await packForAll(folder)
  return () => rmSync(folder, { recursive: true, force: true })
}
