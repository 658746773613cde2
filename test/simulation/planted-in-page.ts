/** Planted bugs in the port between a page and its worker. */

import type { Call, HostEvent, Notice, Reply, StoreRecord, WatchPosition } from '../../src/contract/messages.js'
import type { HostPort } from '../../src/contract/protocol.js'
import { decodeFrame } from '../../src/host/wire/frame.js'
import type { AnswerTo } from '../../src/machine/answers.js'
import type { Command } from '../../src/machine/command.js'
import type { Clock } from '../../src/shared/instant.js'

/** A page that is not told what it has lost of a primitive. */
export function hidingLossOf(primitive: 'lock' | 'semaphore'): (port: HostPort) => HostPort {
  return (port) => {
    const handles = new Set<number>()
    const notice = (notice: Notice) => {
      if (notice.type === 'request' && notice.command.type.startsWith(primitive)) handles.add(notice.handle)
      port.notice(notice)
    }
    return wrapPort(port, (event) => (event.type === 'lost' && handles.has(event.handle) ? null : event), { notice })
  }
}

/** A page that is not told when its `maxHold` is over, and counts on its lease alone. */
export function hidingMaxHold(port: HostPort): HostPort {
  return wrapPort(port, (event) => {
    if (event.type !== 'answered' || event.outcome.type !== 'lock.granted') return event
    const { endsAt: _, ...outcome } = event.outcome
    return { ...event, outcome }
  })
}

/** A page that acknowledges a revoke without telling the holder. */
export function hidingRevokes(port: HostPort): HostPort {
  let handle = 0
  return wrapPort(port, (event) => {
    if (event.type !== 'lock.revoked') return event
    const { name, grace } = event
    handle -= 1
    if (grace !== null)
      port.notice({ type: 'about', handle, of: event.handle, command: { type: 'lock.acknowledge', name, grace } })
    return null
  })
}

/** A page that keeps the token of its share when it is exclusive. */
export function keepingToken(port: HostPort): HostPort {
  const tokens = new Map<number, number>()
  const notice = (notice: Notice) => {
    // An upgrade begins with the token of its hold.
    if (notice.type === 'about') tokens.set(notice.handle, tokens.get(notice.of) ?? 0)
    port.notice(notice)
  }
  const change = (event: HostEvent) => {
    if (event.type !== 'answered') return event
    const { handle, outcome } = event
    if (outcome.type === 'lock.granted') tokens.set(handle, outcome.token)
    return outcome.type === 'lock.upgraded'
      ? { ...event, outcome: { ...outcome, token: tokens.get(handle) ?? outcome.token } }
      : event
  }
  return wrapPort(port, change, { notice })
}

/** A page that omits the owner of a request, so an owner that re-enters waits for itself. */
export function ownerless(port: HostPort): HostPort {
  return noticing(port, (notice) =>
    notice.type === 'request' && notice.command.type === 'lock.acquire'
      ? { ...notice, command: { ...notice.command, owner: null } }
      : notice,
  )
}

/** A page that hears of a reset, and not of what it has lost by it. */
export function hidingLostWrites(port: HostPort): HostPort {
  return wrapPort(port, (event) =>
    event.type === 'reset'
      ? { ...event, reset: { ...event.reset, store: [], deleted: [], counters: [], complete: true } }
      : event,
  )
}

/**
 * A page that keeps a testament with a vote after it has confirmed a newer one (M2). Only one
 * random run in a thousand shows this, so test/scenario/two-browsers.test.ts plants it.
 */
export function keepingOldVote(port: HostPort): HostPort {
  let withVote: Extract<HostEvent, { type: 'testament' }> | null = null
  return wrapPort(port, (event) => {
    if (event.type !== 'testament') return event
    if (event.goodbyes.some(({ frame }) => hasVote(frame))) withVote = event
    return withVote ? { ...event, goodbyes: withVote.goodbyes } : event
  })
}

function hasVote(data: Uint8Array): boolean {
  const decoded = decodeFrame(data)
  return decoded.ok && decoded.frame.items.some((item) => item.type === 'goodbye' && item.vote !== null)
}

type Written<K extends Command['type']> = Reply<AnswerTo<K>>
type Write<K extends Command['type']> = Extract<Command, { readonly type: K }>

/** Lets `answer` handle all commands of that type, in place of the machine. */
export function writing<K extends Command['type']>(
  type: K,
  answer: (port: HostPort, command: Write<K>, clock: Clock) => Promise<Written<K>>,
): (port: HostPort, clock: Clock) => HostPort {
  return (port, clock) => {
    const call = (call: Call) =>
      call.type === 'write' && call.command.type === type
        ? answer(port, call.command as Write<K>, clock)
        : port.call(call)
    return wrapPort(port, (event) => event, { call: call as HostPort['call'] })
  }
}

function write<K extends Command['type']>(port: HostPort, command: Write<K>): Promise<Written<K>> {
  return port.call({ type: 'write', command: command as Command }) as Promise<Written<K>>
}

function view<R>(port: HostPort, primitive: string, name: string): Promise<Reply<R>> {
  return port.call({ type: 'view', primitive, name, consistency: 'linearizable' }) as Promise<Reply<R>>
}

type CompareAndSet = Write<'store.compareAndSet'>
type Compared = Written<'store.compareAndSet'>

/** Lets `answer` stand in for each `compareAndSet`, which a page sends as a transaction unless it merges by the store. */
export function comparing(
  answer: (port: HostPort, command: CompareAndSet, clock: Clock) => Promise<Compared>,
): (port: HostPort, clock: Clock) => HostPort {
  const inTransactions = writing('store.transact', async (port, command, clock) => {
    const { compare, success, failure, fence } = command
    const [[expected], [set]] = [compare, success]
    const isPlain = compare.length === 1 && success.length === 1 && failure.length === 0 && !fence
    if (!isPlain || expected?.is !== '=' || set?.type !== 'set' || set.ephemeral || set.key !== expected.key)
      return write<'store.transact'>(port, command)
    const { key, is: _, ...asked } = expected
    const compared = await answer(
      port,
      { type: 'store.compareAndSet', key, expected: asked, next: set.value } as CompareAndSet,
      clock,
    )
    if (!compared.ok) return compared
    const { revision, swapped } = compared.value
    return { ok: true, value: { type: 'store.transacted', revision, succeeded: swapped, results: [] } }
  })
  return (port, clock) => writing('store.compareAndSet', answer)(inTransactions(port, clock), clock)
}

/** A store that reads, compares and writes in separate steps. */
export async function readThenWrite(port: HostPort, command: CompareAndSet, clock: Clock): Promise<Compared> {
  const found = await view<StoreRecord | null>(port, 'store', command.key)
  if (!found.ok) return found
  const { revision, value } = found.value ?? { revision: 0, value: null }
  // Without this pause, dozens of seeds pass before another write falls between the steps.
  await new Promise<void>((resolve) => clock.after(200, resolve))
  const { expected } = command
  const isExpected =
    'revision' in expected ? expected.revision === revision : value !== null && isSame(value, expected.value)
  return isExpected
    ? writeAnyway(port, command)
    : { ok: true, value: { type: 'store.compared', revision, swapped: false } }
}

/** A store that does not compare at all. */
export async function writeAnyway(port: HostPort, { key, next }: CompareAndSet): Promise<Compared> {
  const written = await write<'store.set'>(port, {
    ...{ type: 'store.set', key, value: next },
    ...{ fence: null, ephemeral: false },
  })
  return written.ok
    ? { ok: true, value: { type: 'store.compared', revision: written.value.revision, swapped: true } }
    : written
}

/** A store that reports a swap although the comparison failed. */
export async function sayYes(port: HostPort, command: CompareAndSet): Promise<Compared> {
  const compared = await write<'store.compareAndSet'>(port, command)
  return compared.ok ? { ok: true, value: { ...compared.value, swapped: true } } : compared
}

/** A counter that is read, and then set. */
export async function readThenAdd(port: HostPort, { name, by }: Write<'counter.add'>): Promise<Written<'counter.add'>> {
  const found = await view<number>(port, 'counter', name)
  if (!found.ok) return found
  const next = found.value + by
  const written = await write<'counter.compareAndSet'>(port, {
    ...{ type: 'counter.compareAndSet', name },
    ...{ expected: found.value, next },
  })
  return written.ok ? { ok: true, value: { type: 'counter.added', value: next } } : written
}

function isSame(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i])
}

function wrapPort(
  port: HostPort,
  change: (event: HostEvent) => HostEvent | null,
  { call = (call) => port.call(call), notice = (notice) => port.notice(notice) }: Partial<HostPort> = {},
): HostPort {
  let listener: HostPort['onevent'] = null
  return {
    call,
    notice,
    close: () => port.close(),
    get onevent() {
      return listener
    },
    set onevent(given) {
      listener = given
      port.onevent = (event) => {
        const changed = change(event)
        if (changed) listener?.(changed)
      }
    },
  }
}

type Changes = Extract<Extract<HostEvent, { type: 'watched' }>['value'], { type: 'changes' }>

/** A page that resumes its watches at a wrong position. */
export function resuming(elsewhere: (from: WatchPosition) => WatchPosition) {
  return (port: HostPort): HostPort => {
    const notice = (notice: Notice) => {
      if (notice.type !== 'watch' || notice.what.type !== 'changes') return notice
      const { from } = notice.what
      return from && from.revision > 0 ? { ...notice, what: { ...notice.what, from: elsewhere(from) } } : notice
    }
    return noticing(port, notice)
  }
}

/** Alters the changes that a watch delivers. `createChange` is called for each life of a host. */
export function delivering(createChange: () => (changes: Changes) => Changes) {
  return (port: HostPort): HostPort => {
    const change = createChange()
    return wrapPort(port, (event) =>
      event.type === 'watched' && event.value.type === 'changes' ? { ...event, value: change(event.value) } : event,
    )
  }
}

/** A watch that omits the deletion of ephemeral keys. */
export function withoutExpiry(): (changes: Changes) => Changes {
  const ephemeral = new Set<string>()
  return (told) => {
    const changes = told.changes.filter(({ key, now }) => {
      if (now?.ephemeral) ephemeral.add(key)
      else if (ephemeral.delete(key)) return now !== null
      return true
    })
    return { ...told, changes }
  }
}

/** A page that never confirms a message of a watch, so the host sends no further one. */
export function neverTaking(port: HostPort): HostPort {
  return noticing(port, (notice) => (notice.type === 'taken' ? null : notice))
}

function noticing(port: HostPort, change: (notice: Notice) => Notice | null): HostPort {
  const notice = (given: Notice) => {
    const changed = change(given)
    if (changed) port.notice(changed)
  }
  return wrapPort(port, (event) => event, { notice })
}

/** Removes the fences of a transaction, as if the machine did not compare them. */
export function unfenced(port: HostPort, command: Write<'store.transact'>): Promise<Written<'store.transact'>> {
  const bare = (operations: typeof command.success) =>
    operations.map((operation) => (operation.type === 'get' ? operation : { ...operation, fence: null }))
  const { success, failure } = command
  return write<'store.transact'>(port, {
    ...command,
    ...{ success: bare(success), failure: bare(failure), fence: null },
  })
}

/** A page that gives a leadership back when it is asked to, and lets its leader work on. */
export function resigningSilently(port: HostPort): HostPort {
  const leaderships = new Set<number>()
  return wrapPort(port, (event) => {
    if (event.type === 'answered' && event.outcome.type === 'election.elected') leaderships.add(event.handle)
    if (event.type !== 'lock.revoked' || !leaderships.has(event.handle)) return event
    void port.call({ type: 'release', handle: event.handle })
    return null
  })
}

/** A page that reports a ballot as accepted although its value was not written. */
export function hidingVoid(port: HostPort): HostPort {
  return wrapPort(port, (event) =>
    event.type === 'answered' && event.outcome.type === 'ballot.decided' && event.outcome.outcome === 'void'
      ? { ...event, outcome: { ...event.outcome, outcome: 'accepted', reason: null } }
      : event,
  )
}

/** A page that accepts every proposal, whatever its evaluator returns. */
export function alwaysAccepting(port: HostPort): HostPort {
  return noticing(port, (notice) =>
    notice.type === 'request' && notice.command.type === 'ballot.vote'
      ? { ...notice, command: { ...notice.command, vote: 'accept' } }
      : notice,
  )
}

/** Removes the fence of a deletion, so that a page can finish a task that it has lost. */
export function deleteUnfenced(port: HostPort, command: Write<'store.delete'>): Promise<Written<'store.delete'>> {
  return write<'store.delete'>(port, { ...command, fence: null })
}

/** Books a slot however many bookings it has. */
export function bookUnguarded(port: HostPort, command: Write<'calendar.put'>): Promise<Written<'calendar.put'>> {
  return write<'calendar.put'>(port, { ...command, capacity: 1_000 })
}
