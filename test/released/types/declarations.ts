/** Opens the entry points of each release and of today's code in one program of the compiler, so that their types can be compared. */
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readFile, realpath, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { API, type Checker, type Symbol as Name, SymbolFlags } from 'typescript/sync'
import { root } from '../../../scripts/tree.js'
import { checkOut, type Release } from '../builds.js'

/** What modules export, by keys such as `comity/yjs ProviderEvents`. */
export type Exports = ReadonlyMap<string, Name>

/** The path of each module, by the name that a program imports. */
export type Entries = Readonly<Record<string, string>>

export interface Declarations {
  readonly checker: Checker
  exportsOf(entries: Entries): Exports
  /** Ends the compiler's process. */
  close(): void
}

/** Resolves with a new folder in which sources find the installed packages. The caller removes it. */
export async function makeFolder(): Promise<string> {
  const folder = await realpath(await mkdtemp(join(tmpdir(), 'comity-types-')))
  await symlink(join(root, 'node_modules'), join(folder, 'node_modules'), 'junction')
  return folder
}

export function removeFolder(folder: string): Promise<void> {
  return rm(folder, { recursive: true, force: true })
}

/** Checks the release out below that folder, and resolves with its entry points. */
export async function entriesOfRelease(release: Release, folder: string): Promise<Entries> {
  await mkdir(join(folder, release))
  await checkOut(release, join(folder, release))
  return entriesOf(join(folder, release))
}

/** The sources from which the package in that folder builds the declarations of its `exports`. */
export async function entriesOf(folder: string): Promise<Entries> {
  const manifest = await readFile(join(folder, 'package.json'), 'utf8')
  const { exports } = JSON.parse(manifest) as { exports: Record<string, { types?: string }> }
  const entries: Record<string, string> = {}
  for (const [path, { types }] of Object.entries(exports)) {
    // The worker is a script, and exports nothing.
    if (types === undefined || path === './worker') continue
    const source = join(folder, types.replace(/^\.\/dist\/(.*)\.d\.ts$/, 'src/$1.ts'))
    if (!existsSync(source)) throw new Error(`${types} has no source ${source}`)
    entries[`comity${path.slice(1)}`] = source
  }
  return entries
}

/** Starts the compiler with these modules, and with the options of the repository. Writes into the folder. */
export async function openDeclarations(folder: string, modules: readonly Entries[]): Promise<Declarations> {
  const config = join(folder, 'tsconfig.json')
  const files = modules.flatMap((entries) => Object.values(entries))
  await writeFile(config, JSON.stringify({ extends: join(root, 'tsconfig.json'), include: [], files }))
  const api = new API({ cwd: folder })
  const [project] = api.createSnapshot({ openProjects: [config] }).getProjects()
  if (!project) throw new Error(`the compiler has not opened ${config}`)
  const { checker, program } = project
  const exportsOfEntry = ([entry, path]: [string, string]): [string, Name][] => {
    const file = program.getSourceFile(path)
    const module = file && checker.getSymbolAtLocation(file)
    if (!module) throw new Error(`${path} is no module`)
    return checker
      .getExportsOfModule(module)
      .map((one) => [`${entry} ${one.name}`, one.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(one) : one])
  }
  return {
    checker,
    exportsOf: (entries) => new Map(Object.entries(entries).flatMap(exportsOfEntry)),
    close: () => api.close(),
  }
}
