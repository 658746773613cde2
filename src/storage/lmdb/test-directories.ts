/** For tests: directories that are deleted after the test. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { Directory } from './directory.js'

export function temporaryPath(): string {
  const path = mkdtempSync(join(tmpdir(), 'comity-node-'))
  onTestFinished(() => rmSync(path, { recursive: true, force: true }))
  return path
}

export async function openForTest(path: string = temporaryPath()): Promise<Directory> {
  const directory = await Directory.open(path)
  onTestFinished(() => directory.close())
  return directory
}
