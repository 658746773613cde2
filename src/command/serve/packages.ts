/** The optional packages of `comity serve`. An app that does not use the command installs none of them. */
import { createRequire } from 'node:module'
import { loadFaultOf, requireVersion } from '../../shared/optional-package.js'
import { UsageError } from '../mistake.js'

/** `since`: major and minor of the oldest version that is accepted. */
const packages = {
  selfsigned: { since: [5, 5], load: () => import('selfsigned') },
  qr: { since: [0, 7], load: () => import('qr') },
} as const

type Name = keyof typeof packages
type Loaded<N extends Name> = Awaited<ReturnType<(typeof packages)[N]['load']>>

/** Throws `UsageError` with the command that installs the package, if it is missing, too old or broken. */
export async function loadPackage<N extends Name>(name: N): Promise<Loaded<N>> {
  await requirePackages([name])
  return (await packages[name].load()) as Loaded<N>
}

/** Throws as `loadPackage`. One message names all packages that are missing. */
export async function requirePackages(names: readonly Name[]): Promise<void> {
  const missing: Name[] = []
  for (const name of names) {
    try {
      requireVersion(name, packages[name].since, () => createRequire(import.meta.url))
      await packages[name].load()
    } catch (error) {
      const fault = loadFaultOf(name, error)
      if (fault) throw new UsageError(fault.message)
      missing.push(name)
    }
  }
  if (missing.length > 0)
    throw new UsageError(`optional packages are missing: run \`npm install --save-dev ${missing.join(' ')}\``)
}
