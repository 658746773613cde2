/** The addresses at which other devices reach this machine, and how the terminal shows them. */
import { isIPv6 } from 'node:net'
import { networkInterfaces } from 'node:os'
import { loadPackage } from './packages.js'

/** The names of interfaces for containers, virtual machines and VPNs, which a phone in the Wi-Fi does not reach. */
const virtualNames = /^(docker|br-|bridge|veth|virbr|vbox|virtualbox|vmnet|vmware|lxc|lxd|u?tun|tap|wg|tailscale|zt)/i

type Interfaces = Readonly<Record<string, readonly { address: string; internal: boolean }[] | undefined>>

/**
 * The addresses of a server that listens on `host`, with the likeliest one for a phone first. `localhost` if the
 * machine has no network. IPv6 addresses change often, so they count only on a machine without IPv4.
 */
export function addressesOf(host: string | undefined, interfaces: Interfaces = networkInterfaces()): string[] {
  if (host !== undefined && host !== '0.0.0.0' && host !== '::') return [host]
  const all = Object.entries(interfaces)
    .sort(([a], [b]) => Number(virtualNames.test(a)) - Number(virtualNames.test(b)))
    .flatMap(([, entries = []]) => entries.filter(({ internal }) => !internal).map(({ address }) => address))
  const ipv4 = all.filter((address) => !isIPv6(address))
  // A URL cannot name the interface of a link-local IPv6 address.
  const ipv6 = host === '0.0.0.0' ? [] : all.filter((address) => isIPv6(address) && !/^fe80:/i.test(address))
  return [ipv4, ipv6].find((list) => list.length > 0) ?? ['localhost']
}

/** Whether only this machine reaches that name or address. */
export function isLoopback(host: string): boolean {
  return /^(localhost|::1|127(\.\d+){3})$/.test(host)
}

/** The https origin of a name or an address. */
export function originOf(host: string, port: number): string {
  return `https://${isIPv6(host) ? `[${host}]` : host}:${port}`
}

/** Lines for the terminal: the URL of the first address, its QR code, and the URLs of the others. */
export async function describeAddresses(
  addresses: readonly string[],
  port: number,
  hasColors: boolean,
): Promise<string> {
  const [first = '', ...others] = addresses.map((one) => `${originOf(one, port)}/`)
  const { encodeQR } = await loadPackage('qr')
  const rows = encodeQR(first, 'ascii', { border: 4 }).split('\n').filter(Boolean)
  // The blocks are the light modules. White on black keeps them so in a terminal with a light theme.
  const code = hasColors ? rows.map((row) => `\x1b[97;40m${row}\x1b[0m`) : rows
  const notes = isLoopback(addresses[0] ?? '')
    ? ['Only this machine can open that address.']
    : ['Open it on devices in the same network.', ...others.map((url) => `This machine is also ${url}`)]
  return [first, '', ...code, '', ...notes, ''].join('\n')
}
