/** What the limits "for one address" count as one address. */
import { isIPv4, isIPv6 } from 'node:net'

/** The first six groups of IPv6 addresses that stand for an IPv4 address: mapped, and translated by NAT64. */
const ipv4Prefixes: readonly string[] = ['0:0:0:0:0:ffff', '64:ff9b:0:0:0:0']

/**
 * An IPv4 address as it is, and of an IPv6 address its /64, since one machine may use all of that.
 * Drops a port, as some proxies write it into `X-Forwarded-For`. Null if the text is no address.
 */
export function addressKey(text: string): string | null {
  const bare = isIPv6(text) ? text : text.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1')
  if (isIPv4(bare)) return bare
  if (!isIPv6(bare)) return null
  const groups = groupsOf(bare)
  if (!ipv4Prefixes.includes(groups.slice(0, 6).join(':'))) return `${groups.slice(0, 4).join(':')}::/64`
  const words = groups.slice(6).map((group) => Number.parseInt(group, 16))
  return words.flatMap((word) => [word >> 8, word & 255]).join('.')
}

/** The eight groups of a valid IPv6 address, in lower case and without leading zeroes. */
function groupsOf(address: string): string[] {
  // `URL` writes each address in one way, and knows no zones.
  const canonical = new URL(`http://[${address.replace(/%.*/, '')}]`).hostname.slice(1, -1)
  const [head = [], tail = []] = canonical.split('::').map((part) => (part ? part.split(':') : []))
  return [...head, ...Array<string>(8 - head.length - tail.length).fill('0'), ...tail]
}
