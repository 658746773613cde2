/** An app's lock file as it is committed: without any address, and without Comity's version and checksum. */

type Ranges = Readonly<Record<string, string>>

/** The part of a `package.json` that its entry in a lock file repeats. */
export interface Needs {
  readonly dependencies?: Ranges
  readonly devDependencies?: Ranges
  readonly optionalDependencies?: Ranges
  readonly peerDependencies?: Ranges
}

interface Entry extends Needs {
  /** Only of the app, and of a package that is installed under an alias. */
  readonly name?: string
  readonly version?: string
  readonly resolved?: string
  readonly integrity?: string
  readonly inBundle?: boolean
}

export interface Lock {
  readonly packages: Readonly<Record<string, Entry>>
}

const comityPath = 'node_modules/comity'

function mapEntries(lock: Lock, change: (entry: Entry, path: string) => object): Lock {
  const entries = Object.entries(lock.packages).map(([path, entry]) => [path, change(entry, path)])
  return { ...lock, packages: Object.fromEntries(entries) }
}

function withoutComity<T extends Needs>(app: T): T {
  const { comity: _, ...dependencies } = app.dependencies ?? {}
  return { ...app, dependencies }
}

/** Takes out what depends on the machine, the registry or the build of Comity. */
export function toCommit(lock: Lock): Lock {
  return mapEntries(lock, ({ resolved: _, ...entry }, path) => {
    if (path === '') return withoutComity(entry)
    return path === comityPath ? { ...entry, version: undefined, integrity: undefined } : entry
  })
}

/**
 * Adds the tarball of Comity's `version`, and each package's address, without which npm reads the list of its releases.
 * npm puts the machine's own registry in the place of this one.
 */
export function toInstall(lock: Lock, version: string): Lock {
  const tarball = `file:vendor/comity-${version}.tgz`
  return mapEntries(lock, (entry, path) => {
    if (path === '') return { ...entry, dependencies: { comity: tarball, ...entry.dependencies } }
    if (path === comityPath) return { ...entry, version, resolved: tarball }
    if (entry.inBundle) return entry
    const name = entry.name ?? path.replace(/.*node_modules\//, '')
    return {
      ...entry,
      resolved: `https://registry.npmjs.org/${name}/-/${name.replace(/.*\//, '')}-${entry.version}.tgz`,
    }
  })
}

/** A line for each package that the app or Comity asks for in another way than the lock file has noted. */
export function findDifferences({ packages }: Lock, app: Needs, comity: Needs): string[] {
  const compare = (owner: string, asked: Needs, noted: Needs | undefined, fields: readonly (keyof Needs)[]) =>
    fields.flatMap((field) =>
      Object.keys({ ...asked[field], ...noted?.[field] }).flatMap((name) => {
        const [now = 'none', locked = 'none'] = [asked[field]?.[name], noted?.[field]?.[name]]
        return now === locked ? [] : [`${name} in ${owner} ${field}: ${now}, and ${locked} in the lock file`]
      }),
    )
  const installed = ['dependencies', 'optionalDependencies', 'peerDependencies'] as const
  return [
    ...compare("the app's", withoutComity(app), packages[''], [...installed, 'devDependencies']),
    ...compare("Comity's", comity, packages[comityPath], installed),
  ]
}
