/** Seeded runs of unawaited writes and edits, with a fault at a random instant (S16 to S18). Values are lists of unique marks. */
import process from 'node:process'
import { describe, expect, it } from 'vitest'
import { type Edit, editKey, type Room } from '../../src/index.js'
import { Prng } from '../../src/simulation/doubles/prng.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { isThorough } from '../thorough.js'
import { accepted, allInOne } from './apart.js'
import { distantRoom } from './distant-room.js'
import { withLease } from './story.js'

const lease = 1_500
const seeds = Array.from({ length: Number(process.env['COMITY_SEEDS'] ?? (isThorough ? 3 : 1)) }, (_, i) => i)
/** Marks are only added to `list` and `edited`. `mixed` and `twin` are also set and deleted. */
const keys = ['list', 'edited', 'mixed', 'twin']

type Marks = readonly string[]
interface Write {
  readonly key: string
  readonly mark: string
  readonly apply: (marks: Marks) => Marks
  outcome?: 'saved' | 'failed'
}

/** A page that writes, and notes each state of its views. */
class Writer {
  readonly writes: Write[] = []
  readonly states: { key: string; shown: Marks; confirmed: Marks; waiting: Write[]; resets: number }[] = []
  readonly views
  readonly #room: Room
  readonly #name: string
  #edit: Edit<Marks> | undefined

  constructor(room: Room, name: string) {
    this.#room = room
    this.#name = name
    const [shown, confirmed] = [
      room.store.observeAll<Marks>('', { optimistic: true }),
      room.store.observeAll<Marks>(''),
    ]
    this.views = { shown, confirmed }
    let resets = 0
    room.addEventListener('reset', () => resets++)
    const note = () => {
      for (const key of keys) {
        const waiting = this.writes.filter((write) => write.key === key && !write.outcome)
        const [own, plain] = [shown, confirmed].map(({ current }) => current.get(key)?.value ?? []) as [Marks, Marks]
        this.states.push({ key, shown: own, confirmed: plain, waiting, resets })
      }
    }
    for (const view of [shown, confirmed]) view.subscribe(note)
  }

  /** `choice`: from 0 to 9. */
  act(choice: number) {
    const { store } = this.#room
    const mark = `${this.#name}${this.writes.length}`
    const add = (marks: Marks = []) => [...marks, mark]
    const make = (keys: string[], apply: Write['apply'], call: () => Promise<unknown>) => {
      const writes = keys.map((key): Write => ({ key, mark, apply }))
      this.writes.push(...writes)
      const end = (outcome: 'saved' | 'failed') => () => {
        for (const write of writes) write.outcome = outcome
      }
      call().then(end('saved'), end('failed'))
    }
    const both = ['mixed', 'twin']
    if (choice < 3) make(['list'], add, () => store.update<Marks>('list', add, { batch: choice > 0 }))
    else if (choice === 3) make(['mixed'], add, () => store.update<Marks>('mixed', add))
    else if (choice === 4)
      make(
        ['mixed'],
        () => [mark],
        () => store.set('mixed', [mark]),
      )
    else if (choice === 5)
      make(
        ['twin'],
        () => [],
        () => store.delete('twin'),
      )
    else if (choice === 6)
      make(
        both,
        () => [mark],
        () => store.transact({ then: both.map((set) => ({ set, value: [mark] })) }),
      )
    else if (choice === 7) this.finish()
    else make(['edited'], add, () => this.#change(add))
  }

  finish() {
    void this.#edit?.finish()
    this.#edit = undefined
  }

  async #change(add: (marks?: Marks) => Marks) {
    // An edit that resumes shows its own text instead of the confirmed value (S18).
    this.#edit ??= editKey<Marks>(this.#room.store, 'edited', { resume: false })
    this.#edit.update(add)
    for await (const state of this.#edit) {
      if (state === 'finished') return
      if (state === 'refused' || state === 'lost') throw new Error(state)
    }
  }

  check() {
    const before = new Map<string, (typeof this.states)[number]>()
    const failed = new Set(this.writes.filter(({ outcome }) => outcome === 'failed').map(({ mark }) => mark))
    for (const state of this.states) {
      const { key, shown, confirmed, waiting, resets } = state
      const fail = (what: string) => expect.fail(`${this.#name} ${what}: ${JSON.stringify([before.get(key), state])}`)
      // A promise settles later than its prediction ends. So the first writes may be confirmed, and a failed one gone.
      let possible = [confirmed]
      for (const { apply, mark } of waiting) {
        const next = possible.map(apply).filter((marks) => !failed.has(mark) || !marks.length || shown.includes(mark))
        const all = [...next, ...(failed.has(mark) ? possible : [confirmed])]
        possible = [...new Map(all.map((marks) => [marks.join(), marks])).values()]
      }
      if (!possible.some((marks) => marks.join() === shown.join())) fail('shows what no writes give')
      if (new Set(shown).size < shown.length) fail('shows a write twice')
      const last = before.get(key)
      const due = [...(last?.shown ?? []), ...waiting.map(({ mark }) => mark)].filter((mark) => !failed.has(mark))
      const onlyGrows = resets === 0 && (key === 'list' || key === 'edited')
      if (onlyGrows && !due.every((mark) => shown.includes(mark))) fail('lacks a write')
      before.set(key, state)
    }
  }
}

const faults = [
  'a short outage',
  'a long outage',
  'a snapshot',
  'a replaced worker',
  'a replaced worker and a snapshot',
  'a merge',
  'leave()',
]

describe.each(faults)('[S17] through %s, a view shows a confirmed state with the waiting writes', (fault) => {
  it.each(seeds)('seed %i', async (seed) => {
    const hasSnapshot = fault.includes('snapshot')
    const options = {
      ...withLease(lease, hasSnapshot ? 16 : 1_000),
      snapshotSizes: { tailEntries: 2, chunkBytes: 65_536 },
    }
    const { story, leader: ann, followers } = await distantRoom(`${fault} ${seed}`, [4, 80], options)
    const [ben, cy] = followers as [SimTab, SimTab]
    const prng = new Prng(`${fault} ${seed}`)
    const [near, far] = [new Writer(ann.page.room, 'ann'), new Writer(cy.page.room, 'cy')]
    const work = async (steps: number, pause: number) => {
      for (let step = 0; step < steps; step++) {
        const isFar = prng.integer(0, 3) > 0 && !cy.isAside && cy.page.room.status !== 'left'
        const writer = isFar ? far : near
        writer.act(prng.integer(0, 9))
        if (prng.integer(0, 2) > 0) await story.pass(prng.integer(0, pause))
      }
    }
    await story.pass(100)
    await work(5 + prng.integer(0, 19), 120)

    if (fault === 'leave()') void cy.page.room.leave()
    else {
      // First the answers get lost, so that the room has writes of which the page does not know.
      for (const other of [ann, ben]) story.sim.ether.block(story.peerOf(other), story.peerOf(cy), false)
      far.act(1)
      await work(prng.integer(0, 3), 60)
      await story.pass(prng.integer(0, 199))
      for (const other of [ann, ben]) {
        story.sim.ether.block(story.peerOf(other), story.peerOf(cy), true)
        story.sim.ether.block(story.peerOf(cy), story.peerOf(other), true)
      }
    }
    if (fault.includes('worker')) cy.putAside()
    await work(10, 100)
    if (fault !== 'a short outage') await story.pass(3 * lease)
    if (hasSnapshot) await story.settle(Promise.all(Array.from({ length: 40 }, () => ann.page.room.counter('n').add())))
    if (fault === 'a merge') await story.settle(cy.page.room.recover(accepted), 30_000)
    await work(5, 100)
    story.heal()
    if (fault !== 'leave()') story.sim.ether.slowDown(story.peerOf(ann), story.peerOf(cy), 40)
    if (cy.isAside) cy.comeBack()
    await work(20, 300)

    for (const writer of [near, far]) writer.finish()
    if (fault === 'a merge') await allInOne(story, [ann, ben, cy])
    const writes = [...near.writes, ...far.writes]
    await story.until(() => writes.every(({ outcome }) => outcome), 60_000, 'the end of all writes')
    await story.pass(1_000)
    for (const writer of [near, far]) writer.check()
    const stored = near.views.confirmed.current
    for (const { views } of fault === 'leave()' ? [near] : [near, far])
      expect([views.shown.current, views.confirmed.current]).toStrictEqual([stored, stored])
    // A merge lists the updates that conflict.
    if (fault !== 'a merge')
      for (const { key, mark, outcome } of writes)
        if (outcome === 'saved' && (key === 'list' || key === 'edited')) expect(stored.get(key)?.value).toContain(mark)
    expect((await story.settle(ann.page.room.locks.query())).held).toEqual([])
  })
})
