import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import process from 'node:process'
import { isBuilt } from '../../scripts/build-stamp.js'
import { root } from '../../scripts/tree.js'
import { run } from './project.js'

export interface Packed {
  readonly tarball: string
  /** What the tarball holds, by paths of the repository. */
  readonly files: readonly string[]
}

/** Builds `dist`, unless it is the build of the present sources. */
export async function build(): Promise<void> {
  if (!isBuilt(root)) await succeed('npm', 'run', '--silent', 'build')
}

/** Packs into `folder`, and lets the processes that start later copy that tarball in their `pack`. */
export async function packForAll(folder: string): Promise<void> {
  const report = join(folder, 'packed.json')
  writeFileSync(report, JSON.stringify(await pack(folder)))
  process.env['COMITY_PACKED'] = report
}

/** Packs what `build` has made into `folder`, as `npm publish` would. */
export async function pack(folder: string): Promise<Packed> {
  const shared = process.env['COMITY_PACKED']
  if (shared) {
    const { tarball, files } = JSON.parse(readFileSync(shared, 'utf8')) as Packed
    const copy = join(folder, basename(tarball))
    copyFileSync(tarball, copy)
    return { tarball: copy, files }
  }
  // Scripts would build once more.
  const reports = await succeed('npm', 'pack', '--json', '--ignore-scripts', '--pack-destination', folder)
  // npm 12 prints an object by the package's name, and earlier releases an array.
  const [report] = Object.values<{ filename: string; files: { path: string }[] }>(JSON.parse(reports))
  if (report === undefined) throw new Error('npm pack reported nothing')
  return { tarball: join(folder, report.filename), files: report.files.map(({ path }) => path) }
}

async function succeed(command: string, ...args: readonly string[]): Promise<string> {
  const { status, stdout, text } = await run(root, command, args)
  if (status !== 0) throw new Error(`${[command, ...args].join(' ')} failed:\n${text}`)
  return stdout
}
