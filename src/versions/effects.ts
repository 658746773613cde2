/** What a restore would do, for the question that the bar asks before it. */
import { peerOf } from '../client/entry-peer.js'
import type { LockInfo } from '../client/locks/info.js'
import type { Room } from '../client/room.js'
import { reducerPrefixOf } from '../shared/reducer-copy.js'
import { changesBetween } from './changes.js'
import { mailboxOf } from './room-saving.js'
import { Shelf } from './shelf.js'
import { contentOf, readBackup, readOwnExport, stateOf } from './state.js'
import type { Versions } from './types.js'

export interface Effects {
  /** The other users that hold the lock of a key that the restore changes, each once. */
  holders: string[]
  /** The kinds of data that this room has, and that a restore leaves as they are. */
  stays: ('games' | 'counters' | 'queues')[]
}

/**
 * Resolves with what a restore of the version `id` would do now, and writes nothing. `room` may be the copy of a
 * version that the page shows. Rejects as `versions.export` and `room.export` do.
 */
export async function effectsOf<P, S>(room: Room<P, S>, versions: Versions, id: string): Promise<Effects> {
  const { original } = peerOf(room).connection
  if (original) return effectsOf(original as Room<P, S>, versions, id)
  const old = readBackup(await versions.export(id))
  // This shelf only reads, and `versions` reports the damaged copies.
  const shelf = new Shelf(mailboxOf(room).spare(), Number.POSITIVE_INFINITY, () => {})
  const [exported, queues, { held }] = await Promise.all([room.export(), shelf.queues(), room.locks.query()])
  const present = readOwnExport(exported)
  const keys = changesBetween(old, present, queues).keys.map(({ name }) => name)
  const holders = held.filter((lock) => lock.user !== room.user && keys.some((key) => covers(lock, key)))
  const stays: Effects['stays'] = []
  if (present.keys.some(([key]) => reducerPrefixOf(key))) stays.push('games')
  if (present.counters.length > 0) stays.push('counters')
  if (queues.length > 0) stays.push('queues')
  return { holders: [...new Set(holders.map(({ user }) => user))], stays }
}

/**
 * Resolves with the room's digest if it has the content of the version `id`, and else with undefined. A restored Yjs
 * document consists of copies, so only its size is compared: equal digests of two calls tell the rest. Rejects as
 * `effectsOf` does.
 */
export async function digestIfAt<P, S>(room: Room<P, S>, versions: Versions, id: string): Promise<string | undefined> {
  const { original, queues } = peerOf(room).connection
  if (original) return digestIfAt(original as Room<P, S>, versions, id)
  const { body, digest } = await mailboxOf(room)
    .spare()[1]
    .outside(stateOf(await room.export()))
  const [old, present] = [readBackup(await versions.export(id)), readOwnExport(body)]
  const { keys, variables } = changesBetween(old, present, [...queues])
  const [was, is] = [old, present].map((one) =>
    JSON.stringify(contentOf(one).documents.flatMap(({ name, size }) => (size > 0 ? [name, size] : []))),
  )
  return keys.length + variables.length === 0 && was === is ? digest : undefined
}

function covers({ name, scope }: LockInfo, key: string): boolean {
  return key === name || (scope === 'tree' && key.startsWith(`${name}/`))
}
