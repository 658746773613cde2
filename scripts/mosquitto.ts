/** Finds the MQTT broker for the recipe's test. Debian's package would start a service, so it is only unpacked. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { canInstallPackages, unpackPackage } from './debian.js'
import { root } from './tree.js'

export const noMosquitto =
  'NO MOSQUITTO: the test of the MQTT recipe is skipped. Install it (apt-get install mosquitto).'

const folder = join(root, 'node_modules/.cache/comity/mosquitto')

/** The path of the first one that starts: that in `$PATH`, Debian's, or the unpacked one. */
export function findMosquitto(): string | null {
  const starts = (path: string): boolean =>
    spawnSync(path, ['-h'], { encoding: 'utf8' }).stdout?.includes('mosquitto version')
  return ['mosquitto', '/usr/sbin/mosquitto', join(folder, 'usr/sbin/mosquitto')].find(starts) ?? null
}

/** Installs the libraries that the broker needs, and unpacks the broker below `node_modules`. */
export async function provideMosquitto(): Promise<string | null> {
  if (!findMosquitto() && canInstallPackages()) await unpackPackage('mosquitto', folder)
  return findMosquitto()
}
