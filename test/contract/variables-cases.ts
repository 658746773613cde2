/** What every storage of variables has to keep, as plain cases: they run under vitest in Node and inside a page in a browser. */
import type { Batch } from '../../src/replica/batch.js'
import { meet, stateOfDisk } from '../../src/replica/meeting.js'
import { emptyReplica, join, printOf, type Replica } from '../../src/replica/replica.js'
import { contentOf, joined, valuesOf, Writer } from '../../src/replica/test-replicas.js'
import type { VariableStorage } from '../../src/storage/variables.js'
import { equal } from './storage-cases.js'

/** Variables of one browser, none at first. */
export interface VariablesDisk {
  /** As another tab does. */
  open(): Promise<VariableStorage>
}

/** A tab without a page: its replica, and its connection to the disk. */
export class Tab {
  readonly replica: Replica = emptyReplica()
  readonly #storage: VariableStorage
  /** How often it found the disk other than itself, and how many values it has read. */
  met = 0
  read = 0

  private constructor(storage: VariableStorage) {
    this.#storage = storage
  }

  static async open(disk: VariablesDisk): Promise<Tab> {
    const tab = new Tab(await disk.open())
    await tab.exchange()
    return tab
  }

  /** `left`: by a page that has ended. False if the disk had the tab's fingerprint. */
  async exchange(left: readonly Batch[] = [], flushes = false): Promise<boolean> {
    const exchanged = await this.#storage.exchange({
      flushes,
      print: () => (left.length > 0 ? null : printOf(this.replica)),
      meet: (there) => {
        this.met += 1
        return meet(this.replica, there, left)
      },
    })
    if (!exchanged) return false
    this.read += exchanged.read.size
    join(this.replica, stateOfDisk(exchanged.next, exchanged.read))
    return true
  }

  close(): void {
    this.#storage.close()
  }
}

export interface VariablesCase {
  readonly title: string
  run(disk: VariablesDisk): Promise<void>
}

export const variablesCases: readonly VariablesCase[] = [
  {
    title: 'what a tab has stored is there for the next one',
    async run(disk) {
      const first = await Tab.open(disk)
      equal(first.replica.versions.size, 0)
      new Writer('ann').set(first.replica, { x: '1', y: '2' }, 5)
      await first.exchange()
      first.close()
      const second = await Tab.open(disk)
      equal(contentOf(second.replica), contentOf(first.replica))
      second.close()
    },
  },
  {
    title: 'a replaced and a deleted value are gone',
    async run(disk) {
      const tab = await Tab.open(disk)
      const ann = new Writer('ann')
      for (const values of [{ x: '1', y: '2' }, { x: '3' }, { y: null }]) {
        ann.set(tab.replica, values, 5)
        await tab.exchange()
      }
      const other = await Tab.open(disk)
      equal([valuesOf(other.replica, 'x'), valuesOf(other.replica, 'y')], [['3'], []])
      equal(contentOf(other.replica), contentOf(tab.replica))
    },
  },
  {
    title: 'two tabs that know nothing of each other become equal by the disk',
    async run(disk) {
      const [a, b] = [await Tab.open(disk), await Tab.open(disk)]
      new Writer('ann').set(a.replica, { x: 'a' }, 5)
      new Writer('bob').set(b.replica, { x: 'b', y: 'b' }, 5)
      for (const tab of [a, b, a]) await tab.exchange()
      equal(valuesOf(a.replica, 'x'), ['a', 'b'])
      equal(contentOf(a.replica), contentOf(b.replica))
    },
  },
  {
    title: 'a tab that lags puts nothing back, and takes nothing away that it has never seen',
    async run(disk) {
      const [quick, slow] = [await Tab.open(disk), await Tab.open(disk)]
      const ann = new Writer('ann')
      ann.set(quick.replica, { x: 'old' }, 5)
      await quick.exchange()
      await slow.exchange()
      ann.set(quick.replica, { x: 'new', y: 'new' }, 6)
      await quick.exchange()
      new Writer('bob').set(slow.replica, { z: 'slow' }, 7)
      await slow.exchange()
      const other = await Tab.open(disk)
      equal(
        ['x', 'y', 'z'].map((name) => valuesOf(other.replica, name)),
        [['new'], ['new'], ['slow']],
      )
    },
  },
  {
    title: 'a tab that is as the disk looks no further, and reads no value twice',
    async run(disk) {
      const [a, b] = [await Tab.open(disk), await Tab.open(disk)]
      const met = a.met
      new Writer('ann').set(a.replica, { x: '1', y: '2' }, 5)
      await a.exchange()
      await a.exchange()
      equal(a.met, met + 1)
      await b.exchange()
      new Writer('bob').set(b.replica, { x: '3' }, 6)
      await b.exchange()
      await a.exchange()
      equal([a.read, b.read], [1, 2])
    },
  },
  {
    title: 'a tab learns of an author whose updates another tab has stored and replaced since',
    async run(disk) {
      const [a, b] = [await Tab.open(disk), await Tab.open(disk)]
      const ann = new Writer('ann')
      ann.set(a.replica, { x: '1' }, 5)
      for (const tab of [a, b]) await tab.exchange()
      new Writer('passing').set(b.replica, { x: '2' }, 6)
      new Writer('bob').set(b.replica, { x: '3' }, 7)
      await b.exchange()
      ann.set(a.replica, { y: '1' }, 8)
      for (const tab of [a, b]) await tab.exchange()
      const other = await Tab.open(disk)
      equal([...a.replica.clock.keys()].sort(), ['ann', 'bob', 'passing'])
      equal([contentOf(b.replica), contentOf(other.replica)], [contentOf(a.replica), contentOf(a.replica)])
      equal(await other.exchange(), false)
    },
  },
  {
    title: 'what a closing page left is there, once, and after what its worker had stored',
    async run(disk) {
      const tab = await Tab.open(disk)
      const [ann, page] = [new Writer('ann'), emptyReplica()]
      const batches = [{ x: '1' }, { x: '2' }, { y: '3' }].map((values, i) => ann.set(page, values, i))
      await tab.exchange(batches.slice(0, 1))
      equal(valuesOf(tab.replica, 'x'), ['1'])
      await tab.exchange(batches)
      equal([valuesOf(tab.replica, 'x'), valuesOf(tab.replica, 'y')], [['2'], ['3']])
      const other = await Tab.open(disk)
      equal(contentOf(other.replica), contentOf(tab.replica))
    },
  },
  {
    title: 'each turn of an author is granted once, also to tabs that ask at the same time',
    async run(disk) {
      const [a, b] = [await disk.open(), await disk.open()]
      const granted = await Promise.all([a.claimTurn('ann', 0), b.claimTurn('ann', 0)])
      equal(granted.sort(), [false, true])
      equal(
        [await a.claimTurn('ann', 2), await a.claimTurn('bob', 1), await b.claimTurn('ann', 1)],
        [false, false, true],
      )
      equal((await Tab.open(disk)).replica.clock.size, 0)
    },
  },
  {
    title: 'what a page left on a disk that has lost its earlier updates deletes none of those',
    async run(disk) {
      const [ann, elsewhere] = [new Writer('ann'), emptyReplica()]
      ann.set(elsewhere, { x: 'acknowledged' }, 1)
      const page = joined(elsewhere)
      const left = [ann.set(page, { y: '1' }, 2), ann.set(page, { y: '2' }, 3)]
      const tab = await Tab.open(disk)
      await tab.exchange(left)
      await tab.exchange(left)
      const all = joined(elsewhere, tab.replica)
      equal([valuesOf(all, 'x'), valuesOf(all, 'y')], [['acknowledged'], ['2']])
    },
  },
  {
    title: 'large values, and many, come back as they were',
    async run(disk) {
      const tab = await Tab.open(disk)
      const ann = new Writer('ann')
      const many = Array.from({ length: 500 }, (_, i) => [`key ${i}`, `${i}`.repeat(i)])
      ann.set(tab.replica, { ...Object.fromEntries(many), long: 'é'.repeat(32_000) }, 5)
      await tab.exchange()
      const other = await Tab.open(disk)
      equal(contentOf(other.replica), contentOf(tab.replica))
    },
  },
]
