/** Opens the leading copy of a box on the page's own thread, for a visit that has no worker yet (R4). */
import type { FirstCopy } from '../../client/early/copy.js'
import { decodeMessage } from '../../replica/message.js'
import { decode } from '../../shared/codec.js'
import { firstBytesMax } from '../../shared/mailbox.js'
import type { RoomKeys } from '../../shared/secret.js'
import { refoundedAt } from '../copies/founding.js'
import { byRank, type Copy, Listing, type Opened } from '../copies/listing.js'
import { Packer } from '../copies/packer.js'
import { type Flaw, idOf, keysOf } from '../copies/seal.js'
import { browserCache } from '../storage/cache.js'
import { firstList } from '../storage/first-list.js'

type Item = NonNullable<ReturnType<FirstCopy['store']['get']>> & { readonly key: string }

export interface FirstRequest {
  readonly name: string
  readonly keys: RoomKeys
  readonly server: string | URL
  /** The invite's pass. */
  readonly token: string | undefined
  /** Called when the server has begun to answer, or has failed. */
  readonly onAnswer?: () => void
}

/** For a browser that has nothing of the room. Resolves with undefined, or rejects, unless the page may show a copy. */
export async function loadFirstCopy({ name, keys, server, ...more }: FirstRequest): Promise<FirstCopy | undefined> {
  const boxKeys = keysOf(name, keys.linkKey)
  const packer = new Packer({ outside: (work) => work }, boxKeys)
  const sealed = await firstList({ url: server, address: keys.address, box: (await boxKeys).box, ...more })
  const [leading] = (sealed && headsOf(await listingOf(packer, sealed))) ?? []
  return leading && firstCopyOf(leading)
}

/** The same for a browser that returns. Only the copies that its cache lacks are loaded. */
export async function loadLaterCopy({ name, keys, server, token }: FirstRequest): Promise<FirstCopy | undefined> {
  const boxKeys = keysOf(name, keys.linkKey)
  const packer = new Packer({ outside: (work) => work }, boxKeys)
  const cached = await browserCache(keys.localName).read()
  const size = cached.reduce((sum, { length }) => sum + length, 0)
  // A slow page needs longer for a large copy than the worker does for its start.
  if (size === 0 || size > firstBytesMax) return undefined
  const has = new Map(await Promise.all(cached.map(async (bytes) => [await idOf(bytes), bytes] as const)))
  // The cached copies are opened while the request is under way.
  const [sealed, before] = await Promise.all([
    firstList({ url: server, address: keys.address, box: (await boxKeys).box, token, has }),
    listingOf(packer, has),
  ])
  const leading = sealed && laterCopyIn(await listingOf(packer, sealed, before), before)
  const copy = leading && firstCopyOf(leading)
  return copy && { ...copy, isOwn: true }
}

/**
 * The copy that has all that the browser has seen in the box. Undefined if the box was set back or founded again, and if
 * it has several copies, of which the leading one may lack her work.
 */
export function laterCopyIn(listing: Listing, cached: Listing): Copy | undefined {
  const [[leading, other], [last]] = [headsOf(listing) ?? [], byRank([...cached.readable.values()])]
  if (!leading || other || !last) return undefined
  if (leading.id === last.id) return leading
  const isLater = leading.content.generation > last.content.generation
  return isLater && (listing.readable.has(last.id) || !refoundedAt(last, leading)) ? leading : undefined
}

/** `known` has copies that are open already. */
async function listingOf(packer: Packer, sealed: ReadonlyMap<string, Uint8Array>, known?: Listing): Promise<Listing> {
  const open = async (id: string, bytes: Uint8Array): Promise<[string, Opened | Flaw]> => [
    id,
    known?.all.get(id) ?? (await packer.open(bytes, id)),
  ]
  const all = new Map(await Promise.all([...sealed].map(([id, bytes]) => open(id, bytes))))
  await packer.join(all)
  return new Listing(all)
}

/** The leading one comes first. Undefined if one is damaged or newer, which the mailbox reports. */
function headsOf(listing: Listing): Copy[] | undefined {
  const heads = [...listing.heads.values()]
  return heads.every((one) => typeof one !== 'string') ? byRank(heads) : undefined
}

/** Undefined, or throws, for a letter that this release cannot read. */
function firstCopyOf({ content }: Copy): FirstCopy | undefined {
  const letter = decode(content.letter) as Record<'data' | 'variables', Uint8Array>
  const { store } = (decode(letter.data) as { primitives: { store: Item[] | { items: Item[] } } }).primitives
  const items = 'items' in store ? store.items : store
  if (!items.every(({ key, value }) => typeof key === 'string' && value instanceof Uint8Array)) return undefined
  const message = decodeMessage(letter.variables)
  if (message?.type !== 'delta') return undefined
  const variables = [...message.delta.versions].map(([dot, version]) => ({ ...version, dot }))
  variables.sort((a, b) => a.at - b.at || (a.dot < b.dot ? -1 : 1))
  const clock = new Map([...message.delta.clock].map(([author, { number }]) => [author, number]))
  return { store: new Map(items.map((item) => [item.key, item])), variables, clock, documents: content.documents }
}
