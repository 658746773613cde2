/** What the pages of a week of nights write. Each value is written once, so the checker can follow it. */
import { ComityError } from '../../../src/client/errors.js'
import { editKey } from '../../../src/client/store/edit.js'
import { transactionOpsMax } from '../../../src/machine/store/limits.js'
import { deletionsMax } from '../../../src/machine/store/origins.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { World } from '../../../src/simulation/doubles/world.js'
import type { SimPage } from '../../../src/simulation/page.js'
import { boxPrefix } from '../checkers/edits.js'
import { type LastingChecker, ownPrefix, sumCounter } from '../checkers/lasting.js'

/** Most additions to the counter. Each adds its own bit of a safe integer. */
const bitsMax = 50
/** The keys of one flood: more than a machine remembers deletions. */
const floodKeys = deletionsMax + 76
const floodPrefix = 'flood '
const kinds = ['own', 'own', 'set', 'set', 'fenced', 'fenced', 'delete', 'drop', 'move', 'transact', 'count'] as const
const editKinds = ['edit', 'edit', 'edit', 'update'] as const
/** The keys that edits and updates change: so many that some have a conflict in a week, and some have none. */
const boxes = 8

type Kind = (typeof kinds)[number] | (typeof editKinds)[number] | 'flood'

export class NightWrites {
  /** Set when the week is over. Pages then write no more. */
  isOver = false
  readonly #world: World
  readonly #checker: LastingChecker
  readonly #prng: Prng
  readonly #hasEdits: boolean
  #writes = 0
  #bits = 0

  constructor(world: World, checker: LastingChecker, prng: Prng, hasEdits: boolean) {
    this.#hasEdits = hasEdits
    this.#world = world
    this.#checker = checker
    this.#prng = prng
  }

  /** A few writes, with pauses. */
  async work(page: SimPage): Promise<void> {
    if (this.#hasEdits && !this.isOver) void this.write(page, this.#prng.pick(editKinds))
    for (let count = this.#prng.integer(0, 4); count > 0 && !this.isOver; count--) {
      await this.write(page, this.#prng.pick(kinds))
      await page.thread.sleep(this.#prng.between(0, 400))
    }
  }

  /** One write of that kind. An error that the docs do not name is a violation. */
  write(page: SimPage, kind: Kind): Promise<void> {
    return this.#write(page, kind).catch((error: unknown) => {
      const codes = [
        'outcome-unknown',
        'lock-lost',
        'stale-fence',
        ...(page.room.status === 'left' ? ['room-left'] : []),
      ]
      const isExpected = error instanceof ComityError && codes.includes(error.code)
      if (!isExpected) this.#world.convict('uncaught', `${page.thread.name}: ${String(error)}`)
    })
  }

  async #write(page: SimPage, kind: Kind): Promise<void> {
    const { room, thread } = page
    const { store, locks } = room
    const checker = this.#checker
    const value = `${thread.name}#${++this.#writes}`
    const key = `key ${this.#prng.integer(1, 6)}`
    const rule = { merge: this.#writes % 2 === 0 ? 'keys' : 'store' } as const
    switch (kind) {
      case 'own':
        return checker.follow(page, [ownPrefix + value], value, store.set(ownPrefix + value, value))
      case 'set':
        return checker.follow(page, [key], value, store.set(key, value))
      case 'fenced':
        return locks.request(key, async (fence) => {
          checker.granted(key, fence.token)
          await checker.follow(page, [key], value, store.set(key, value, { fence }))
          await thread.sleep(this.#prng.pick([0, 0, 3_000]))
        })
      case 'delete':
        return checker.follow(page, [key], null, store.delete(key))
      case 'drop':
      case 'move': {
        const own = await store.entries(ownPrefix)
        if (own.length === 0) return
        const old = this.#prng.pick(own).key
        if (kind === 'drop') return checker.follow(page, [old], null, store.delete(old))
        const moved = store.transact({ then: [{ delete: old }, { set: key, value }] }, rule)
        return void (await Promise.all([
          checker.follow(page, [old], null, moved),
          checker.follow(page, [key], value, moved),
        ]))
      }
      case 'transact': {
        const keys = ['left', 'right']
        if (this.#prng.chance(0.25))
          return checker.follow(page, keys, null, store.transact({ then: keys.map((one) => ({ delete: one })) }, rule))
        return checker.follow(page, keys, value, store.transact({ then: keys.map((set) => ({ set, value })) }, rule))
      }
      case 'count': {
        if (this.#bits >= bitsMax) return
        const bit = 2 ** this.#bits++
        await room.counter(sumCounter).add(bit)
        return checker.added(bit)
      }
      case 'update': {
        const box = boxPrefix + this.#prng.integer(1, boxes)
        await store.update<string>(box, (text = '') => `${text}<${value}>`)
        return checker.edited(box, `<${value}>`)
      }
      case 'edit':
        return this.#edit(page, value)
      case 'flood':
        return this.#flood(page, value)
    }
  }

  /** Types two words into a box, with pauses in which a fault may come. */
  async #edit({ room, thread }: SimPage, value: string): Promise<void> {
    const box = boxPrefix + this.#prng.integer(1, boxes)
    const edit = editKey<string>(room.store, box)
    const words = [`<${value}a>`, `<${value}b>`]
    for (const word of words) {
      edit.update((text = '') => text + word)
      await thread.sleep(this.#prng.pick([0, 100, 1_500]))
    }
    // `leave()` finishes an edit, which then ignores the next word.
    if (room.status !== 'left' && (await edit.finish())) for (const word of words) this.#checker.edited(box, word)
  }

  /**
   * Deletes a few ordinary keys, and then so many others that the machine forgets the first ones: those
   * of an earlier flood, or new ones. Or it only writes the keys of a flood.
   */
  async #flood(page: SimPage, value: string): Promise<void> {
    const { store } = page.room
    const checker = this.#checker
    const inTransactions = async (keys: readonly string[], text: string | null): Promise<void> => {
      for (let at = 0; at < keys.length; at += transactionOpsMax) {
        const part = keys.slice(at, at + transactionOpsMax)
        const then = part.map((key) => (text === null ? { delete: key } : { set: key, value: text }))
        await checker.follow(page, part, text, store.transact({ then }, { merge: 'store' }))
      }
    }
    const present = (await store.entries('')).map(({ key }) => key)
    let keys = present.filter((key) => key.startsWith(floodPrefix))
    checker.flooded()
    if (keys.length < floodKeys) {
      keys = Array.from({ length: floodKeys }, (_, i) => floodPrefix + i)
      await inTransactions(keys, value)
      if (this.#prng.chance(0.3)) return
    }
    for (const key of present.filter((one) => /^(key|own) /.test(one) && this.#prng.chance(0.6)))
      await checker.follow(page, [key], null, store.delete(key))
    await inTransactions(keys, null)
  }
}
