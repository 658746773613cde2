/** `join` and `forget` in Node. A process is like one page for each directory, and one more for memory. */
import { resolve } from 'node:path'
import { checkMembers } from '../client/arguments.js'
import { errorOf } from '../client/error-of.js'
import { optionsOf } from '../client/ignored-options.js'
import { type Joining, type JoinOptions, localNameOf } from '../client/options.js'
import { createRooms, type ForgetOptions, type PageRooms } from '../client/page-rooms.js'
import type { Room } from '../client/room.js'
import { keysOf } from '../client/secret.js'
import type { DeclaredPresence, DeclaredState, Given } from '../shared/register.js'
import { storageFailure } from '../shared/storage-fault.js'
import type { Storable, Value } from '../shared/value.js'
import { NodePeer } from './peer.js'
import { placeInDirectory } from './place.js'
import { NodePlatform, type NodeSettings } from './platform.js'

/** The options that only a browser has. */
const browserOnly = ['worker', 'links', 'channels', 'storage'] as const

/**
 * The options of a page, without those that only a browser has. `linger` is 0 by default.
 *
 * The URLs of `signaling` must be absolute.
 */
export interface NodeJoinOptions<P = DeclaredState> extends Omit<JoinOptions<P>, (typeof browserOnly)[number]> {
  /**
   * Where the peer stores its identity, its log and the variables: a path on a local disk, created
   * if it is missing. It takes any number of rooms, and one process at a time. Needs the package
   * `lmdb`. Default: in memory, as with `storage: 'memory'` in a page.
   *
   * The peer flushes each write, regardless of `durability`, and the files have the mode 0600. `join` waits 2 s for
   * another process to free the directory. `room.settings.storage` is `'indexeddb'`, as for each peer with a disk.
   *
   * A peer in memory votes only in a room that was founded in memory, and is a new peer after a restart.
   */
  directory?: string
  /**
   * Whether this peer founds the room if it finds no member. A room that is founded in memory ends with its voters.
   * Default: true with a `directory`. Without one the call waits for a member, and `onWaiting` says why.
   * No member can come without `signaling`, so that call rejects with `OptionsMismatchError` instead of waiting.
   */
  create?: boolean
  /**
   * True: direct links are required, which need the package `node-datachannel` and the main thread. False:
   * the signaling server carries all frames, encrypted. Default: direct links where they are possible.
   *
   * In a worker thread, `true` or `serverRelay: false` makes `join` reject with `UnsupportedError`.
   */
  webrtc?: boolean
}

/** The options of `forget` in Node. */
export interface NodeForgetOptions extends Omit<ForgetOptions, 'worker'> {
  /** The directory that has the room. */
  directory: string
}

export interface NodeRooms {
  join<P = DeclaredState, S = DeclaredPresence>(
    room: string,
    options?: NodeJoinOptions<Given<'state', P>> & { state?: Value | NoInfer<Storable<P>> | undefined },
  ): Promise<Room<P, S>>
  forget(room: string, options: NodeForgetOptions): Promise<void>
}

/** Makes `join` and `forget` with peers of their own. `more` overrides the checked options of each peer. */
export function createNodeRooms(more: Partial<Joining> = {}): NodeRooms {
  /** By the JSON of their settings. */
  const pages = new Map<string, PageRooms>()

  function pageOf(settings: NodeSettings): PageRooms {
    const key = JSON.stringify(settings)
    const page =
      pages.get(key) ??
      createRooms({
        isProcess: true,
        require: (joining) => requireLink(settings, joining),
        keysOf,
        createPeer: (joining, onClosed) => new NodePeer({ ...joining, ...more }, new NodePlatform(settings), onClosed),
        forgetRoom: (joining) => forgetIn(settings, joining),
      })
    pages.set(key, page)
    return page
  }

  return {
    async join(room, options = {}) {
      const { directory, webrtc, ...rest } = checkMembers(options, 'options')
      for (const key of browserOnly)
        if (rest[key] !== undefined) throw new TypeError(`options.${key}: only a browser has this option`)
      if (webrtc !== undefined && typeof webrtc !== 'boolean')
        throw new TypeError(`options.webrtc: expected a boolean, got ${typeof webrtc}`)
      if (webrtc === false && rest['serverRelay'] === false)
        throw new TypeError('options: expected webrtc or serverRelay, since no link is left without both')
      const path = directory === undefined ? null : pathOf(directory)
      // A room that a process founds in memory ends with it, and takes the acknowledged writes along.
      const create = options.create ?? path !== null
      const { linger = 0 } = options
      const storage = path ? 'indexeddb' : 'memory'
      return pageOf({ directory: path, webrtc }).join(room, { ...rest, create, linger, storage })
    },

    async forget(room, options) {
      const { directory, ...rest } = optionsOf(options, 'forget()', 'acceptDataLoss, directory, secret, ifSaved')
      if (rest['ifSaved']) throw new TypeError('options.ifSaved: only a browser has this option')
      await pageOf({ directory: pathOf(directory), webrtc: undefined }).forget(room, rest as unknown as ForgetOptions)
    },
  }
}

function requireLink({ webrtc }: NodeSettings, { urls, transports }: Joining): void {
  if (webrtc === false && urls.length === 0 && transports.length > 0)
    throw new TypeError('options.webrtc: expected WebRTC or the URL of a server, since a transport relays nothing')
}

function pathOf(directory: unknown): string {
  if (typeof directory === 'string' && directory !== '') return resolve(directory)
  throw new TypeError(
    `options.directory: expected a path, got ${directory === '' ? 'an empty string' : typeof directory}`,
  )
}

async function forgetIn({ directory }: NodeSettings, joining: Joining): Promise<boolean | undefined> {
  if (directory === null) return undefined
  try {
    const place = await placeInDirectory(directory, localNameOf(joining))
    // Damage must not keep the room from being deleted.
    const mayBePrivate = await place.identities.mayBePrivate().catch(() => false)
    await place.forget(joining.keys?.address ?? joining.room).finally(place.close)
    return !mayBePrivate
  } catch (error) {
    throw errorOf(storageFailure(error, 'the room could not be deleted'))
  }
}
