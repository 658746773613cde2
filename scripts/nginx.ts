/** Finds nginx for the tests of a server behind a proxy. Debian's package would start a service, so it is only unpacked. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { canInstallPackages, unpackPackage } from './debian.js'
import { root } from './tree.js'

export const noNginx = 'NO NGINX: the tests of a server behind it are skipped. Install it (apt-get install nginx).'

const folder = join(root, 'node_modules/.cache/comity/nginx')

/** The path of the first one that starts: that in `$PATH`, Debian's, or the unpacked one. */
export function findNginx(): string | null {
  const starts = (path: string): boolean => spawnSync(path, ['-v']).status === 0
  return ['nginx', '/usr/sbin/nginx', join(folder, 'usr/sbin/nginx')].find(starts) ?? null
}

/** Installs the libraries that nginx needs, and unpacks the program below `node_modules`. */
export async function provideNginx(): Promise<string | null> {
  if (!findNginx() && canInstallPackages()) await unpackPackage('nginx', folder)
  return findNginx()
}
