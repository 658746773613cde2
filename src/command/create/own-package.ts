/** The copy of Comity that runs this command. An app needs its tarball, since `comity` in the npm registry is another project. */
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { runNpm } from './npm.js'

interface OwnManifest {
  readonly version: string
  readonly files: readonly string[]
  readonly devDependencies: Readonly<Record<string, string>>
}

/** The checkout, or the folder of the installed package. */
export const packageRoot: string = fileURLToPath(new URL('../../..', import.meta.url))

/** Reads Comity's `package.json`. */
export function readOwnManifest(): OwnManifest {
  return JSON.parse(readFileSync(join(packageRoot, 'package.json'), 'utf8'))
}

/**
 * Writes the tarball into `folder`, and returns its name. Builds a checkout first, unless its build is current. Throws
 * `UsageError` if npm fails.
 */
export function packInto(folder: string): string {
  if (existsSync(join(packageRoot, 'scripts/build.ts')))
    runNpm(
      ['run', 'build', '--', '--unchecked', '--if-stale'],
      packageRoot,
      'Comity does not build: run npm ci in its checkout',
    )
  const manifest = readOwnManifest()
  const tarball = `comity-${manifest.version}.tgz`
  const copy = mkdtempSync(join(tmpdir(), 'comity-create-'))
  try {
    for (const path of [...manifest.files, 'LICENSE', 'README.md'])
      cpSync(join(packageRoot, path), join(copy, path), { recursive: true, dereference: true })
    // npm runs the script `prepare` before it packs, and an installed package lacks that script's files.
    writeFileSync(join(copy, 'package.json'), JSON.stringify({ ...manifest, scripts: {} }, null, 2))
    runNpm(['pack', '--pack-destination=.'], copy, 'No app was written')
    cpSync(join(copy, tarball), join(folder, tarball))
    return tarball
  } finally {
    rmSync(copy, { recursive: true, force: true })
  }
}
