import { describe, expect, it } from 'vitest'
import type { Command, Instruction } from '../../machine/command.js'
import { encodeInstruction } from '../../machine/instruction.js'
import { applyEntry, createMachine, decodeMachine, encodeMachine } from '../../machine/machine.js'
import { defaultSettings } from '../../machine/settings.js'
import { deletionsMax } from '../../machine/store/origins.js'
import { versionNeeded } from '../../machine/version.js'
import { decodeValue, encodeValue } from '../../shared/value.js'
import { MemoryRecord } from '../../storage/shared-record.js'
import { BrowserMerges } from '../../tabs/merges.js'
import { compareHistories } from '../history/compare.js'
import { Carrier } from './carrier.js'
import { endedStoreOf } from './ended-store.js'

const session = 3
let ids = 0
const newBrowser = () => new BrowserMerges(new MemoryRecord(), { changed() {}, failed: expect.unreachable as never })

/** A history with one session. */
class History {
  machine = createMachine()
  term = 1

  static found(version = 4) {
    const history = new History()
    history.apply({ type: 'found', roomId: `room${++ids}`, tokenBase: 1, settings: defaultSettings })
    history.apply({ type: 'raise', version })
    const incarnation = { counter: 1, nonce: '' }
    history.apply({ type: 'open', peerId: 'p', incarnation, attempt: 1, browserId: '', state: null, tokenFloor: 0 })
    return history
  }

  /** Its log as a peer has it now, by way of a snapshot. */
  copy() {
    return Object.assign(new History(), { machine: decodeMachine(encodeMachine(this.machine)), term: this.term })
  }

  fork(history: History = this.copy()) {
    history.term += 2
    history.apply({ type: 'fork', epoch: 1, forkId: `fork${++ids}`, seconds: 1 })
    return history
  }

  apply(instruction: Instruction) {
    const { machine, term } = this
    return applyEntry(machine, {
      type: 'command',
      term,
      index: machine.appliedIndex + 1,
      time: 0,
      data: encodeInstruction(instruction),
    })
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
  async take(other: History, merges = newBrowser(), meanwhile?: () => void) {
    const ended = endedStoreOf(other.copy().machine, { roomId: 'ended', epoch: 0, forkId: '' })
    await merges.save(ended, 'p')
    let sent = 0
    const carrier = new Carrier(
      this,
      {
        id: session,
        submit: (command, { settle }) => {
          if (sent++ === 0) meanwhile?.()
          settle(this.run(command))
        },
      },
      merges,
      () => null,
    )
    for (let turn = 0; turn < 100 && !carrier.isDone; turn++) await Promise.resolve(carrier.serve())
    expect(merges.current.ended).toEqual([])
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
