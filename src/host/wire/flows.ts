/**
 * The kinds of traffic that can fill a line. Each flow keeps its own order. Items of no flow, such as
 * heartbeats, votes and leases, overtake them.
 */
import type { Lane } from '../../network/link.js'
import { entryBytes } from '../../raft/log/entry-bytes.js'
import type { Item } from './frame.js'

/** The position of a flow is its code on the wire. */
export const flows = ['log', 'snapshot', 'variables'] as const
export type Flow = (typeof flows)[number]

export function laneOf(flow: Flow): Lane {
  return flow === 'log' ? 'control' : 'bulk'
}

export function flowOf(item: Item, lane: Lane): Flow | null {
  if (item.type === 'replica') return lane === 'bulk' ? 'variables' : null
  if (item.type === 'submit') return 'log'
  if (item.type === 'lastState') return 'snapshot'
  if (item.type === 'unmerged') return lane === 'bulk' ? 'snapshot' : 'log'
  if (item.type !== 'raft') return null
  const { type } = item.message
  if (type === 'snapshot') return 'snapshot'
  return type === 'append' || type === 'commit' ? 'log' : null
}

/** The size of an item's content in bytes, roughly, without encoding it. */
export function contentBytes(item: Item): number {
  if (item.type === 'replica' || item.type === 'unmerged') return item.body.length
  if (item.type === 'lastState') return item.data.length
  if (item.type === 'submit') return item.instructions.reduce((sum, { length }) => sum + length, 0)
  if (item.type !== 'raft') return 0
  const { message } = item
  if (message.type === 'snapshot') return message.data.length
  return message.type === 'append' ? message.entries.reduce((sum, entry) => sum + entryBytes(entry), 0) : 0
}
