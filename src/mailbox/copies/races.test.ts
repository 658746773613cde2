import { describe, expect, it, onTestFinished } from 'vitest'
import { seedCrypto } from '../../../test/simulation/doubles/seeded-crypto.js'
import { everyNth } from '../../../test/thorough.js'
import type { Clock } from '../../shared/instant.js'
import type { MailboxStorage } from '../../shared/mailbox.js'
import { Prng } from '../../simulation/doubles/prng.js'
import { World } from '../../simulation/doubles/world.js'
import { MailboxError } from '../error.js'
import { noCache } from '../storage/cache.js'
import { Box } from './box.js'
import { Listing, type Opened, sizes } from './listing.js'
import { type Outgoing, Packer } from './packer.js'
import { type Content, keysOf } from './seal.js'

const keys = keysOf('trip')
const day = 86_400_000
const wordsOf = ({ letter }: Content) => new TextDecoder().decode(letter).split(' ')

/** A box whose rooms are sets of words. After each step it checks that a newcomer would get each saved word. */
function openBox(seed: string, changed: Partial<typeof sizes> = {}) {
  const [world, usual] = [new World(seed), { ...sizes }]
  const restore = seedCrypto(world.prng.fork('crypto'))
  Object.assign(sizes, { whole: 0 }, changed)
  onTestFinished(() => {
    restore()
    Object.assign(sizes, usual)
  })
  const outside = <T>(work: Promise<T>): Promise<T> => {
    world.waitFor(work)
    return new Promise((resolve) => world.after(0, 'has sealed or opened', () => resolve(work)))
  }
  const packer = new Packer({ outside }, keys)
  const [stored, saved, lost] = [new Map<string, Opened>(), new Set<string>(), new Set<string>()]
  const check = () => {
    const heads = [...new Listing(stored).heads.values()].filter((head) => typeof head !== 'string')
    const words = new Set(heads.flatMap(({ content }) => wordsOf(content)))
    for (const word of saved) if (!words.has(word)) lost.add(word.slice(0, 12))
  }
  const remove = (id: string) => stored.delete(id) && check()
  /** A test replaces these. */
  const steps = {
    list: async () => [...stored.keys()],
    store: async (_replaces: string[]) => {},
    remove: async (id: string): Promise<unknown> => remove(id),
  }
  const storage: MailboxStorage = {
    list: () => steps.list(),
    get: async (_box, id) => stored.get(id)?.bytes,
    async put(_box, id, bytes, replaces) {
      const opened = (await packer.open(bytes)) as Opened
      await steps.store(replaces)
      await packer.join(new Map(stored).set(id, opened))
      stored.set(id, opened)
      check()
      for (const old of replaces) await steps.remove(old)
    },
  }

  /** A page. It has the words of the copies that it has taken, and its own. */
  function open(browser: string, listsAtOnce = true) {
    const page = { days: 0 }
    const now = () => ({ monotonic: world.now, wall: world.now + page.days * day })
    const clock = { now, after: (ms: number, run: () => void) => world.after(ms, 'pause', run) } as unknown as Clock
    const box = new Box({ storage, cache: noCache, outside, listsAtOnce }, keys, clock, () => {}, true)
    const [words, had] = [new Set<string>(), new Set<string>()]
    async function take() {
      await box.read()
      for (const { id, content } of box.sound) {
        had.add(id)
        for (const word of wordsOf(content)) words.add(word)
      }
    }
    /** Adds a word of about that many sealed bytes. */
    async function seal(bytes = 10, isTidying = false) {
      words.add(`${browser}:${world.prng.text(Math.ceil(1.5 * bytes))}`)
      const letter = new TextEncoder().encode([...words].sort().join(' '))
      const copy = await box.seal({ stamp: '', letter, documents: [] }, { had: [...had], browser, isTidying })
      return { copy, needless: [...had], has: [...words] }
    }
    async function send({ copy, needless, has }: { copy: Outgoing; needless: string[]; has: string[] }) {
      had.add(copy.id)
      await box.put(copy, needless)
      await box.read()
      const isSaved = await box.confirm(copy, () => box.read())
      if (isSaved) for (const word of has) saved.add(word)
      check()
      return isSaved
    }
    const write = async (bytes?: number) => send(await seal(bytes))
    /** A week later the next copy is whole. */
    const rewrite = () => {
      page.days += 8
      return write()
    }
    return { page, box, take, seal, send, write, rewrite }
  }

  async function run(story: () => Promise<unknown>) {
    let isOver = false
    const told = story().finally(() => {
      isOver = true
    })
    told.catch(() => {})
    await world.run(day, () => isOver)
    expect(isOver).toBe(true)
    await told
    expect([...lost]).toEqual([])
  }

  /** Ann has saved a base. */
  async function found() {
    const ann = open('ann')
    await ann.take()
    await ann.write(3_000)
    return { ann, base: [...stored.keys()][0] as string }
  }

  return { world, stored, saved, steps, remove, open, run, found }
}

describe('[X11] two pages race', () => {
  it('[X7] the first change of a box does not pass a copy that was saved meanwhile', () => {
    const { open, run } = openBox('first change', { whole: 1_000 })
    return run(async () => {
      const [ann, ben] = [open('ann'), open('ben')]
      for (const page of [ann, ben]) await page.take()
      const [his, hers] = [await ben.seal(), await ann.seal(3_000)]
      await ben.send(his)
      await ann.send(hers)
      expect(ann.box.ranked.map(({ id }) => id)).toEqual([his.copy.id, hers.copy.id])
    })
  })

  it('a base stays for a change that was saved before its end', () => {
    const { open, run, found, stored } = openBox('stays')
    return run(async () => {
      const [{ ann, base }, ben] = [await found(), open('ben')]
      await ben.take()
      expect([await ben.write(), await ann.rewrite(), await ann.write(), await ann.write()]).not.toContain(false)
      expect(stored.has(base)).toBe(true)
      await ann.take()
      for (let i = 0; i < 3; i++) await ann.write()
      expect(stored.has(base)).toBe(false)
    })
  })

  it('a change after the end of its base is not saved, and takes no copy with it', () => {
    const { open, run, found, steps, remove } = openBox('late')
    return run(async () => {
      const [{ ann, base }, ben, cat, dan] = [await found(), open('ben'), open('cat'), open('dan')]
      await cat.box.read()
      await cat.write()
      await ben.take()
      const late = await ben.seal()
      steps.remove = async (id) => id === base || remove(id)
      await ann.rewrite()
      await ann.write()
      const isSaved = await ben.send(late)
      await dan.box.read()
      await dan.write()
      remove(base)
      expect(isSaved).toBe(false)
    })
  })

  it('the end of a base stays in the box as long as that base', () => {
    const { open, run, found, steps, remove } = openBox('last word')
    return run(async () => {
      const [{ ann, base }, ben] = [await found(), open('ben')]
      await ben.take()
      const late = await ben.seal()
      steps.remove = async (id) => id === base || remove(id)
      for (let i = 0; i < 3; i++) await ann.rewrite()
      expect(await ben.send(late)).toBe(false)
    })
  })

  it('a list that is not of one instant proves nothing alone', () => {
    const { open, run, found, steps, stored } = openBox('slow list')
    return run(async () => {
      const [{ ann, base }, ben] = [await found(), open('ben', false)]
      await ben.take()
      const late = await ben.seal()
      for (let i = 0; i < 3; i++) await ann.rewrite()
      // This list has passed the base before its removal, and each of Ann's copies before its arrival.
      const lists = [[base, late.copy.id]]
      steps.list = async () => lists.pop() ?? [...stored.keys()]
      expect(await ben.send(late)).toBe(false)
    })
  })

  it('a change whose base such a list has missed stays', () => {
    const { open, run, found, steps, stored } = openBox('missed')
    return run(async () => {
      const [{ ann, base }, cat, dan] = [await found(), open('cat'), open('dan', false)]
      await ann.write()
      await cat.box.read()
      await cat.write()
      steps.list = async () => [...stored.keys()].filter((id) => id !== base)
      await dan.box.read()
      steps.list = async () => [...stored.keys()]
      expect(await dan.write()).toBe(true)
    })
  })

  it('after two misses the copy is whole, and is saved', () => {
    const { open, run, found } = openBox('misses')
    return run(async () => {
      const [{ ann }, ben] = [await found(), open('ben')]
      const results = []
      for (let i = 0; i < 3; i++) {
        ben.page.days = ann.page.days
        await ben.take()
        const change = await ben.seal()
        await ann.rewrite()
        results.push(await ben.send(change))
      }
      expect(results).toEqual([false, false, true])
    })
  })

  it("another browser's parts stay during its upload, and those of broken uploads go", () => {
    const { open, run, found, steps, stored } = openBox('parts', { copy: 5_000 })
    return run(async () => {
      const [{ ann }, ben] = [await found(), open('ben')]
      const beforeThirdPut = (act: () => Promise<unknown>) => {
        let puts = 0
        steps.store = async () => void (++puts === 3 && (await act()))
      }
      await ben.take()
      beforeThirdPut(() => ben.write().then(() => ben.write()))
      expect(await ann.write(12_000)).toBe(true)
      const { size } = stored
      for (let i = 0; i < 6; i++) {
        beforeThirdPut(() => Promise.reject(new MailboxError('unreachable', 'cut')))
        await expect(ann.write(i === 0 ? 12_000 : 10)).rejects.toThrow('cut')
        await ann.box.read()
      }
      expect(stored.size).toBeLessThan(size + 6)
    })
  })

  it('a box that is full of bases takes a whole copy in place of one that it has', () => {
    const { open, run, steps, stored } = openBox('full')
    return run(async () => {
      const [ann, ben, cat] = [open('ann'), open('ben'), open('cat')]
      for (const page of [ann, ben, cat]) await page.box.read().then(() => page.write(3_000))
      steps.store = async (replaces) => {
        if (stored.size >= 3 && !replaces.some((id) => stored.has(id))) throw new MailboxError('limit', 'copies=3')
      }
      await expect(cat.write()).rejects.toThrow('copies=3')
      expect([await cat.write(), stored.size]).toEqual([true, 3])
    })
  })
})

const seeds = Array.from({ length: 60 }, (_, i) => i + 1)

it.each(everyNth(seeds, 20))('[X11] three pages race on a storage that is not atomic: seed %i', (seed) => {
  const prng = new Prng(`race ${seed}`)
  const small = { whole: prng.pick([0, 0, 300]), base: prng.pick([0, 400, 600]), copy: prng.pick([2_000, 1e6]) }
  const { world, stored, saved, steps, remove, open, run } = openBox(`race ${seed}`, small)
  const pause = async () => {
    await new Promise<void>((resolve) => world.after(prng.pick([0, 0, 0, 1, 1, 3, 10, 100]), 'step', resolve))
    if (prng.chance(0.02)) throw new MailboxError('unreachable', 'cut')
  }
  // As in an object store, neither a list nor a put is one step.
  steps.list = async () => {
    const first = await pause().then(() => [...stored.keys()].filter((id) => id < '8'))
    return pause().then(() => [...first, ...[...stored.keys()].filter((id) => id >= '8')])
  }
  steps.store = pause
  steps.remove = (id) => pause().then(() => remove(id))
  async function visit(name: string) {
    const page = open(name, false)
    await page.take()
    for (let count = prng.integer(1, 5); count > 0; count--) {
      const isSaved = await (prng.chance(0.15) ? page.rewrite() : page.write(prng.pick([10, 10, 300])))
      if (!isSaved) await page.take()
    }
  }
  async function person(name: string) {
    for (let i = 0; i < 4; i++) await visit(name).catch((error) => expect(error).toBeInstanceOf(MailboxError))
  }
  return run(async () => {
    await Promise.all(['ann', 'ben', 'cat'].map(person))
    expect(saved.size).toBeGreaterThan(10)
  })
})
