/** The names under which a browser accepts a certificate. */
import type { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { hostname } from 'node:os'
import { isLoopback } from './addresses.js'

/**
 * The names and addresses to print for a server that has these `addresses`, with the likeliest one for a phone first.
 * If the certificate offers none, warns and returns `addresses`. Asks no DNS server, since there may be none.
 */
export function namesToPrint(
  certificate: X509Certificate,
  addresses: readonly string[],
  warn: (line: string) => void,
  machineName: string = hostname(),
): readonly string[] {
  const entries = entriesOf(certificate)
  const names = [machineName, ...entries].filter((name) => /^[\w.-]+$/.test(name) && !isIP(name))
  const covered = [...new Set([...addresses, ...names])].filter((name) => covers(certificate, name))
  // A name of loopback is of no use to a phone, and is the only sure one for a server on loopback.
  const fitting = covered.filter((name) => isLoopback(name) === addresses.every(isLoopback))
  if (fitting.length > 0) return fitting
  if (covered.some((name) => !isLoopback(name))) return covered
  const remedy = entries.some((entry) => entry.startsWith('*.'))
    ? 'pass --host with a name of this machine that it covers'
    : 'make one for that address'
  const fault = `the certificate covers ${entries.join(', ') || 'no name'} and not ${addresses.join(', ')}`
  warn(`--cert: ${fault}, so each device shows a warning: ${remedy}`)
  return addresses
}

/** Whether the certificate has an entry for exactly this address or lower-case name. A wildcard does not count. */
export function lists(certificate: X509Certificate, name: string): boolean {
  return isIP(name) ? covers(certificate, name) : !name.includes('*') && entriesOf(certificate).includes(name)
}

/** As browsers decide: they ignore the subject's name, and take a wildcard only as a whole label. */
function covers(certificate: X509Certificate, name: string): boolean {
  // `checkIP` throws for an IPv6 address with the name of an interface.
  if (isIP(name)) return !name.includes('%') && certificate.checkIP(name) !== undefined
  return certificate.checkHost(name, { subject: 'never', partialWildcards: false }) !== undefined
}

/** The DNS names, wildcards and IP addresses, in lower case. */
function entriesOf({ subjectAltName = '' }: X509Certificate): string[] {
  const matches = subjectAltName.toLowerCase().matchAll(/(?:^|, )(?:dns|ip address):([\w.:*-]+)(?=,|$)/g)
  return [...matches].map(([, entry = '']) => entry)
}
