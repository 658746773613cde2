/**
 * Checks an optional package when it is loaded. `package.json` accepts every version of them, since npm would otherwise
 * refuse to install Comity beside another one, also for an app that does not use it.
 */

/** An optional package is installed and cannot be used. The message has the command that mends this. */
export class PackageError extends Error {
  override readonly name = 'PackageError'

  /** `fault` follows the package's name, as in `17.0.2 lacks useId`. `companions` have to be updated with it. */
  constructor(name: string, fault: string, companions: readonly string[] = []) {
    const install = [name, ...companions].map((one) => `${one}@latest`).join(' ')
    super(`the installed ${name} ${fault}: run \`npm install ${install}\``)
  }
}

/** Throws `PackageError` if one of `features` is undefined. `since`: a version from which on the package has them all. */
export function requireFeatures(
  name: string,
  since: string,
  features: Readonly<Record<string, unknown>>,
  { version, companions }: { version?: string; companions?: readonly string[] } = {},
): void {
  const lacking = Object.keys(features).filter((feature) => features[feature] === undefined)
  if (lacking.length === 0) return
  const fault = `lacks ${lacking.join(', ')}, and Comity needs ${since} or later`
  throw new PackageError(name, version === undefined ? fault : `${version} ${fault}`, companions)
}

/** Node's `require`. */
interface Require {
  (path: string): { version?: unknown }
  resolve(name: string): string
}

/**
 * In Node: throws `PackageError` if the package is older than `since`, which is major and minor. Accepts a package
 * whose version cannot be read, as in a bundle.
 */
export function requireVersion(name: string, since: readonly [number, number], makeRequire: () => Require): void {
  const version = versionOf(name, makeRequire)
  const [major = Number.NaN, minor = Number.NaN] = version.split('.').map(Number.parseFloat)
  if (major < since[0] || (major === since[0] && minor < since[1]))
    throw new PackageError(name, `${version} is too old, and Comity needs ${since.join('.')} or later`)
}

/** Empty if it is unknown. The file is read by its path, since a package's `exports` may hide it. */
function versionOf(name: string, makeRequire: () => Require): string {
  try {
    const load = makeRequire()
    const folder = /^.*node_modules[\\/][^\\/]+/.exec(load.resolve(name))?.[0]
    return folder === undefined ? '' : String(load(`${folder}/package.json`).version)
  } catch {
    return ''
  }
}

/** Why the import of a package has thrown `cause`. Null if the package is not installed. */
export function loadFaultOf(name: string, cause: unknown): PackageError | null {
  if (cause instanceof PackageError) return cause
  const [line = ''] = (cause instanceof Error ? cause.message : String(cause)).split('\n')
  // Node and bundlers quote the name of a missing package. Yarn says that it "tried to access" it.
  if ([`'${name}'`, `"${name}"`, `access ${name}`].some((text) => line.includes(text))) return null
  return new PackageError(name, `does not load (${line})`)
}
