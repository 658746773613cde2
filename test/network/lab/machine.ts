/** What the lab needs of the machine. */
import { spawnSync } from 'node:child_process'
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import process from 'node:process'
import { canInstallPackages, installPackages } from '../../../scripts/debian.js'

const programs = [
  { program: 'ip', debian: 'iproute2' },
  { program: 'sysctl', debian: 'procps' },
  { program: 'nft', debian: 'nftables' },
  { program: 'openssl', debian: 'openssl' },
  { program: 'python3', debian: 'python3' },
  { program: 'nginx', debian: 'nginx-light', service: 'nginx' },
  { program: 'turnserver', debian: 'coturn', service: 'coturn' },
]

/** Debian asks this script before it starts a package's service. Exit code 101 forbids the start. */
const policyFile = '/usr/sbin/policy-rc.d'

/** Installs the programs that are missing. Returns why the lab cannot run here, or null. */
export async function prepareMachine(): Promise<string | null> {
  if (process.platform !== 'linux' || process.getuid?.() !== 0 || !existsSync('/dev/net/tun'))
    return 'the lab needs Linux, root and /dev/net/tun'
  const missing = programs.filter(({ program }) => spawnSync('sh', ['-c', `command -v ${program}`]).status !== 0)
  if (missing.length === 0) return null
  const packages = missing.map(({ debian }) => debian)
  if (!canInstallPackages() || !(await installWithoutStart(packages)))
    return `install these packages first (Debian's names): ${packages.join(' ')}`
  // Otherwise they would start at the next boot.
  for (const { service } of missing) if (service) spawnSync('update-rc.d', [service, 'disable'])
  return null
}

/** A machine that has a policy of its own keeps it. */
async function installWithoutStart(packages: readonly string[]): Promise<boolean> {
  if (existsSync(policyFile)) return installPackages(packages)
  const interrupt = () => process.exit(2)
  const remove = () => rmSync(policyFile, { force: true })
  process.on('SIGINT', interrupt).on('SIGTERM', interrupt).on('exit', remove)
  writeFileSync(policyFile, '#!/bin/sh\nexit 101\n', { mode: 0o755 })
  try {
    return await installPackages(packages)
  } finally {
    remove()
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt).off('exit', remove)
  }
}
