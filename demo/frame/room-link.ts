/**
 * What the fragment of a link says: `#NAME` is an open room, and `#room=NAME&secret=SECRET` a private one. Browsers send no
 * fragment to a server.
 */
import { createSecret, RoomAuthError, roomAddress } from '../../src/index.js'

export interface RoomLink {
  readonly name: string
  /** Null: an open room. */
  readonly secret: string | null
}

/**
 * The link of a private room that opens nothing. `missing`: it has no secret. `wrong`: secret or name is cut or mistyped.
 * `foreign`: it is a bare secret, as another app at this address makes them.
 */
export interface BrokenLink {
  readonly fault: 'missing' | 'wrong' | 'foreign'
}

/** A secret has 40 hex digits. A UUID without dashes has 32, and stays a name. */
const secretDigits = /[0-9a-f]{40}/i

const roomDefault = 'demo'

const places =
  'attic bay brook cabin cove dune garden glade grove harbor island lagoon meadow orchard porch valley'.split(' ')

/** The fragment, with its `#`, of a new private room. Its name is only a label: the secret tells it from others. */
export async function newFragment(): Promise<string> {
  const name = `${places[Math.floor(Math.random() * places.length)]}-${10 + Math.floor(Math.random() * 90)}`
  return `#${new URLSearchParams({ room: name, secret: await createSecret(name) })}`
}

/** Whether a fragment is meant for a private room, whole or not. It must then never become the name of an open one, which servers see. */
export function isPrivate(fragment: string): boolean {
  return hasFields(fragment) || secretDigits.test(fragment)
}

function hasFields(fragment: string): boolean {
  return /^#room=|secret(=|%3D)/i.test(fragment)
}

/** Reads `location.hash`. Rejects with `UnsupportedError` for a private room in a page that is no secure context. */
export async function readLink(fragment: string): Promise<RoomLink | BrokenLink> {
  if (!isPrivate(fragment)) return { name: decoded(fragment.slice(1)) || roomDefault, secret: null }
  if (!hasFields(fragment)) return { fault: 'foreign' }
  // Some mail programs escape the whole fragment.
  const fields = new URLSearchParams(/(room|secret)=/.test(fragment) ? fragment.slice(1) : decoded(fragment.slice(1)))
  const [name, secret] = [fields.get('room') ?? '', fields.get('secret')]
  if (!secret) return { fault: 'missing' }
  try {
    await roomAddress(name, secret)
    return { name, secret }
  } catch (error) {
    if (error instanceof RoomAuthError || error instanceof RangeError) return { fault: 'wrong' }
    throw error
  }
}

/** What a page passes to `join` for its own room behind a link, which is named `prefix` and the link's name. */
export async function roomBehind(
  { name, secret }: RoomLink,
  prefix: string,
): Promise<{ name: string; secret?: string }> {
  if (secret === null) return { name: prefix + name }
  if (prefix === '') return { name, secret }
  return { name: prefix + name, secret: await createSecret(prefix + name, { from: { name, secret } }) }
}

/** Empty for a text with a broken escape. */
function decoded(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return ''
  }
}
