/** The oldest browsers that the manual promises, and the features that they lack by MDN's compatibility data. */
import { createRequire } from 'node:module'
import type { CompatData, Identifier, SimpleSupportStatement } from '@mdn/browser-compat-data/types'

/** By the names of MDN's data. */
export const promised = { chrome: '100', firefox: '98', safari: '15.4', safari_ios: '15.4' } as const

/** The same browsers for esbuild and Vite. */
export const promisedTargets: readonly string[] = Object.entries(promised).map(
  ([browser, version]) => browser.replace('safari_', '') + version,
)

/** What a page can name in its code. Each value lists the promised browsers that lack the feature. */
export interface Lacking {
  /** As `CompressionStream`, `AbortSignal.timeout` and `navigator.wakeLock`. */
  readonly paths: ReadonlyMap<string, string>
  /** Members that no interface has in all promised browsers, as `toSorted`. */
  readonly members: ReadonlyMap<string, string>
}

/** The global objects whose names differ from those of their interfaces. */
const instances: Readonly<Record<string, string>> = {
  Crypto: 'crypto',
  Document: 'document',
  IDBFactory: 'indexedDB',
  Navigator: 'navigator',
  Performance: 'performance',
  Window: 'window',
}

/** Reading the data takes about a second. */
export function readLacking(): Lacking {
  const { api, javascript } = createRequire(import.meta.url)('@mdn/browser-compat-data') as CompatData
  const [paths, members, everywhere] = [new Map<string, string>(), new Map<string, string>(), new Set<string>()]
  for (const [owner, feature] of [...childrenOf(api), ...childrenOf(javascript['builtins'])]) {
    const withoutOwner = browsersWithout(feature)
    if (withoutOwner) paths.set(owner, withoutOwner)
    for (const [key, member] of childrenOf(feature)) {
      const [name, browsers] = [key.replace(/_static$/, ''), browsersWithout(member)]
      if (!browsers) everywhere.add(name)
      // The name of a missing interface is the better sign: its members have common names.
      if (!browsers || withoutOwner) continue
      paths.set(`${instances[owner] ?? owner}.${name}`, browsers)
      if (owner === 'Window') paths.set(name, browsers)
      members.set(name, browsers)
    }
  }
  for (const name of everywhere) members.delete(name)
  return { paths, members }
}

function childrenOf(feature: Identifier | undefined): [string, Identifier][] {
  return Object.entries(feature ?? {}).filter((entry): entry is [string, Identifier] => entry[0] !== '__compat')
}

function browsersWithout({ __compat }: Identifier): string {
  const lacks = ([browser, version]: [string, string]): boolean =>
    ![__compat?.support[browser as keyof typeof promised] ?? []].flat().some((support) => covers(support, version))
  return Object.entries(promised)
    .filter(lacks)
    .map(([browser, version]) => `${browser} ${version}`)
    .join(', ')
}

/** A partial implementation counts, and one behind a flag, a prefix or another name does not. */
function covers(support: SimpleSupportStatement, version: string): boolean {
  const { version_added: added, version_removed: removed, flags, prefix, alternative_name: alias } = support
  if (!added || added === 'preview' || flags || prefix || alias) return false
  const isReached = (since: string): boolean =>
    since.replace('≤', '').localeCompare(version, 'en', { numeric: true }) <= 0
  return isReached(added) && !(removed && isReached(removed))
}
