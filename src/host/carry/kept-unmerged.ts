/**
 * Brings the unmerged writes of keepers to the pages, and dismissals to both (N5). A keeper has no
 * user, so each of its peers copies its records into the own list.
 *
 * Both ends of a link with a keeper name what they list. The other end answers which of that is
 * dismissed, and asks a keeper for what it lacks. Each message may be lost or repeated.
 */
import * as v from 'valibot'
import type { MergeRecords, UnmergedRecord } from '../../contract/merges.js'
import { bytes, id, positive } from '../../machine/schema.js'
import { storeBytesMax } from '../../machine/store/limits.js'
import type { PeerId } from '../../raft/entry.js'
import { decode, encode } from '../../shared/codec.js'
import { dotsCover } from '../../shared/dots.js'
import { isKeeperId } from '../../shared/keeper.js'
import { isCopyId } from '../../shared/reducer-copy.js'
import { decodeValue } from '../../shared/value.js'
import type { HostContext } from '../context.js'
import type { Peer } from '../wire/peers.js'
import { copyRecords, dropDismissed } from './listing.js'

/**
 * Most records that a peer names at once, and most bytes of a keeper's values among them: every
 * visitor loads them, in a few seconds on a slow line. The next ones follow after a dismissal.
 */
const listedMax = 256
const listedBytesMax = 256 * 1024
/** Most copies of reducers among those records: half, so that copies that no page merges do not hold up the rest. */
const copiesMax = listedMax / 2
/** A list that is not empty is named again after this long, ms. Only a change of links loses a message, so it is rare. */
const repeatEvery = 30_000

const ids = v.pipe(v.array(v.string()), v.maxLength(listedMax))
const dot = v.strictTuple([id, positive])
const messageSchema = v.partial(
  v.object({
    listed: ids,
    wanted: ids,
    dismissed: v.array(v.string()),
    records: v.array(
      v.object({
        id: v.string(),
        kind: v.picklist(['key', 'deletion', 'counter']),
        key: v.string(),
        value: v.nullable(bytes),
        reason: v.picklist(['changed', 'conditional', 'limit']),
        dots: v.tupleWithRest([dot], dot),
        from: v.string(),
      }),
    ),
  }),
)

type Message = v.InferOutput<typeof messageSchema>

export class KeptUnmerged {
  readonly #context: Pick<HostContext, 'now' | 'peers' | 'self'>
  readonly #records: MergeRecords
  /** The records as the other peers were told of them. */
  #told: readonly UnmergedRecord[] = []
  #repeatAt = 0
  /** The ids that each linked peer has named last. */
  readonly #theirs = new Map<PeerId, readonly string[]>()
  /** The ids that were asked for since the last repeat. */
  readonly #wanted = new Set<string>()

  constructor(context: Pick<HostContext, 'now' | 'peers' | 'self'>, records: MergeRecords) {
    this.#context = context
    this.#records = records
  }

  met(peer: Peer): void {
    const listed = this.#listed().map(({ id }) => id)
    if (listed.length > 0 && this.#isPartner(peer)) this.#send(peer.peerId, { listed })
  }

  unreachable(peerId: PeerId): void {
    if (this.#theirs.delete(peerId)) this.#wanted.clear()
  }

  /** Called in each turn. Tells the other peers what has changed on the browser's disk. */
  serve(): void {
    const { now, peers } = this.#context
    const { unmerged } = this.#records.current
    const isDue = now.monotonic >= this.#repeatAt
    if (unmerged === this.#told && !isDue) return
    if (isDue) {
      this.#repeatAt = now.monotonic + repeatEvery
      this.#wanted.clear()
    }
    const before = this.#told.filter(isOpen).map(({ id }) => id)
    this.#told = unmerged
    if (unmerged.length === 0) return
    const listed = this.#listed().map(({ id }) => id)
    for (const { peerId } of peers.all().filter((peer) => this.#isPartner(peer))) {
      const dismissed = this.#dismissedOf([...before, ...(this.#theirs.get(peerId) ?? [])])
      if (listed.length + dismissed.length > 0) this.#send(peerId, { listed, dismissed })
    }
  }

  /** Returns false if the message is malformed. */
  receive(peer: Peer, body: Uint8Array): boolean {
    const message = read(body)
    if (!message || !this.#isPartner(peer)) return false
    const { listed, wanted = [], dismissed = [], records = [] } = message
    const { peerId } = peer
    const isKeeper = isKeeperId(peer.browserId)
    if (listed) this.#answer(peerId, listed, isKeeper)
    const asked = this.#listed().filter(({ id }) => wanted.includes(id))
    if (asked.length > 0) this.#send(peerId, { records: asked })
    if (dismissed.length > 0) dropDismissed(this.#records, dismissed)
    if (isKeeper && records.length > 0) this.#copy(peerId, records)
    return true
  }

  /** A write that this browser knows to be replaced is listed nowhere, so the keeper drops it too. */
  #copy(peerId: PeerId, records: readonly UnmergedRecord[]): void {
    const { unmerged } = this.#records.current
    const replaced = records.filter((record) => unmerged.some((own) => own.id !== record.id && covers(own, record)))
    if (replaced.length > 0) this.#send(peerId, { dismissed: replaced.map(({ id }) => id) })
    copyRecords(this.#records, records)
  }

  #answer(peerId: PeerId, listed: readonly string[], isKeeper: boolean): void {
    this.#theirs.set(peerId, listed)
    const decided = this.#records.current.unmerged.filter(({ reason }) => reason !== 'pending')
    const known = new Set([...this.#wanted, ...decided.map(({ id }) => id)])
    const wanted = isKeeper ? listed.filter((id) => !known.has(id)) : []
    for (const id of wanted) this.#wanted.add(id)
    const dismissed = this.#dismissedOf(listed)
    if (wanted.length + dismissed.length > 0) this.#send(peerId, { wanted, dismissed })
  }

  /** The first of the browser's open records. A page sends only their ids, so its values do not count. */
  #listed(): UnmergedRecord[] {
    const open = this.#records.current.unmerged.filter(isOpen)
    const first = (ofCopies: boolean, count: number, bytesMax: number): UnmergedRecord[] => {
      let size = 0
      return open
        .filter(({ id }) => isCopyId(id) === ofCopies)
        .slice(0, count)
        .filter(({ value }) => {
          size += value?.length ?? 0
          return size <= bytesMax || !isKeeperId(this.#context.self.browserId)
        })
    }
    // A copy is a part of the room that only a page can merge, so it may be as large as the store.
    const copies = first(true, copiesMax, storeBytesMax)
    return [...copies, ...first(false, listedMax - copies.length, listedBytesMax)]
  }

  #dismissedOf(ids: readonly string[]): string[] {
    const chosen = new Set(ids)
    return this.#records.current.unmerged.flatMap(({ id, reason }) =>
      reason === 'dismissed' && chosen.has(id) ? id : [],
    )
  }

  #isPartner({ browserId, resident }: Peer): boolean {
    return !resident && [browserId, this.#context.self.browserId].some(isKeeperId)
  }

  #send(to: PeerId, message: Omit<Message, 'records'> | { records: readonly UnmergedRecord[] }): void {
    this.#context.peers.send(to, { type: 'unmerged', body: encode(message) }, 'records' in message ? 'bulk' : 'control')
  }
}

/** Whether `later` is a write of the same key or counter that has replaced `record`. */
function covers(later: UnmergedRecord, record: UnmergedRecord): boolean {
  const isSameSpace =
    (later.kind === 'counter') === (record.kind === 'counter') && isCopyId(later.id) === isCopyId(record.id)
  return later.key === record.key && isSameSpace && dotsCover(later.dots, record.dots[0])
}

/** A pending write may still be carried, so it stays with its own browser. */
function isOpen({ reason }: UnmergedRecord): boolean {
  return reason !== 'pending' && reason !== 'dismissed'
}

/** Also checks the values: a page would fail on a damaged one each time that it reads its disk. */
function read(body: Uint8Array): Message | null {
  try {
    const message = v.parse(messageSchema, decode(body), { abortEarly: true })
    for (const { value } of message.records ?? []) if (value) decodeValue(value)
    return message
  } catch {
    return null
  }
}
