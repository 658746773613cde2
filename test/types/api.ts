/** Calls that compile and calls that must not: checked by `tsc`, never run. */
import {
  ComityError,
  type Counter,
  DeadlockError,
  type ElectionView,
  type HoldState,
  type Intent,
  type IntentInfo,
  join,
  type Leadership,
  type Lock,
  type LockEvent,
  type LockInfo,
  LockLostError,
  type LockManager,
  type LockMetrics,
  type Member,
  type Observable,
  type Party,
  type Permit,
  type Presence,
  type Responder,
  type Room,
  type Semaphore,
  type Store,
  type Value,
  type Variable,
  type VariableVersion,
  type WaitGraph,
} from '../../src/index.js'

interface Person {
  readonly name: string
  readonly since: Date
}

interface Team {
  readonly lead: Person
  readonly all: readonly Person[]
  readonly byName: ReadonlyMap<string, Person>
  readonly tags: Set<string>
  readonly parent?: Team
}

interface Clickable {
  readonly button: { readonly onclick: () => void }
}

/** Exactly the same type, not merely one that fits. */
type Same<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false
function same<A, B>(_proof: Same<A, B>): void {}

export async function interfacesAsStateAndAttributes<V extends Value>(person: Person, value: V): Promise<void> {
  const room = await join('room', { state: person })
  same<typeof room, Room<Person>>(true)
  const listener = ({ detail }: CustomEvent<readonly Member<Person>[]>) => detail[0]?.state?.since
  room.addEventListener('memberschange', listener)
  room.removeEventListener('memberschange', listener)
  await join<V>('room', { state: value })
  await room.locks.acquire('a', { attributes: value })
  await room.locks.request('a', { attributes: person }, (lock) => lock.token)
  await room.locks.requestAll(['a'], { attributes: person }, ([lock]) => lock.token)
  // @ts-expect-error: a function cannot be stored
  await join('room', { state: { person, greet() {} } })
  // @ts-expect-error: a function cannot be stored
  await room.locks.acquire('a', { attributes: { person, greet() {} } })
  const { presence } = await join<Value, Person>('room')
  presence.update({ name: 'Ann' })
  // @ts-expect-error: not a member of the state
  presence.update({ age: 3 })
}

export async function joining(): Promise<void> {
  const plain = await join('room')
  same<typeof plain, Room<Value>>(true)
  const room = await join('room', {
    signaling: ['wss://a.example', 'wss://b.example'],
    token: async () => 'token',
    iceServers: [{ urls: 'stun:stun.example' }],
    timing: { lease: 5_000 },
    limits: { voters: 3 },
    signal: AbortSignal.timeout(5_000),
    worker: () => new Worker('worker.js'),
    state: { name: 'Ann', age: 30n },
  })
  const member: Member<{ name: string; age: bigint }> | undefined = room.members.current[0]
  const age: bigint | undefined = member?.state?.age
  void age
  await join<{ name: string }>('room', { state: { name: 'Ann' } })
  await join('room', { iceServers: async () => [{ urls: 'turn:turn.example', username: 'ann', credential: 'c' }] })
  // @ts-expect-error a function gives a list
  await join('room', { iceServers: () => ({ urls: 'turn:turn.example' }) })
  // @ts-expect-error a room has a name
  await join()
  // @ts-expect-error a name is a string
  await join(12)
  // @ts-expect-error there is no such role
  await join('room', { role: 'leader' })
  // @ts-expect-error there is no such option
  await join('room', { signalling: 'wss://a.example' })
  // @ts-expect-error there is no such setting
  await join('room', { timing: { beat: 5 } })
  // @ts-expect-error a function is not a value
  await join('room', { state: () => {} })
  // @ts-expect-error nor is what holds one
  await join('room', { state: { name: 'Ann', greet() {} } })
  // @ts-expect-error nor a promise
  await join('room', { state: Promise.resolve() })
  // @ts-expect-error the state is of the declared type
  await join<{ name: string }>('room', { state: { name: 12 } })
  // @ts-expect-error a token is a function, so that it can be renewed
  await join('room', { token: 'secret' })
}

/** A library that takes `navigator.locks` takes `room.locks` as well. */
interface AnyLocks {
  request<T>(name: string, callback: (lock: { readonly name: string } | null) => T | PromiseLike<T>): Promise<T>
  request<T>(
    name: string,
    options: { mode?: 'exclusive' | 'shared'; ifAvailable?: boolean; steal?: boolean; signal?: AbortSignal },
    callback: (lock: { readonly name: string } | null) => T | PromiseLike<T>,
  ): Promise<T>
}

export async function locking(room: Room, locks: LockManager): Promise<void> {
  const anyLocks: AnyLocks = room.locks
  void anyLocks
  const number = await locks.request('a', () => 12)
  same<typeof number, number>(true)
  const text = await locks.request('a', { mode: 'shared', signal: AbortSignal.timeout(5) }, async (lock) => {
    same<typeof lock, Lock>(true)
    return lock.mode
  })
  same<typeof text, 'exclusive' | 'shared'>(true)
  await locks.request('a', { ifAvailable: true }, (lock) => same<typeof lock, Lock | null>(true))
  const lock = await locks.acquire('a')
  same<typeof lock, Lock>(true)
  const perhaps = await locks.acquire('a', { ifAvailable: true })
  same<typeof perhaps, Lock | null>(true)
  const { held, pending } = await locks.query()
  same<typeof held, LockInfo[]>(true)
  const position: number | undefined = pending[0]?.position
  void position
  const mine: 'none' | 'waiting' | 'held' | 'unsure' = locks.observe('a').current.mine
  void mine
  await using disposed = await locks.acquire('b', { attributes: { who: 'Ann', ids: new Set([1, 2]) } })
  disposed.assertHeld()
  // @ts-expect-error a callback is missing
  await locks.request('a')
  // @ts-expect-error a callback is a function
  await locks.request('a', {}, 'callback')
  // @ts-expect-error there is no such mode
  await locks.request('a', { mode: 'write' }, () => {})
  // @ts-expect-error milliseconds are a number
  await locks.acquire('a', { timeout: '5s' })
  // @ts-expect-error attributes are a value
  await locks.acquire('a', { attributes: () => {} })
  // @ts-expect-error what was not available is null
  perhaps.release()
  // @ts-expect-error a lock is not written to
  lock.token = 12
  // @ts-expect-error locks are made by rooms alone
  const made: Lock = { name: 'a', mode: 'exclusive' }
  void made
}

export async function lockingBeyond({ locks, metrics }: Room): Promise<void> {
  const lock = await locks.acquire('a', {
    maxHold: 5_000,
    owner: 'editor',
    priority: -3,
    scope: 'tree',
    lease: 2_000,
    lockDelay: 1_000,
  })
  await lock.upgrade({ signal: lock.revoking, timeout: 500 })
  await lock.downgrade()
  const count = await locks.requestAll(['a', 'b'], (held) => {
    same<typeof held, [Lock, Lock]>(true)
    return held.length
  })
  same<typeof count, 2>(true)
  const names: string[] = ['a', 'b']
  await locks.requestAll(names, (held) => same<typeof held, Lock[]>(true))
  await locks.requestAll(new Set(['a']), { mode: 'shared', ifAvailable: false }, async ([first]) => first?.upgrade())
  await locks.requestAll(['a'], { ifAvailable: true }, (held) => same<typeof held, Lock[] | null>(true))
  await locks.revoke('a', { grace: 500 })
  for await (const event of locks.watch('doc/')) {
    same<typeof event, LockEvent>(true)
    const type: 'granted' | 'released' | 'lost' | 'upgraded' | 'downgraded' = event.type
    if (type === 'lost') return
  }
  const graph: WaitGraph = await locks.waitGraph()
  const kind: 'lock' | 'upgrade' | 'semaphore' | undefined = graph.waits[0]?.kind
  const numbers: LockMetrics = (await metrics()).locks
  const longest: number | undefined = numbers.names['a']?.wait.max
  void [kind, longest]
  // @ts-expect-error a scope is one of two
  await locks.acquire('a', { scope: 'prefix' })
  // @ts-expect-error a priority is a number
  await locks.acquire('a', { priority: 'high' })
  // @ts-expect-error an owner is a string
  await locks.acquire('a', { owner: 12 })
  // @ts-expect-error names, not a name
  await locks.requestAll(12, () => {})
  // @ts-expect-error a callback is missing
  await locks.requestAll(['a'])
  // @ts-expect-error with `ifAvailable` there may be none
  await locks.requestAll(['a'], { ifAvailable: true }, (held) => held.length)
  // @ts-expect-error a grace has to be named
  await locks.revoke('a')
  // @ts-expect-error a mode is changed by upgrade and downgrade
  lock.mode = 'shared'
  // @ts-expect-error what is measured is not written to
  numbers.total.steals = 0
}

/** Types of one's own have no index signature; what is in them is looked at. */
export async function storingOwnTypes<V extends Value>(
  { store }: Room,
  [team, person, some]: [Team, Person, V],
  [clickable, unknown]: [Clickable, unknown],
): Promise<void> {
  await store.set('key', team, { ephemeral: true })
  await store.set('key', [team, person, 3])
  await store.set('key', { team, list: [person], map: new Map([['a', team]]) })
  await store.set('key', some)
  await store.compareAndSet('key', { value: team }, person)
  await store.compareAndSet('key', { revision: 1 }, person)
  // @ts-expect-error a function is in it
  await store.set('key', clickable)
  // @ts-expect-error it could be anything
  await store.set('key', unknown)
  // @ts-expect-error it has methods
  await store.set('key', new Error('one'))
  // @ts-expect-error a function is in it
  await store.compareAndSet('key', { value: clickable }, 1)
  // @ts-expect-error a function is in it
  await store.compareAndSet('key', { value: 1 }, clickable)
}

export async function updating({ store }: Room, lock: Lock, signal: AbortSignal): Promise<number> {
  await store.update<Person>('key', (person) => ({ ...(person as Person) }), { fence: lock, signal })
  await store.update<string[]>('key', (list = []) => [...list, 'one'])
  await store.update<string | null>('key', () => null)
  await store.update('key', (value) => (typeof value === 'number' ? value + 1 : 1))
  await store.update('key', (count: number = 0) => count + 1)
  // @ts-expect-error: the key may not exist
  await store.update<number>('key', (count) => count + 1)
  // @ts-expect-error: the function has to return the next value
  await store.update('key', () => {})
  // @ts-expect-error: the function has to return at once
  await store.update('key', async () => 1)
  // @ts-expect-error: a function cannot be stored
  await store.update('key', () => ({ click: () => {} }))
  return (await store.update<number>('key', (count = 0) => count + 1)).value
}

export async function storing({ store }: Room, lock: Lock): Promise<void> {
  const revision: number = await store.set('key', { list: [1, 'two', new Map([['three', 3n]])] }, { fence: lock })
  await store.set('key', new Float64Array(3), { fence: { name: lock.name, token: lock.token }, ephemeral: true })
  const found = await store.get<Person & Record<string, Value>>('key', { consistency: 'local' })
  const since: Date | undefined = found?.value.since
  if (found) await store.set('key', found.value)
  const existed: boolean = await store.delete('key')
  for await (const revised of store.observe<string>('key'))
    same<typeof revised, { readonly value: string; readonly revision: number; readonly pending?: true } | undefined>(
      true,
    )
  const isSet: boolean = await store.compareAndSet('key', { revision: found?.revision ?? 0 }, { next: 1n })
  await store.compareAndSet('key', { value: new Map([[1, undefined]]) }, undefined)
  await store.compareAndSet('key', { value: undefined }, null)
  void [revision, since, existed, isSet]
  // @ts-expect-error nobody means a promise
  await store.set('key', Promise.resolve(1))
  const { succeeded, results } = await store.transact(
    {
      compare: [
        { key: 'a', revision: 3, is: '<' },
        { key: 'b', value: { x: 1n } },
        { key: 'c', exists: false },
      ],
      then: [{ set: 'a', value: 1, fence: lock, ephemeral: true }, { delete: 'b' }, { get: 'c' }],
      else: [{ get: 'a' }],
    },
    { fence: lock },
  )
  for (const result of results) if ('get' in result) void [result.found?.revision, succeeded]
  const all = await store.entries<number>('a', { consistency: 'local' })
  const entries: number[] = all.map(({ key, value, ephemeral }) => value + key.length + Number(ephemeral))
  for await (const change of store.watch<number>('a', { from: all.revision })) {
    if (change.type === 'set') same<typeof change.value, number>(true)
    await store.watch('a', { from: change.position, signal: AbortSignal.timeout(5) }).return?.()
    void [entries, change.last, change.resync]
  }
  // @ts-expect-error values have no order
  await store.transact({ compare: [{ key: 'a', value: 1, is: '<' }] })
  // @ts-expect-error one thing is compared
  await store.transact({ compare: [{ key: 'a', value: 1, revision: 1 }] })
  // @ts-expect-error a value is missing
  await store.transact({ then: [{ set: 'a' }] })
  // @ts-expect-error one thing is done
  await store.transact({ then: [{ get: 'a', delete: 'b' }] })
  // @ts-expect-error a change says by itself where it is; a key does not
  store.watch('a', { from: 'b' })
  // @ts-expect-error keys are strings
  await store.get(12)
  // @ts-expect-error a value is missing
  await store.set('key')
  // @ts-expect-error a function is not a value
  await store.set('key', () => {})
  // @ts-expect-error nor a symbol
  await store.set('key', Symbol('s'))
  // @ts-expect-error nor an instance of a class with methods
  await store.set('key', new WeakMap())
  // @ts-expect-error a fence has a token
  await store.set('key', 1, { fence: { name: 'a' } })
  // @ts-expect-error nothing is expected
  await store.compareAndSet('key', {}, 1)
  // @ts-expect-error a revision or a value, not both
  await store.compareAndSet('key', { revision: 1, value: 1 }, 1)
  // @ts-expect-error a whole record is both
  if (found) await store.compareAndSet('key', found, 1)
  // @ts-expect-error a revision is a number
  await store.compareAndSet('key', { revision: '1' }, 1)
  // @ts-expect-error a function is not a value
  await store.compareAndSet('key', { value: () => {} }, 1)
  // @ts-expect-error what is set is missing
  await store.compareAndSet('key', { revision: 1 })
  await store.compareAndSet('key', { revision: 1 }, 1, { ephemeral: true })
  // @ts-expect-error there may be no value
  ;(await store.get('key')).value
  // @ts-expect-error there is no such consistency
  await store.get('key', { consistency: 'eventual' })
}

export async function sharing(room: Room): Promise<void> {
  const semaphore: Semaphore = room.semaphore('downloads', { permits: 3 })
  const permit = await semaphore.acquire()
  same<typeof permit, Permit>(true)
  await using two = await semaphore.acquire(2, { timeout: 5_000, priority: 1, lease: 2_000, owner: 'me' })
  const state: 'held' | 'unsure' | 'lost' | 'released' = two.state
  const perhaps = await semaphore.acquire(1, { ifAvailable: true, signal: AbortSignal.timeout(5) })
  same<typeof perhaps, Permit | null>(true)
  const free: number = await semaphore.available()
  await semaphore.resize(5)
  const counter: Counter = room.counter('visits')
  const sum: number = (await counter.add()) + (await counter.add(-1)) + (await counter.get())
  const isSet: boolean = await counter.compareAndSet(sum, 0)
  const { semaphores } = await room.metrics()
  same<typeof semaphores, LockMetrics>(true)
  void [permit.id, permit.count, state, free, isSet]
  // @ts-expect-error a semaphore has a size
  room.semaphore('downloads')
  // @ts-expect-error ... which is a number
  room.semaphore('downloads', { permits: '3' })
  // @ts-expect-error there is no such option
  await semaphore.acquire(1, { mode: 'shared' })
  // @ts-expect-error what was not available is null
  perhaps.release()
  // @ts-expect-error a permit is not written to
  permit.count = 2
  // @ts-expect-error a counter has a name
  room.counter()
  // @ts-expect-error a counter counts numbers
  await counter.add(1n)
  // @ts-expect-error what is set is missing
  await counter.compareAndSet(1)
}

export function watchingHolds(lock: Lock, permit: Permit): void {
  lock.addEventListener('statechange', ({ detail: { state } }) => same<typeof state, HoldState>(true))
  permit.addEventListener('statechange', ({ detail: { state } }) => void (state === 'unsure'), { once: true })
  lock.addEventListener('statechange', null)
  // @ts-expect-error there is no such state
  lock.addEventListener('statechange', ({ detail: { state } }) => state === 'certain')
}

export function listening(room: Room<{ name: string }>): void {
  room.addEventListener('leaderchange', ({ detail }) => {
    const leader: string | null = detail.leader
    void leader
  })
  room.addEventListener('statuschange', ({ detail: { status } }) => {
    if (status === 'no-quorum') return
    // @ts-expect-error there is no such status
    if (status === 'offline') return
  })
  room.addEventListener('error', ({ detail }) => detail.code === 'storage')
  room.addEventListener('reset', ({ detail: { cause, lost } }) => {
    same<typeof cause, 'forked' | 'merged'>(true)
    const keys: string[] = lost.store.map(({ key }) => key)
    const counted: number = lost.counters.reduce((sum, { value }) => sum + value, 0)
    void counted
    // @ts-expect-error what is lost is not written to
    lost.locks.push(...keys)
  })
  const names: (string | undefined)[] = room.members.current.map(({ state }) => state?.name)
  const subscription = room.members.subscribe((members) => members.length, { signal: AbortSignal.timeout(5) })
  subscription.dispose()
  void names
  // @ts-expect-error what is observed is not written to
  room.members.current = []
  // @ts-expect-error nor its list
  room.members.current.push()
  // @ts-expect-error nor a room
  room.peerId = 'other'
  // @ts-expect-error a listener is a function
  room.members.subscribe('listener')
}

export async function recovering(room: Room): Promise<void> {
  await room.recover({ acceptDataLoss: true })
  // @ts-expect-error the loss is to be accepted
  await room.recover({ acceptDataLoss: false })
  // @ts-expect-error ... in so many words
  await room.recover()
}

export function failing(error: unknown): string | number {
  if (error instanceof LockLostError) {
    const reason: 'expired' | 'stolen' | 'revoked' | 'frozen' | 'left' | 'reset' = error.reason
    return reason
  }
  if (error instanceof DeadlockError) {
    const { clientId, owner, name } = error.cycle[0] ?? { clientId: '', owner: null, name: '' }
    return `${clientId} ${owner} ${name}`
  }
  if (error instanceof ComityError) {
    if (error.code === 'no-quorum') return error.message
    // @ts-expect-error there is no such code
    if (error.code === 'no_quorum') return error.message
    return error.retryable ? 1 : 0
  }
  return 0
}

export function observing<T>(observable: Observable<T>): AsyncIterator<T> {
  return observable[Symbol.asyncIterator]()
}

export async function elections(room: Room): Promise<void> {
  const election = room.election('host', { stability: 5 })
  await using leadership = await election.stand({ score: 1, attributes: { city: 'Rome' }, lease: 5_000 })
  same<typeof leadership, Leadership>(true)
  await room.store.set('order', 1, { fence: leadership })
  same<typeof election.observe extends () => Observable<infer V> ? V : never, ElectionView>(true)
  const next: string | undefined = election.observe().current.candidates[0]?.peerId
  if (next) await election.anoint(next)
  await room.election('host').rescore(2)
  // @ts-expect-error a score is a number
  await election.stand({ score: 'high' })
  // @ts-expect-error a score is missing
  await election.rescore()
  // @ts-expect-error the stability is an option of the election
  await election.stand({ stability: 5 })
  // @ts-expect-error the token is read-only
  leadership.token = 3
}

export async function barriers(room: Room): Promise<void> {
  const party = await room.barrier('turn', { parties: 3, threshold: 0.5, timeout: 5_000 }).join({ lease: 5_000 })
  same<typeof party, Party>(true)
  const { arrived, late } = await party.arrive({ signal: AbortSignal.timeout(100) })
  same<typeof arrived, readonly string[]>(true)
  same<typeof late, boolean>(true)
  await room.store.set('order', 1, { fence: party })
  await party.release()
  // @ts-expect-error: how many parties a phase needs has no default.
  room.barrier('turn')

  const steps = room.pipeline('epoch', ['train', 'average'], { parties: 3 })
  const { stage } = await steps.wait()
  same<typeof stage, 'train' | 'average'>(true)
  const anyParty: Party<string | undefined> = await steps.join()
  void anyParty
  const [first] = steps.observe().current.parties
  same<NonNullable<typeof first>['state'], 'next' | 'due' | 'arrived' | 'absent'>(true)
}

export async function ballots(room: Room): Promise<void> {
  interface Plan {
    readonly steps: number
  }
  await using responder = await room.ballots.respond<Plan>('plan', ({ value, verdict }) => {
    void verdict.then(({ outcome }) => outcome === 'accepted')
    return { vote: value.steps < 10 ? 'accept' : 'reject', confidence: 0.9, rationale: 'few steps' }
  })
  same<typeof responder, Responder>(true)
  const plan: Plan = { steps: 3 }
  const { outcome, reason, votes, silent } = await room.ballots.propose('plan', plan, {
    ...{ accept: 1, parties: 2, timeout: 1_000, fence: { name: 'l', token: 1 } },
    signal: AbortSignal.timeout(100),
  })
  same<typeof outcome, 'accepted' | 'rejected' | 'undecided' | 'void'>(true)
  same<typeof silent, readonly string[]>(true)
  void [reason, votes[0]?.peerId, votes[0]?.confidence]
  // @ts-expect-error a vote is an object
  await room.ballots.respond('plan', () => true)
  // @ts-expect-error there is no such vote
  await room.ballots.respond('plan', async () => ({ vote: 'yes' }))
  // @ts-expect-error a function is not a value
  await room.ballots.propose('plan', () => {})
}

export async function declaring(plain: Room): Promise<void> {
  plain.presence.declare({ x: 1, ids: new Set([1]) })
  plain.presence.declare(undefined)
  const anything: Value = plain.presence.current.get('peer')
  void anything
  // @ts-expect-error a function is not a value
  plain.presence.declare(() => {})
  // @ts-expect-error what others declare is not written to
  plain.presence.current.set('peer', 1)

  const room = await join<{ name: string }, Person>('room', { state: { name: 'Ann' } })
  same<typeof room.presence, Presence<Person>>(true)
  room.presence.declare({ name: 'Ann', since: new Date() })
  room.presence.subscribe((people) => same<typeof people, ReadonlyMap<string, Person>>(true))
  // @ts-expect-error half a person
  room.presence.declare({ name: 'Ann' })
  const clickable = await join<Value, Clickable>('room')
  // @ts-expect-error a function is in it
  clickable.presence.declare({ button: { onclick() {} } })
}

export async function messaging(room: Room): Promise<void> {
  const { listen, send } = room.channel<Person>('people')
  listen((person, from) => same<[typeof person, typeof from], [Person, string]>(true))
  const { delivered } = await send({ name: 'Ann', since: new Date() }, { to: 'peer' })
  same<typeof delivered, readonly string[]>(true)
  // @ts-expect-error half a person
  await send({ name: 'Ann' })
  // @ts-expect-error a function is in it
  await room.channel<Clickable>('buttons').send({ button: { onclick() {} } })
}

export async function intending({ intents }: Room): Promise<void> {
  using intent = await intents.announce({ resource: 'a', action: 'edits', in: 1_000, duration: 5_000 })
  same<typeof intent, Intent>(true)
  for (const one of intent.conflicts.current)
    if ('action' in one) same<typeof one, IntentInfo>(true)
    else same<typeof one, LockInfo>(true)
  const until: number | null = intents.current[0]?.until ?? null
  void until
  // @ts-expect-error what is to be done has to be said
  await intents.announce({ resource: 'a' })
  // @ts-expect-error milliseconds are a number
  await intents.announce({ resource: 'a', action: 'edits', in: new Date() })
  // @ts-expect-error only one's own are withdrawn
  intents.current[0]?.withdraw()
}

export async function variables(room: Room): Promise<void> {
  const title = room.variable('title', { initial: '' })
  same<typeof title, Variable<string, string>>(true)
  title satisfies Variable<string>
  same<typeof title.current, string>(true)
  const team = room.variable<Team>('team', { conflict: 'last-writer-wins' })
  const { version } = await team.set({
    lead: { name: 'Ann', since: new Date() },
    all: [],
    byName: new Map(),
    tags: new Set(),
  })
  same<typeof version, string>(true)
  team.subscribe((value) => same<typeof value, Team | undefined>(true))
  await title.set('a', { replaces: title.versions.slice(0, 1) })
  // @ts-expect-error a value of another type
  await title.set(5)
  // @ts-expect-error versions have a name: a value alone does not say which one
  await title.set('a', { replaces: ['b'] })
  const tags = room.variable<string[]>('tags', {
    initial: [],
    conflict: { merge: (a, b) => [...new Set([...a, ...b])] },
  })
  tags.addEventListener('conflict', ({ detail }) =>
    same<typeof detail.versions, readonly VariableVersion<string[]>[]>(true),
  )
  const text = room.variable('text', {
    initial: '',
    conflict: {
      async resolve({ versions, signal }) {
        signal.throwIfAborted()
        return versions.map(({ value }) => value).join()
      },
    },
  })
  text.addEventListener('rejected', ({ detail }) => same<typeof detail.winner.value, string>(true))
  // @ts-expect-error a merge of another type
  room.variable<string>('text', { conflict: { merge: () => 5 } })
  const { acked } = await text.set('both', { acks: 'majority', timeout: 1_000, replaces: text.versions })
  same<typeof acked, readonly string[]>(true)
  // @ts-expect-error there is no such strategy
  room.variable('title', { conflict: 'first-writer-wins' })
}

export async function variableMap(room: Room): Promise<void> {
  const items = room.variables<Person>('item/')
  same<typeof items.current, ReadonlyMap<string, Person>>(true)
  same<ReturnType<typeof items.get>, Variable<Person>>(true)
  for await (const people of items) same<typeof people, ReadonlyMap<string, Person>>(true)
  room.variables<string[]>('tags/', { conflict: { merge: (a, b) => [...a, ...b] } })
  // @ts-expect-error an item without a value is not in the list
  room.variables<string>('item/', { initial: '' })
  const anything: Value | undefined = room.variables('').current.get('a')
  void anything
  // @ts-expect-error an item is set by its variable
  items.current.set('a', { name: 'Ann', since: new Date() })
  // @ts-expect-error half a person
  await items.get('a').set({ name: 'Ann' })
}

/** A wrapper spreads and reads the options of a view, and `map` passes an index in their place. */
export function wrapping(store: Store, keys: string[], index: number): Pick<Store, 'observe' | 'observeAll'> {
  void [keys.map(store.observe, store), keys.map(store.observeAll, store), store.observe('key', index)]
  // @ts-expect-error a text is no options
  store.observe('key', 'optimistic')
  // @ts-expect-error a misspelt option
  store.observe('key', { optimistc: true })
  return {
    observe: (key, options) => store.observe(key, { optimistic: true, ...options }),
    observeAll: (prefix, options) =>
      store.observeAll(prefix, typeof options === 'number' ? {} : { optimistic: !options?.optimistic }),
  }
}
