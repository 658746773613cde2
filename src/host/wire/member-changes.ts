/**
 * Shortens the configurations in the appends of one link. Each lists all members and goes to all
 * members, so in a crowd one newcomer would cost the square of their number. A shortened
 * configuration has its voters, and of the rest only what differs from the one before it.
 */
import * as v from 'valibot'
import { membersOf, votersOf } from '../../raft/configuration.js'
import type { Configuration, Entry, PeerId } from '../../raft/entry.js'
import { crowdAbove } from '../../shared/room-size.js'
import { configurationSchema } from './configuration.js'
import type { Item, RaftItem } from './frame.js'

/** The last configuration of a shortened append. */
interface Base {
  /** The sender's number of that append, from 1. */
  readonly number: number
  readonly index: number
  readonly configuration: Configuration
}

const empty: Configuration = { voters: [], outgoing: [], learners: [], learnersNext: [], incarnations: {} }
/** Most configurations in one shortened append. A few bytes become a whole list, so this bounds the memory. */
const configurationsMax = 256

/** The last result of `shorten` for each configuration. A leader sends the same change to all members. */
const lastShortened = new WeakMap<
  Configuration,
  { readonly before: Configuration; readonly short: Configuration | null }
>()

export class MemberChanges {
  #sent: Base | null = null
  #received: Base | null = null

  /** Returns other items as they are. `next` returns a number that this life has not used on any link. */
  shorten(item: Item, next: () => number): Item {
    if (item.type !== 'raft' || item.message.type !== 'append') return item
    const changes = item.message.entries.filter((entry) => entry.type === 'configuration')
    const [first, last] = [changes[0], changes.at(-1)]
    if (!first || !last || changes.length > configurationsMax) return item
    if (membersOf(last.configuration).length <= crowdAbove) return item
    // An entry is sent again because something was lost, which may be the base.
    const base = this.#sent && this.#sent.index < first.index ? this.#sent : null
    const entries = converted(item.message.entries, base, (before, whole) => [shorten(before, whole), whole])
    if (!entries) return item
    this.#sent = { number: next(), index: last.index, configuration: last.configuration }
    const shortened = { number: this.#sent.number, base: base?.number ?? 0 }
    return { ...item, message: { ...item.message, entries }, shortened }
  }

  /** The item as it was before `shorten`. Null if its base has not arrived: the leader then sends it again. */
  restore({ shortened, ...item }: RaftItem): RaftItem | null {
    if (!shortened || item.message.type !== 'append') return item
    const base = shortened.base === 0 ? null : this.#received
    if (shortened.base !== (base?.number ?? 0)) return null
    if (item.message.entries.filter(({ type }) => type === 'configuration').length > configurationsMax) return null
    const entries = converted(item.message.entries, base, (before, short) => {
      const whole = restore(before, short)
      return [v.is(configurationSchema, whole) ? whole : null, whole]
    })
    const last = entries?.filter((entry) => entry.type === 'configuration').at(-1)
    if (!entries || !last) return null
    this.#received = { number: shortened.number, index: last.index, configuration: last.configuration }
    return { ...item, message: { ...item.message, entries } }
  }
}

/** Null if `convert` fails for one of the configurations. */
function converted(
  entries: readonly Entry[],
  base: Base | null,
  convert: (before: Configuration, own: Configuration) => [result: Configuration | null, whole: Configuration],
): Entry[] | null {
  let before = base?.configuration ?? empty
  const all: Entry[] = []
  for (const entry of entries) {
    if (entry.type !== 'configuration') {
      all.push(entry)
      continue
    }
    const [configuration, whole] = convert(before, entry.configuration)
    if (!configuration) return null
    all.push({ ...entry, configuration })
    before = whole
  }
  return all
}

/** Null if `restore` would not give the same, as for the incarnation of a peer that is no member. */
function shorten(before: Configuration, whole: Configuration): Configuration | null {
  const known = lastShortened.get(whole)
  if (known?.before === before) return known.short
  const changed = Object.entries(whole.incarnations).filter(([peerId, { counter, nonce }]) => {
    const old = before.incarnations[peerId]
    return old?.counter !== counter || old.nonce !== nonce
  })
  const change = { ...whole, learners: toggled(before, whole), incarnations: Object.fromEntries(changed) }
  const peersOf = ({ incarnations }: Configuration): string => Object.keys(incarnations).sort().join()
  const short = peersOf(restore(before, change)) === peersOf(whole) ? change : null
  lastShortened.set(whole, { before, short })
  return short
}

function restore(before: Configuration, short: Configuration): Configuration {
  const lists = { ...short, learners: toggled(before, short) }
  const incarnations = membersOf(lists).flatMap((peerId) => {
    const incarnation = short.incarnations[peerId] ?? before.incarnations[peerId]
    return incarnation ? [[peerId, incarnation] as const] : []
  })
  return { ...lists, incarnations: Object.fromEntries(incarnations) }
}

/** The peers that are learners in only one of the two, without the voters of `after`. It is its own inverse. */
function toggled(before: Configuration, after: Configuration): PeerId[] {
  const learners = new Set(before.learners)
  for (const peerId of votersOf(after)) learners.delete(peerId)
  for (const peerId of after.learners) if (!learners.delete(peerId)) learners.add(peerId)
  return [...learners].sort()
}
