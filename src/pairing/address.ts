/** The address of a candidate as bytes, and back. */
import { fromHexString, toHexString } from 'lib0/buffer'

interface Form {
  /** The size of a packed address, bytes. */
  readonly size: number
  /** Null for an address of another form. */
  pack(address: string): Iterable<number> | null
  unpack(bytes: Uint8Array): string
}

const ipv4: Form = {
  size: 4,
  pack(address) {
    const bytes = Uint8Array.from(address.split('.'), Number)
    return bytes.length === 4 && bytes.join('.') === address ? bytes : null
  },
  unpack: (bytes) => bytes.join('.'),
}

const ipv6: Form = {
  size: 16,
  pack(address) {
    const short = shortened(address)
    if (short === null) return null
    const [before = [], after = []] = short.split('::').map((half) => half.split(':'))
    const groups = [...before, ...Array<string>(8 - before.length - after.length).fill(''), ...after]
    return fromHexString(groups.map((group) => group.padStart(4, '0')).join(''))
  },
  unpack: (bytes) => shortened(toHexString(bytes).replace(/.{4}\B/g, '$&:')) ?? '',
}

/** The name that a browser gives in place of its address: a UUID and `.local`. */
const mdns: Form = {
  size: 16,
  pack: (address) =>
    /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\.local$/.test(address)
      ? fromHexString(address.replace(/-|\.local/g, ''))
      : null,
  unpack: (bytes) => toHexString(bytes).replace(/(.{8})(.{4})(.{4})(.{4})(.{12})/, '$1-$2-$3-$4-$5.local'),
}

/** A code names a form by its index. */
export const addressForms: readonly Form[] = [ipv4, ipv6, mdns]

/** The usual spelling of an IPv6 address (RFC 5952), or null for any other text. */
function shortened(address: string): string | null {
  try {
    return new URL(`http://[${address}]`).hostname.slice(1, -1)
  } catch {
    return null
  }
}
