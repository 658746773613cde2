import { describe, expect, it } from 'vitest'
import { isThorough } from '../../../test/thorough.js'
import type { ForkBase, Tie } from '../../contract/merges.js'
import type { Command, Instruction } from '../../machine/command.js'
import { encodeInstruction } from '../../machine/instruction.js'
import { currentToken } from '../../machine/lock/fence.js'
import { applyEntry, createMachine, decodeMachine, encodeMachine } from '../../machine/machine.js'
import { defaultSettings } from '../../machine/settings.js'
import type { FenceCheck } from '../../machine/store/command.js'
import { deletionsMax, dotsMax, lastChange } from '../../machine/store/origins.js'
import { lock } from '../../machine/test-script.js'
import { versionNeeded } from '../../machine/version.js'
import { clockCovers } from '../../shared/dots.js'
import type { ReducerCopy } from '../../shared/reducer-copy.js'
import { decodeValue, encodeValue } from '../../shared/value.js'
import { MemoryRecord } from '../../storage/shared-record.js'
import { BrowserMerges } from '../../tabs/merges.js'
import { compareHistories } from '../history/compare.js'
import type { OwnSession } from '../page/session.js'
import { Carrier } from './carrier.js'
import { forkBaseOf, tieOf } from './ended-store.js'
import { forgottenOf, receiptOf } from './marks.js'
import { endedStoreOf } from './taken-along.js'

const session = 3
let ids = 0
const newBrowser = () => new BrowserMerges(new MemoryRecord(), { changed() {}, failed: expect.unreachable as never })

const anyValue = (key: string) => ({ key, is: '<', revision: 1e9 }) as const
const writeOf = (key: string, value: string | null) =>
  value === null
    ? ({ type: 'delete', key, fence: null } as const)
    : ({ type: 'set', key, value: encodeValue(value), fence: null, ephemeral: false } as const)

/** A history with one session. */
class History {
  machine = createMachine()
  term = 1
  /** What the browser that began this fork has noted. */
  base: ForkBase | null = null
  ties: Tie[] = []
  /** How often the last `take` has sent commands at once. */
  rounds = 0
  hasMailbox = false

  /** It keeps no entries. */
  readonly raft = { entryTerm: () => null, entriesAfter: () => [] }

  static found(version = 8) {
    const history = new History()
    history.apply({ type: 'found', roomId: `room${++ids}`, tokenBase: 1, settings: defaultSettings })
    history.apply({ type: 'raise', version })
    const incarnation = { counter: 1, nonce: '' }
    history.apply({ type: 'open', peerId: 'p', incarnation, attempt: 1, browserId: '', state: null, tokenFloor: 0 })
    return history
  }

  /** Its log as a peer has it now, by way of a snapshot. */
  copy() {
    return Object.assign(new History(), {
      machine: decodeMachine(encodeMachine(this.machine)),
      term: this.term,
      ties: [...this.ties],
    })
  }

  fork(history: History = this.copy()) {
    history.term += 2
    history.base = forkBaseOf(history.machine)
    history.apply({ type: 'fork', epoch: 1, forkId: `fork${++ids}`, seconds: 1 })
    return history
  }

  apply(instruction: Instruction) {
    const { machine, term } = this
    const applied = applyEntry(machine, {
      type: 'command',
      term,
      index: machine.appliedIndex + 1,
      time: 0,
      data: encodeInstruction(instruction),
    })
    const tie = tieOf(applied, machine)
    if (tie) this.ties.push(tie)
    return applied
  }

  run(command: Command) {
    const answered = this.machine.sessions.get(session)?.lastNumber ?? 0
    const needs = Math.max(2, versionNeeded(command))
    return (
      this.apply({ type: 'numbered', session, number: answered + 1, answered, needs, command }).answer?.outcome ?? null
    )
  }

  set(key: string, value: string | null, ephemeral = false) {
    if (value === null) this.run({ type: 'store.delete', key, fence: null })
    else this.run({ type: 'store.set', key, value: encodeValue(value), fence: null, ephemeral })
    return this
  }

  book(...keys: string[]) {
    const success = keys.map(
      (key) => ({ type: 'set', key, value: encodeValue('booked'), fence: null, ephemeral: false }) as const,
    )
    this.run({ type: 'store.transact', compare: [], success, failure: [], fence: null })
    return this
  }

  /** One transaction that deletes a key and sets another one. */
  move(from: string, to: string) {
    const success = [
      { type: 'delete', key: from, fence: null },
      { type: 'set', key: to, value: encodeValue('moved'), fence: null, ephemeral: false },
    ] as const
    this.run({ type: 'store.transact', compare: [], success, failure: [], fence: null })
    return this
  }

  /** A transaction with `merge: 'keys'` that compares each key that it writes. */
  update(values: Record<string, string | null>, more: Partial<Extract<Command, { type: 'store.transact' }>> = {}) {
    const compare = Object.keys(values).map(anyValue)
    const success = Object.entries(values).map(([key, value]) => writeOf(key, value))
    const outcome = this.run({
      type: 'store.transact',
      compare,
      success,
      failure: [],
      fence: null,
      merge: 'keys',
      ...more,
    })
    expect(outcome?.type).toBe('store.transacted')
    return this
  }

  /** Another page sends the next commands. Its session has the same id, as it can in another history. */
  byOther() {
    Object.assign(this.machine.sessions.get(session) ?? {}, { incarnation: { counter: 1, nonce: `life${++ids}` } })
    return this
  }

  /** Takes a lock, and returns its fence and a function that releases it. */
  hold(name: string) {
    this.run(lock(name))
    const request = this.machine.sessions.get(session)?.lastNumber ?? 0
    const fence = { name, token: currentToken(this.machine, name) ?? 0 }
    return { fence, release: () => this.run({ type: 'lock.release', request }) }
  }

  /** A write with `merge: 'keys'` under the lock of its key. */
  edit(key: string, value: string | null, more: Parameters<History['update']>[1] = {}) {
    const { fence, release } = this.hold(key)
    this.update({ [key]: value }, { fence, ...more })
    release()
    return this
  }

  /** Dismisses what this browser lists. Its next worker tells the room, and `meanwhile` overtakes its first command. */
  async dismiss(merges: BrowserMerges, meanwhile?: () => unknown) {
    await merges.dismiss(merges.current.unmerged.map(({ id }) => id))
    let sent = 0
    const submit: OwnSession['submit'] = (command, { settle }) => {
      if (sent++ === 0) meanwhile?.()
      settle(this.run(command))
    }
    const carrier = new Carrier(this, { id: session, submit }, merges, () => null)
    for (let turn = 0; turn < 20; turn++) await carrier.serve()
    expect(merges.current.unmerged.filter(({ group }) => group)).toEqual([])
    return this
  }

  setAll(keys: readonly string[], value: string | null) {
    for (const key of keys) this.set(key, value)
    return this
  }

  count() {
    this.run({ type: 'counter.add', name: 'n', by: 1 })
    return this
  }

  forgetDeletions() {
    for (let i = 0; i < deletionsMax; i++) this.set(`task ${i}`, 'x').set(`task ${i}`, null)
    return this
  }

  get store() {
    return Object.fromEntries([...this.machine.store.items].map(([key, { value }]) => [key, decodeValue(value)]))
  }

  /** Carries an ended history into this one. `meanwhile` runs before the first command is applied. */
  async take(other: History, merges = newBrowser(), meanwhile?: () => unknown) {
    const ended = endedStoreOf(other.copy().machine, { roomId: 'ended', epoch: 0, forkId: '' }, other.ties)
    if (other.base) await merges.forked(other.base)
    await merges.save(ended, 'p')
    let sent = 0
    let overtaking: Promise<unknown> | undefined
    const carrier = new Carrier(
      this,
      {
        id: session,
        submit: (command, { settle }) => {
          const waited = sent++ === 0 && meanwhile?.()
          if (waited instanceof Promise) overtaking = waited
          if (overtaking) overtaking = overtaking.then(() => settle(this.run(command)))
          else settle(this.run(command))
        },
      },
      merges,
      () => null,
    )
    for (let turn = 0; turn < 100 && !carrier.isDone; turn++) {
      const before = sent
      carrier.serve()
      this.rounds = (turn === 0 ? 0 : this.rounds) + Number(sent > before)
      await overtaking
    }
    if (merges.current.unmerged.every(({ reason }) => reason !== 'pending')) expect(merges.current.ended).toEqual([])
    return merges.current.unmerged.map(({ kind, key, reason }) => `${kind} ${key} ${reason}`)
  }
}

describe('[N4] a key that was `old` when two histories parted', () => {
  it.each([
    [undefined, 'fork', 'fork', []],
    [undefined, null, undefined, []],
    ['main', undefined, 'main', []],
    [null, undefined, undefined, []],
    ['same', 'same', 'same', []],
    [null, null, undefined, []],
    ['main', 'fork', 'main', ['key k changed']],
    ['main', null, 'main', ['deletion k changed']],
    [null, 'fork', undefined, ['key k changed']],
  ])('%s here and %s in the ended one gives %s', async (here, there, result, unmerged) => {
    for (const version of [3, 4]) {
      const main = History.found(version).set('k', 'old')
      const fork = main.fork()
      main.set('other', 'x')
      if (here !== undefined) main.set('k', here)
      for (const history of [main, fork]) history.apply({ type: 'raise', version: 4 })
      if (there !== undefined) fork.set('k', there)
      expect([await main.take(fork), main.store['k']]).toEqual([unmerged, result])
    }
  })
})

describe('[N4] a conditional write', () => {
  it('is carried if nothing else has changed', async () => {
    const main = History.found().set('k', 'old').count()
    const fork = main.fork().set('plain', 'x').book('9:00', '9:30')
    expect(await main.set('cursor', 'x', true).take(fork)).toEqual([])
    expect(main.store).toMatchObject({ '9:00': 'booked', '9:30': 'booked' })
  })

  it.each(['key', 'counter', 'key while the carry is under way'])(
    'is listed after a change of another %s',
    async (what) => {
      const main = History.found()
      const fork = main.fork().book('9:00', '9:30').set('plain', 'x')
      const change = () => (what === 'counter' ? main.count() : main.book('9:15'))
      if (!what.includes('while')) change()
      expect(await main.take(fork, newBrowser(), change)).toEqual(['key 9:00 conditional', 'key 9:30 conditional'])
      expect(main.store['plain']).toBe('x')
    },
  )

  it('is any write of an older release, and its deletions are listed', async () => {
    const main = History.found(3).set('gone', 'x').count()
    const fork = main.fork().set('k', 'fork').set('gone', null)
    main.apply({ type: 'raise', version: 4 })
    expect([await main.take(fork), main.store]).toEqual([['deletion gone conditional'], { k: 'fork', gone: 'x' }])
  })
})

describe('[N4] a carry', () => {
  it('lists a counter that both histories have raised to the same value, and leaves ephemeral keys', async () => {
    const main = History.found()
    const fork = main.fork().count().set('cursor', 'x', true)
    expect([await main.count().take(fork), main.store]).toEqual([['counter n conditional'], {}])
  })

  it('does not replace a write that overtakes it', async () => {
    const main = History.found()
    const unmerged = await main.take(main.fork().set('k', 'fork'), newBrowser(), () => main.set('k', 'main'))
    expect([unmerged, main.store]).toEqual([['key k changed'], { k: 'main' }])
  })

  it('gives the same store in whichever order the peers of a history return', async () => {
    const ahead = History.found().set('k', 'first').set('gone', 'x')
    const behind = ahead.copy()
    ahead.term += 1
    ahead.set('k', 'second').set('gone', null)
    for (const peers of [
      [ahead, behind],
      [behind, ahead],
    ]) {
      const main = History.found().set('own', 'x')
      for (const peer of peers) expect(await main.take(peer)).toEqual([])
      expect(main.store).toEqual({ own: 'x', k: 'second' })
    }
  })

  it('of a late peer undoes nothing, also by way of a third history', async () => {
    const [first, second, third] = [History.found().set('k', 'first'), History.found(), History.found()]
    await second.take(first)
    await third.take(second.set('k', 'second'))
    expect([await third.take(first), third.store]).toEqual([[], { k: 'second' }])
  })

  it('takes new keys into a room that has forgotten deletions, and revives no deleted one', async () => {
    const main = History.found().set('old', 'x').set('edited', 'x')
    const fork = main.fork().set('edited', 'fork').set('new', 'x')
    const other = History.found().set('carried', 'x')
    await main.take(other)
    main.set('old', null).set('edited', null).set('carried', null).forgetDeletions()
    expect([await main.take(fork), await main.take(other)]).toEqual([['key edited changed'], ['key carried changed']])
    expect(main.store).toEqual({ new: 'x' })
  })

  it('finds a deletion that the ended history has forgotten', async () => {
    const main = History.found().set('k', 'x')
    expect([await main.take(main.fork().set('k', null).forgetDeletions()), main.store]).toEqual([[], {}])
  })

  it('[N5] does not bring back a dismissed conflict from an older log of the browser', async () => {
    const [main, merges] = [History.found().set('k', 'main'), newBrowser()]
    const older = History.found().set('k', 'first')
    await main.take(older.copy().set('k', 'second'), merges)
    await merges.dismiss(merges.current.unmerged.map(({ id }) => id))
    expect(await main.take(older, merges)).toEqual(['key k dismissed'])
  })

  it('[N6] works after 1,000 forks, which add less than 100 bytes each to a snapshot', async () => {
    const main = History.found().set('k', 'old')
    const far = main.copy()
    for (let i = 0; i < 1_000; i++) far.fork(far).set('k', `day ${i}`)
    main.set('other', 'x')
    const claimOf = ({ machine }: History) => ({
      lineage: { roomId: 'r', epoch: 0, forkId: '' },
      claim: { ...machine, hasQuorum: true },
    })
    expect(compareHistories(claimOf(main), claimOf(far))).toBeGreaterThan(0)
    expect(encodeMachine(far.machine).length).toBeLessThan(100_000)
    expect([await main.take(far), main.store]).toEqual([[], { k: 'day 999', other: 'x' }])
  })
})

describe('[N4] a deletion stays, or is listed', () => {
  const many = Array.from({ length: deletionsMax + 76 }, (_, i) => `k${i}`)

  it('of keys that an earlier merge has carried, at any number', async () => {
    const main = History.found()
    await main.take(main.fork().setAll(many, 'x'))
    expect([await main.take(main.fork().setAll(many, null)), main.store]).toEqual([[], {}])
  })

  it('if the room has changed another key meanwhile', async () => {
    const main = History.found()
    await main.take(main.fork().setAll(many, 'x'))
    const fork = main.fork().setAll(many, null)
    const listed = await main.set('new', 'x').take(fork)
    const kept = Object.keys(main.store).filter((key) => key !== 'new')
    expect([kept.length, listed]).toEqual([76, kept.map((key) => `deletion ${key} conditional`)])
  })

  it.each([
    ['the browser that began the fork', true, ['deletion k changed']],
    [
      'a browser that joined the fork later, which cannot tell k from a new key',
      false,
      ['deletion k changed', 'deletion new changed'],
    ],
  ])('if the room has set the key again, in %s', async (_who, hasBase, listed) => {
    const main = History.found().set('k', 'old')
    const fork = main.fork().set('k', null).forgetDeletions()
    if (!hasBase) fork.base = null
    expect(await main.set('k', 'main').set('new', 'x').take(fork)).toEqual(listed)
  })

  it('is not made up for a history that has only set many keys', async () => {
    const main = History.found().set('k', 'old')
    const fork = Object.assign(main.fork().setAll(many, 'x'), { base: null })
    expect(await main.set('new', 'x').take(fork)).toEqual([])
  })

  it('if the history that it left ends, and has set the key again', async () => {
    const main = History.found().set('k', 'old')
    const fork = main.fork().set('k', null).forgetDeletions()
    expect([await fork.take(main.set('k', 'main')), fork.store]).toEqual([['key k changed'], {}])
  })

  it('if both histories got the key by a merge', async () => {
    const [source, main, other] = [History.found().set('k', 'x'), History.found(), History.found()]
    for (const history of [main, other]) await history.take(source)
    expect(await main.take(other.set('k', null).forgetDeletions())).toEqual(['deletion k changed'])
  })

  describe.each([
    ['one of many', (history: History) => history.set('k', null).forgetDeletions()],
    ['one of many in a fork', (history: History) => history.fork().set('k', null).forgetDeletions()],
    ['in a transaction', (history: History) => history.move('k', 'elsewhere')],
  ])('%s, while another peer still has the key', (_title, remove) => {
    it.each(['first', 'last', 'during the carry of the other one', 'last, by way of a third history'])(
      'the peer that is behind returns %s',
      async (when) => {
        const behind = History.found().set('k', 'x')
        const ahead = remove(behind.copy())
        const [main, third] = [History.found().set('own', 'x'), History.found().set('third', 'x')]
        const listed: string[] = []
        const take = async (room: History, other: History, meanwhile?: () => unknown) => {
          listed.push(...(await room.take(other, newBrowser(), meanwhile)))
        }
        if (when === 'first') await take(main, behind)
        if (when.includes('during')) await take(main, behind, () => take(main, ahead))
        else await take(when.includes('third') ? third : main, ahead)
        if (when.includes('third')) await take(main, third)
        if (when.includes('last')) await take(main, behind)
        expect(!('k' in main.store) || listed.some((line) => line.startsWith('deletion k '))).toBe(true)
      },
    )
  })

  it('if the room has deleted the key too, and forgets that before a late peer returns', async () => {
    const behind = History.found().set('k', 'x')
    const main = History.found().set('k', 'own').set('k', null)
    await main.take(behind.copy().set('k', null))
    expect([await main.forgetDeletions().take(behind), main.store]).toEqual([['key k changed'], {}])
  })
})

describe('[N4] the keys of a reducer', () => {
  const game = 'reducer/game/'
  const head = `${game}state/head`
  const log = (n: number) => `${game}log/${String(n).padStart(8, '0')}-author000000-0000000`
  const copiesOf = ({ current }: BrowserMerges) =>
    current.unmerged.map(({ value }) => {
      const copy = (value && decodeValue(value)) as ReducerCopy
      return { ...copy, entries: copy.entries.map(([key, bytes]) => [game + key, decodeValue(bytes)]) }
    })

  it('are listed as one copy, while other keys under its prefix are carried', async () => {
    const [main, merges] = [History.found().set(head, 'h').set(log(1), 'a').set(log(2), 'b'), newBrowser()]
    const [before, basis] = [main.store, main.machine.appliedIndex]
    const fork = main.fork().set(log(1), null).set(log(9), 'c').book(log(4), log(3)).set(`${game}note`, 'x')
    expect(await main.take(fork, merges)).toEqual([`key ${game} conditional`])
    expect(main.store).toEqual({ ...before, [`${game}note`]: 'x' })
    const entries = [head, log(2), log(9), log(3), log(4)].map((key) => [key, fork.store[key]])
    expect(copiesOf(merges)).toEqual([{ entries, hadHead: true, wasKnown: true, basis }])
  })

  it.each([
    ['h2', undefined, { hadHead: false, wasKnown: true, basis: 0 }],
    ['h2', 'h3', { hadHead: false, wasKnown: false, basis: 0 }],
    [undefined, 'h3', { hadHead: true, wasKnown: false, basis: 4 }],
    [null, 'h3', { hadHead: false, wasKnown: true, basis: 0 }],
  ])('with the head %s here and %s there give %o', async (here, there, facts) => {
    const [main, merges] = [History.found().set(head, 'h'), newBrowser()]
    const fork = main.fork().set(log(1), 'a')
    if (here !== undefined) main.set(head, here)
    if (there !== undefined) fork.set(head, there)
    await main.take(fork, merges)
    expect(copiesOf(merges)).toMatchObject([facts])
  })

  it('are not listed if the room has had all their writes', async () => {
    const main = History.found().set(head, 'h')
    const fork = main.fork().set('k', 'x')
    expect(await main.set(log(1), 'a').take(fork)).toEqual([])
  })

  it('keep each copy that has a write of its own, and no copy that another one contains', async () => {
    const [main, merges] = [History.found(), newBrowser()]
    const behind = History.found().set(head, 'h').set(game, 'an ordinary key')
    const [left, right] = [behind.fork().set(log(1), 'left'), behind.fork().set(log(2), 'right')]
    main.set(game, 'own')
    for (const history of [behind, left, right, behind]) await main.take(history, merges)
    const [ordinary, ...copies] = merges.current.unmerged
    expect(ordinary).toMatchObject({ key: game, reason: 'changed' })
    expect(copies.map(({ value }) => value && (decodeValue(value) as ReducerCopy).entries.length)).toEqual([2, 2])
    const other = newBrowser()
    await main.take(right.set('later', 'x'), other)
    expect(other.current.unmerged.at(-1)?.id).toBe(copies[1]?.id)
  })

  it.each([false, true])('are deleted together or not at all (forgotten: %s)', async (forgets) => {
    for (const playsOn of [false, true]) {
      const main = History.found().set(head, 'h').set(log(1), 'a')
      const fork = main
        .fork()
        .set(log(2), 'b')
        .setAll([log(1), log(2), head], null)
      if (forgets) fork.forgetDeletions()
      if (playsOn) main.set(log(3), 'c')
      const listed = (await main.take(fork)).sort()
      expect(listed).toEqual(playsOn ? [log(1), head].map((key) => `deletion ${key} conditional`) : [])
      expect(Object.keys(main.store)).toHaveLength(playsOn ? 3 : 0)
    }
  })

  it('do not stand in the way of a transaction', async () => {
    const main = History.found()
    const fork = main.fork().book('9:00')
    expect([await main.set(log(1), 'a').take(fork), main.store['9:00']]).toEqual([[], 'booked'])
  })
})

describe('[N4] tied writes', () => {
  const order = ({ machine }: History) =>
    [...machine.store.items].sort(([k, a], [l, b]) => a.revision - b.revision || k.localeCompare(l)).map(([key]) => key)

  it.each(['before', 'during'])(
    'are listed together by way of other keys, after a conflict %s the carry',
    async (when) => {
      const main = History.found()
      const fork = main.fork().book('a', 'b').book('b', 'c').setAll(['a', 'b', 'c', 'free'], 'fork')
      const change = () => main.set('c', 'main')
      if (when === 'before') change()
      const listed = await main.take(fork, newBrowser(), when === 'during' ? change : undefined)
      expect(listed).toEqual(['key a conditional', 'key b conditional', 'key c changed'])
      expect(main.store).toEqual({ c: 'main', free: 'fork' })
    },
  )

  it('are not tied by a transaction that both histories had', async () => {
    const main = History.found().book('a', 'b')
    const fork = main.fork().setAll(['a', 'b'], 'fork')
    expect([await main.set('a', 'main').take(fork), main.store['b']]).toEqual([['key a changed'], 'fork'])
  })

  it('stay tied in a third history, where unrelated deletions stay apart', async () => {
    const third = History.found().setAll(['draft', 'x', 'y'], 'old')
    const second = third.fork()
    await second.take(second.fork().setAll(['x', 'y'], null).move('draft', 'final').set('final', 'edited'))
    expect(await third.set('x', 'new').take(second)).toEqual([
      'deletion x changed',
      'deletion draft conditional',
      'key final conditional',
    ])
  })

  it('are listed if an older log of the browser has listed one of them', async () => {
    const [main, merges] = [History.found().set('draft', 'old'), newBrowser()]
    const older = main.fork().move('draft', 'final')
    await main.set('other', 'x').take(older, merges)
    await main.take(older.set('final', 'edited'), merges)
    expect(main.store).toEqual({ draft: 'old', other: 'x' })
  })

  it('include a deletion that the ended history has forgotten', async () => {
    const main = History.found().set('draft', 'old')
    const fork = main.fork().move('draft', 'final').set('final', 'edited').forgetDeletions()
    expect(await main.set('other', 'x').take(fork)).toEqual(['deletion draft conditional', 'key final conditional'])
  })

  it.each([128, 129])('of %i keys are carried', async (count) => {
    const main = History.found()
    const fork = main.fork()
    for (let i = 1; i < count; i++) fork.book('index', `item ${i}`)
    expect(await main.take(fork)).toEqual([])
    expect(main.machine.store.items.size).toBe(count)
  })

  it('take the place of the last of them, among writes that keep their order', async () => {
    const main = History.found()
    const fork = main.fork().book('b', 'a').set('z', 'x').book('y').set('x', 'x').set('a', 'x').set('w', 'x')
    await main.take(fork, newBrowser(), () => main.take(fork))
    expect(order(main)).toEqual(['z', 'y', 'x', 'a', 'b', 'w'])
  })

  it('are carried separately from a store that release 0.4.0 has saved', async () => {
    const [main, merges] = [History.found(), newBrowser()]
    const fork = main.fork().book('a', 'b').set('a', 'fork')
    const { ties: _, ...ended } =
      endedStoreOf(fork.machine, { roomId: 'ended', epoch: 0, forkId: '' }, []) ?? expect.unreachable()
    await merges.update(() => ({ ended: [ended] }))
    expect([await main.take(History.found(), merges), main.store]).toEqual([[], { a: 'fork', b: 'booked' }])
  })
})

describe('[N4] a deletion stays, or is listed, if its mark overtakes a round', () => {
  it('of several commands', async () => {
    const behind = History.found().setAll(['k', 'kept', 'last'], 'x')
    const ahead = behind.copy().set('k', null).forgetDeletions()
    const main = History.found().set('own', 'x')
    expect(await main.take(behind, newBrowser(), () => main.take(ahead))).toEqual(['deletion k changed'])
  })
})

describe("[N4] a write with merge: 'keys'", () => {
  /** The main history has changed another key, so the wide rule lists each write. */
  function split(main = History.found(7).set('k', 'old')) {
    const fork = main.fork().byOther()
    return { main: main.set('other', 'x'), fork }
  }

  it.each([
    [undefined, 'fork', 'fork', []],
    [undefined, null, undefined, []],
    ['main', 'fork', 'main', ['key k changed']],
    ['same', 'same', 'same', ['key k changed']],
    ['old', 'fork', 'old', ['key k changed']],
    [null, null, undefined, ['deletion k changed']],
  ])('%s here and %s in the ended history gives %s', async (here, there, result, unmerged) => {
    const { main, fork } = split()
    if (here !== undefined) main.update({ k: here })
    expect([await main.take(fork.update({ k: there })), main.store['k']]).toEqual([unmerged, result])
  })

  it('conflicts with an equal write of another rule, whichever history ends', async () => {
    const { main, fork } = split()
    expect(
      await main
        .book('a')
        .update({ b: 'booked' })
        .take(fork.update({ a: 'booked' }).book('b')),
    ).toEqual(['key a changed', 'key b changed'])
  })

  it('is carried although another key changes during the carry', async () => {
    const { main, fork } = split()
    expect(await main.take(fork.update({ k: 'fork' }), newBrowser(), () => main.count())).toEqual([])
    expect(main.store['k']).toBe('fork')
  })

  it('is listed whole if one of its keys has an equal result, also after a plain write of that key', async () => {
    const { main, fork } = split()
    fork.update({ k: 'x', sold: '1' }).set('k', 'same')
    expect(await main.set('k', 'same').take(fork)).toEqual(['key sold conditional', 'key k changed'])
  })

  it.each([
    ['is only compared', { success: [writeOf('k', 'fork')] }],
    ['is deleted while absent', {}],
    ['becomes ephemeral', { success: [writeOf('k', 'fork'), { ...writeOf('absent', 'x'), ephemeral: true }] }],
    [
      'is written only by the other branch',
      { compare: [{ key: 'absent', is: '>', revision: 0 }], failure: [writeOf('k', 'fork')] },
    ],
  ] as const)('keeps the wide rule if a compared key %s', async (_what, more) => {
    const { main, fork } = split()
    expect(await main.take(fork.update({ k: 'fork', absent: null }, more))).toEqual(['key k conditional'])
  })

  it('keeps the wide rule after a wide write of its key that the room lacks, also in a second merge', async () => {
    const first = History.found(7)
    const quiet = first.fork()
    const { main, fork } = split(first)
    fork.book('k').update({ k: '1' }).update({ k: '2' })
    expect([await quiet.take(fork), quiet.store]).toEqual([[], { k: '2' }])
    expect([await main.take(fork), await main.take(quiet)]).toEqual([['key k conditional'], ['key k conditional']])
  })

  it.each(['fork', null])("under its key's lock is carried, also a second time: %s", async (value) => {
    const { main, fork } = split()
    const third = fork.fork().byOther()
    const { fence, release } = third.hold('k')
    third.run({ type: 'store.set', key: 'k', value: encodeValue('set'), fence, ephemeral: false })
    release()
    expect(await fork.set('more', 'x').take(third.edit('k', '1').update({ k: '2' }).edit('k', value))).toEqual([])
    expect([await main.take(fork), main.store['k'] ?? null]).toEqual([[], value])
  })

  const comparing = { compare: [anyValue('open')] }
  const edits: [string, (fork: History) => History][] = [
    ['sets the key', (fork) => fork.edit('k', 'hers')],
    ['deletes the key', (fork) => fork.edit('k', null)],
    ['compares another key', (fork) => fork.edit('k', 'hers', comparing)],
    ["has merge: 'store'", (fork) => underLock(fork, (fence) => fork.run(wideWrite(fence)))],
    [
      'follows a write under a later lock',
      (fork) =>
        underLock(fork, (fence) =>
          fork.update({ k: '1' }, { fence: fork.hold('till').fence }).update({ k: '2' }, { fence }),
        ),
    ],
  ]
  const wideWrite = (fence: FenceCheck): Command => ({
    type: 'store.transact',
    compare: [],
    success: [writeOf('k', 'hers')],
    failure: [],
    fence,
  })
  function underLock(history: History, write: (fence: FenceCheck) => unknown): History {
    const { fence, release } = history.hold('k')
    write(fence)
    release()
    return history
  }

  describe.each([1, 2, 3])("under its key's lock, in its merge number %i", (merges) => {
    it.each(edits)("waits for the room's holder, and is listed once that has saved, if it %s", async (_what, write) => {
      const main = History.found(7).set('k', 'old')
      let ended = write(main.fork().byOther())
      for (let merge = 1; merge < merges; merge++) {
        const next = main.fork()
        expect(await next.take(ended)).toEqual([])
        ended = next
      }
      const { fence, release } = main.hold('k')
      const browser = newBrowser()
      expect([await main.take(ended, browser), main.store]).toEqual([
        [expect.stringContaining('k pending')],
        { k: 'old' },
      ])
      main.update({ k: 'of the holder' }, { fence })
      release()
      expect(await main.take(ended, browser)).toEqual([expect.stringContaining('k changed')])
    })
  })

  it("waits for its key's lock if it continues an edit that a merge has brought", async () => {
    const { main, fork } = split()
    await fork.take(fork.fork().byOther().edit('k', '1'))
    main.hold('k')
    expect(await main.take(fork.update({ k: '2' }))).toEqual(['key k pending'])
  })

  it('that is conditional and waits for its key holds up the later conditional writes, which may rely on it', async () => {
    const main = History.found(7)
    const fork = main.fork().edit('k', 'x', comparing).book('order').set('plain', 'x')
    const browser = newBrowser()
    const { release } = main.hold('k')
    expect(await main.take(fork, browser)).toEqual(['key k pending', 'key order pending'])
    release()
    expect([await main.take(fork, browser), main.store]).toEqual([[], fork.store])
  })

  it("does not wait for its key's lock if the key has never had a fence", async () => {
    const { main, fork } = split()
    main.hold('k')
    expect([await main.take(fork.update({ k: 'fork' })), main.store['k']]).toEqual([[], 'fork'])
  })

  it.each<[string, (fork: History) => History]>([
    ['compares another key', (fork) => fork.edit('k', 'x', comparing)],
    ['writes another key', (fork) => fork.edit('k', 'x', { success: [writeOf('k', 'x'), writeOf('b', 'x')] })],
    ['follows a write that compared another key', (fork) => fork.edit('k', '1', comparing).edit('k', '2')],
    ['precedes such a write', (fork) => fork.edit('k', '1').update({ k: '2' }, comparing)],
    ['follows a booking', (fork) => fork.book('k').edit('k', 'x')],
  ])("under its key's lock stays conditional if it %s", async (_what, write) => {
    const { main, fork } = split()
    expect(await main.take(write(fork))).toContain('key k conditional')
  })

  it('is carried after a wide write that a merge has brought many terms ago', async () => {
    const first = History.found(7)
    await first.take(first.fork().book('k'))
    for (let i = 0; i < 20; i++) Object.assign(first, { term: first.term + 1 }).update({ k: `${i}` })
    const { main, fork } = split(first)
    expect([await main.take(fork.update({ k: 'fork' })), main.store['k']]).toEqual([[], 'fork'])
  })

  it('keeps its rule when it is carried a second time', async () => {
    const { main, fork } = split()
    const third = fork.fork().byOther().update({ k: 'same', own: 'x' }).update({ free: 'x' })
    expect(await fork.take(third)).toEqual([])
    expect(await main.set('k', 'same').take(fork)).toEqual(['key k changed', 'key own conditional'])
    expect(main.store['free']).toBe('x')
  })

  it.each([
    [[], [], '99', []],
    [[], ['98', '97'], '97', []],
    [['98', '97'], [], '97', []],
    [['98'], ['98'], '98', ['key k changed']],
  ])(
    'that landed in both histories, before %j here and %j there, counts once',
    async (here, there, result, unmerged) => {
      const main = History.found(7).set('k', '100')
      const fork = main.fork().update({ k: '99' })
      main.update({ k: '99' })
      for (const k of here) main.byOther().update({ k })
      for (const k of there) fork.update({ k }).byOther()
      expect([await main.take(fork), main.store['k']]).toEqual([unmerged, result])
    },
  )

  it('that landed in both histories hides no write that it replaced in one', async () => {
    const main = History.found(7)
    const fork = main.fork().set('k', 'fork').update({ k: 'both' })
    expect(await main.count().update({ k: 'both' }).take(fork)).toEqual(['key k changed'])
  })

  it('is carried into a room that stays below version 7', async () => {
    const { main, fork } = split(History.found(6))
    fork.apply({ type: 'raise', version: 7 })
    expect(await main.set('b', 'x').take(fork.update({ a: 'x' }).update({ b: 'x' }))).toEqual(['key b changed'])
    expect(main.machine.store.origins.keys.get('a')).toEqual({
      dots: expect.anything(),
      guard: 'none',
      revision: expect.anything(),
    })
  })

  it('is saved as a conditional write of the shape that older tabs send', () => {
    const { machine } = History.found(7).update({ k: 'x' })
    expect(endedStoreOf(machine, { roomId: 'r', epoch: 0, forkId: '' }, [])?.changes).toEqual([
      { key: 'k', value: encodeValue('x'), dots: expect.anything(), guard: 'condition' },
    ])
  })

  it.runIf(isThorough)('takes as few rounds as a plain write', async () => {
    const [narrow, plain] = [split(), split()]
    const keys = Array.from({ length: 2_000 }, (_, i) => `ticket ${i}`)
    for (const key of keys) narrow.fork.update({ [key]: 'in' })
    plain.fork.setAll(keys, 'in')
    for (const { main, fork } of [narrow, plain]) expect([await main.take(fork), main.rounds]).toEqual([[], 16])
  })
})

describe('[N4] a receipt', () => {
  const found = () => Object.assign(History.found(7), { hasMailbox: true })
  function hasReceipt(room: History, ended: History): boolean {
    const last = lastChange(ended.machine.store.origins)
    return last !== null && clockCovers(forgottenOf(room.machine.store.origins), receiptOf(last))
  }

  it.each([true, false])('covers the carried copy and earlier ones (hasMailbox: %s)', async (hasMailbox) => {
    const main = Object.assign(found(), { hasMailbox })
    const early = main.fork().set('a', 'x')
    const fork = early.fork().set('k', 'fork')
    const later = fork.copy().set('b', 'x')
    expect([await main.set('k', 'main').take(fork), main.store]).toEqual([['key k changed'], { a: 'x', k: 'main' }])
    expect([early, fork, later].map((copy) => hasReceipt(main, copy))).toEqual([hasMailbox, hasMailbox, false])
  })

  it('outlasts the remembered deletions, and a merge by a peer that leaves none', async () => {
    const main = found()
    const [fork, third] = [main.fork().set('a', 'x'), main.fork()]
    await main.take(fork)
    expect([await third.take(main), hasReceipt(third, fork)]).toEqual([[], true])
    expect(hasReceipt(main.forgetDeletions(), fork)).toBe(true)
  })

  it('waits for a pending write', async () => {
    const main = found()
    const fork = main.fork()
    fork.run({ type: 'store.set', key: 'k', value: encodeValue('x'), fence: fork.hold('k').fence, ephemeral: false })
    const { release } = main.hold('k')
    expect([await main.take(fork), hasReceipt(main, fork)]).toEqual([['key k pending'], false])
    release()
    expect([await main.take(fork), hasReceipt(main, fork)]).toEqual([[], true])
  })
})

describe('[N5] a dismissed write', () => {
  /** `room` is his history after it has listed her write in `browser`. `hers` and `his` are copies from before. */
  async function conflict(write = (fork: History) => fork.edit('k', 'hers')) {
    const base = History.found(7).set('k', 'old')
    const [hers, his] = [write(base.fork().byOther()), base.fork().byOther().edit('k', 'his')]
    const [room, browser] = [his.fork().byOther(), newBrowser()]
    expect((await room.take(hers, browser)).join()).toContain('k changed')
    return { hers, his, room, browser }
  }

  /** The list and the key after a merge in each direction. */
  async function meet(one: History, other: History) {
    const [first, second] = [one.fork(), other.fork()]
    return [await first.take(other), first.store['k'], await second.take(one), second.store['k']]
  }

  it.each(['hers', null])('does not return after she has kept it and written on: %s', async (value) => {
    const { hers, room, browser } = await conflict((fork) => fork.edit('k', value))
    await room.update({ k: value }).dismiss(browser, () => room.edit('k', 'more'))
    expect(await meet(room, hers)).toEqual([[], 'more', [], 'more'])
  })

  it("leaves the key's revision alone, and is no conflict with his next edit", async () => {
    const { hers, his, room, browser } = await conflict()
    const item = room.machine.store.items.get('k')
    expect((await room.dismiss(browser)).machine.store.items.get('k')).toBe(item)
    expect(await meet(room, his.edit('k', 'next'))).toEqual([[], 'next', [], 'next'])
    await his.take(room)
    expect(await meet(his, hers)).toEqual([[], 'next', [], 'next'])
  })

  it('does not return if her history ends before it knows of the dismissal', async () => {
    const { hers, room, browser } = await conflict()
    await browser.dismiss(browser.current.unmerged.map(({ id }) => id))
    expect([await hers.take(room, browser), hers.store['k']]).toEqual([['key k dismissed'], 'his'])
  })

  it('is not made up from the old dots of a very late peer, which would push out newer ones', async () => {
    const main = History.found(7)
    const visits = async (count: number) => {
      for (let i = 0; i < count; i++) await main.take(main.fork().set('k', `${++ids}`))
    }
    await visits(dotsMax)
    const late = main.fork()
    await visits(dotsMax - 2)
    const before = main.machine.store.origins.keys.get('k')
    expect([await main.take(late), main.machine.store.origins.keys.get('k')]).toEqual([[], before])
  })

  it('hides no later write that was built on it', async () => {
    const { hers, room, browser } = await conflict()
    await room.dismiss(browser)
    expect(await meet(room, hers.edit('k', 'later'))).toEqual([['key k changed'], 'his', ['key k changed'], 'later'])
  })

  it.each([false, true])('is listed again after opposite decisions (both keep theirs: %s)', async (keeps) => {
    const { hers, his, room, browser } = await conflict()
    const other = newBrowser()
    await hers.take(his, other)
    await (keeps ? room.update({ k: 'hers' }) : room).dismiss(browser)
    await (keeps ? hers.update({ k: 'his' }) : hers).dismiss(other)
    expect(await meet(room, hers)).toEqual([['key k changed'], room.store['k'], ['key k changed'], hers.store['k']])
  })

  it('of a transaction lets no later merge carry its other half', async () => {
    const { hers, room, browser } = await conflict((fork) => fork.update({ k: 'hers', half: 'hers' }))
    await (await room.dismiss(browser)).take(hers)
    expect(room.store).toEqual({ k: 'his' })
  })

  it('of a transaction does not return after she has repeated the call', async () => {
    const { hers, room, browser } = await conflict((fork) => fork.update({ k: 'hers', half: 'hers' }))
    await room.update({ k: 'again', half: 'again' }).dismiss(browser)
    expect(await meet(room, hers)).toEqual([[], 'again', [], 'again'])
  })
})
