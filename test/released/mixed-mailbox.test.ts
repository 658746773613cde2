import { describe, expect, it } from 'vitest'
import { Doc } from 'yjs'
import { importRelease } from '../../bench/release.js'
import type { Room } from '../../src/index.js'
import { keysOf, unseal } from '../../src/mailbox/copies/seal.js'
import { type MailboxOptions, mailbox, observeMailbox } from '../../src/mailbox/index.js'
import { World } from '../../src/simulation/doubles/world.js'
import { keepVersions } from '../../src/versions/index.js'
import { ComityProvider } from '../../src/yjs/index.js'
import { everyNth } from '../thorough.js'
import { isInHistory, previousRelease, type Release } from './builds.js'
import { MixedRoom, peerFiles, today } from './mixed-room.js'
import { photo, rules } from './stored-mailbox.js'

const present = { ...today, ComityProvider, mailbox, observeMailbox }
type Code = typeof present

/** A room in which each person chooses the code of each visit. A person keeps one browser. */
function openRoom(seed: string) {
  const world = new World(seed)
  const stage = new MixedRoom(world, 10)
  let pages = 0

  async function until(holds: () => boolean): Promise<void> {
    for (const end = world.now + 60_000; !holds(); await world.run(50))
      if (world.now > end) throw new Error(`not within a minute: ${holds}`)
  }

  async function done<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false
    void Promise.allSettled([promise]).then(() => {
      isSettled = true
    })
    await until(() => isSettled)
    return promise
  }

  async function enter(code: Code, user: string, box?: MailboxOptions) {
    const options = {
      signaling: 'ws://localhost/signal',
      mailbox: code.mailbox('/signal', box),
    } as const
    // The server and the browser have noticed by then that the last page is dead.
    await world.run(3_000)
    const page = stage.open(code, user, `${user} ${++pages}`, options)
    const room = await done(page.joined)
    const [provider, game] = [new code.ComityProvider(room, 'notes', new Doc()), code.replicate(room, 'chess', rules)]
    const [text, last] = [provider.doc.getText(), room.variable('last')]
    await done(Promise.all([provider.loaded, game.loaded, last.loaded]))
    const status = code.observeMailbox(room)
    return {
      room,
      status,
      text,
      /** Adds the word to each kind of state. Resolves with the number of all words. */
      async add(word: string): Promise<number> {
        await done(room.store.set(`word/${word}`, 1))
        await done(game.dispatch(word))
        await done(last.set(word))
        text.insert(text.length, word)
        const count = await done(room.counter('words').add(1))
        await world.run(1_000)
        await until(() => room.unsaved.current === 0 && status.current.state === 'current')
        return count
      },
      /** The words have to be letters in alphabetical order. */
      async expectToHave(words: readonly string[], moves = words): Promise<void> {
        const keys = (await done(room.store.entries('word/'))).map(({ key }) => key.slice('word/'.length))
        expect([keys, game.current, text.toString(), last.current]).toEqual([
          words,
          moves,
          words.join(''),
          words.at(-1),
        ])
        expect([room.unmerged.current, status.current.error]).toEqual([[], undefined])
      },
      kill(): void {
        page.thread.die()
        provider.destroy()
      },
    }
  }

  const copies = (): number[] => [...stage.mailbox.boxes.values()].map(({ size }) => size)
  return { enter, copies, world, stage, until, done }
}

/** In one bundle, since an entry finds only the peers of its own copy of the core. */
function loadCode(release: Release): Promise<Code> {
  return importRelease<Code>(release, [...peerFiles, 'src/mailbox/index.ts', 'src/yjs/index.ts'])
}

describe.each([previousRelease].filter(isInHistory))("pages of %s and today's", (release) => {
  let loaded: Promise<Code> | undefined
  const codes = async (first: string): Promise<readonly [Code, Code]> => {
    loaded ??= loadCode(release)
    return first === 'older' ? [await loaded, present] : [present, await loaded]
  }

  it.each(everyNth(['older', 'newer'], 2))(
    '[X1][X3] take turns in one box, which the %s page has begun',
    async (first) => {
      const [one, other] = await codes(first)
      const { enter, copies } = openRoom(`turns ${first}`)
      // At the end two browsers return with the code that they did not have before.
      const visits = [
        [one, 'ann'],
        [other, 'ben'],
        [one, 'ann'],
        [other, 'cat'],
        [one, 'dan'],
        [other, 'ann'],
        [one, 'ben'],
      ] as const
      const words = [...'abcdefg']
      for (const [i, [code, user]] of visits.entries()) {
        const page = await enter(code, user, { changes: false })
        await page.expectToHave(words.slice(0, i))
        expect(await page.add(words[i] as string)).toBe(i + 1)
        page.kill()
        expect(copies()).toEqual([1])
      }
    },
  )

  for (const first of everyNth(['older', 'newer'], 2))
    it(`[X11] send changes that rest on each other's, after the ${first} page has sent the base`, async () => {
      const [one, other] = await codes(first)
      const { enter, done, stage } = openRoom(`changes ${first}`)
      const words = [...'abcd']
      for (const [i, user] of ['ann', 'ben', 'cat', 'ann'].entries()) {
        const page = await enter(i === 0 || i === 2 ? one : other, user, { changes: true })
        if (i === 0) await done(page.room.store.set('photo', photo))
        expect((await done(page.room.store.get('photo')))?.value).toEqual(photo)
        await page.expectToHave(words.slice(0, i))
        await page.add(words[i] as string)
        page.kill()
      }
      const versions = [...stage.mailbox.boxes.values()].flatMap((box) => [...box.values()].map(([version]) => version))
      expect([new Set(versions), versions.length > 1]).toEqual([new Set([2]), true])
    })

  it("[X7] the older page counts on from today's saved change, so a copy that it sends late cannot pass that", async () => {
    const [older] = await codes('older')
    const { enter, done, stage } = openRoom('generations')
    const generations: number[] = []
    for (const [i, code] of [present, older].entries()) {
      const page = await enter(code, `user ${i}`, { changes: true })
      if (i === 0) await done(page.room.store.set('photo', photo))
      await page.add('a')
      page.kill()
      const { key } = await keysOf(page.room.name)
      const copies = [...stage.mailbox.boxes.values()].flatMap((box) => [...box.values()])
      const opened = await Promise.all(copies.map((bytes) => unseal(bytes, key)))
      generations.push(Math.max(...opened.map((one) => Reflect.get(Object(one), 'generation') ?? 0)))
    }
    const [ofToday = 0, ofOlder = 0] = generations
    expect(ofOlder).toBeGreaterThan(ofToday)
    expect(ofOlder - ofToday).toBeLessThan(100)
  })

  it.each(everyNth(['older', 'newer'], 2))(
    '[X4] are online together, with the %s page first, and leave all in the box',
    async (first) => {
      const [one, other] = await codes(first)
      const { enter } = openRoom(`together ${first}`)
      const [ann, ben] = [await enter(one, 'ann'), await enter(other, 'ben')]
      expect([await ann.add('a'), await ben.add('b'), await ann.add('c'), await ben.add('d')]).toEqual([1, 2, 3, 4])
      for (const page of [ann, ben]) await page.expectToHave([...'abcd'])
      for (const page of [ann, ben]) page.kill()
      for (const [i, code] of [one, other].entries()) {
        const page = await enter(code, `newcomer ${i}`)
        await page.expectToHave([...'abcde'].slice(0, 4 + i))
        expect(await page.add('ef'.charAt(i))).toBe(5 + i)
        page.kill()
      }
    },
  )

  it.each(everyNth(['older', 'newer'], 2, 1))(
    '[S1][R2] return beside the %s page, which has worked meanwhile',
    async (first) => {
      const [one, other] = await codes(first)
      const { enter } = openRoom(`return ${first}`)
      const ben = await enter(one, 'ben')
      const words: string[] = []
      for (const [his, hers] of [
        ['a', 'b'],
        ['c', 'd'],
        ['e', 'f'],
      ] as const) {
        await ben.add(his)
        const ann = await enter(other, 'ann')
        expect(await ann.add(hers)).toBe(words.push(his, hers))
        for (const page of [ann, ben]) await page.expectToHave(words)
        ann.kill()
      }
    },
  )

  const partings = ['older', 'newer'].flatMap((first) => ['ann', 'ben'].map((absent) => [first, absent] as const))
  it.each(everyNth(partings, 4))(
    '[X9][X10] settle in one room, if the %s page leads and %s goes offline',
    async (first, absent) => {
      const { world, stage, until, done } = openRoom(`witness ${first} ${absent}`)
      const rooms: Room[] = []
      for (const [i, code] of (await codes(first)).entries()) {
        const user = i === 0 ? 'ann' : 'ben'
        const options = {
          signaling: 'ws://localhost/signal',
          mailbox: code.mailbox('/signal'),
        } as const
        const room = await done(stage.open(code, user, user, options).joined)
        await done(room.store.set(`before/${user}`, 1))
        rooms.push(room)
      }
      await world.run(3_000)
      stage.internet.setLine(absent, 'offline')
      stage.cutOff(absent)
      const writes = rooms.map(({ store, user }) => store.set(`apart/${user}`, 1).then(() => `apart/${user}`))
      const outcomes = Promise.allSettled(writes)
      await done(writes[first === 'newer' ? 0 : 1] as Promise<string>)
      await world.run(15_000)
      stage.internet.setLine(absent, 'up')
      stage.cutOff(null)
      const written = (await done(outcomes)).flatMap((one) => (one.status === 'fulfilled' ? one.value : []))
      await until(() => rooms.every(({ members, status }) => status === 'ready' && members.current.length === 2))
      await world.run(5_000)
      for (const [i, room] of rooms.entries()) {
        const keys = (await done(room.store.entries(''))).map(({ key }) => key)
        expect(keys).toEqual(expect.arrayContaining(['before/ann', 'before/ben', ...written]))
        expect([await done(room.counter('n').add(1)), room.unmerged.current]).toEqual([i + 1, []])
      }
    },
  )
})

describe.each((['0.16.0'] as const).filter(isInHistory))('[F5] a page of %s', (release) => {
  const lasting = { parties: 2, count: 'users', timeout: Infinity, lasting: true } as const
  let loaded: Promise<Code> | undefined

  async function table(seed: string) {
    loaded ??= loadCode(release)
    const { world, stage, done, until } = openRoom(seed)
    let pages = 0
    const open = async (code: Code, user: string) => {
      await world.run(3_000)
      const four = {
        defaults: '2027-02',
        signaling: 'ws://localhost/signal',
        mailbox: code.mailbox('/signal'),
      } as const
      return stage.open(code, user, `${user} ${++pages}`, four)
    }
    return { older: await loaded, open, world, stage, done, until }
  }

  it.each([
    ['the room', true],
    ['its box', false],
  ])('is told by name when it opens %s, and destroys nothing', async (_, isOnline) => {
    const { older, open, world, stage, done, until } = await table(`lasting ${isOnline}`)
    const first = await open(present, 'ann')
    const ann = await done(first.joined)
    ann
      .barrier('match', lasting)
      .wait({ value: 'rock' })
      .catch(() => {})
    await until(() => ann.unsaved.current === 0 && observeMailbox(ann).current.state === 'current')
    if (!isOnline) first.thread.die()
    const copies = () => [...stage.mailbox.boxes.values()].flatMap((box) => [...box.keys()])
    const [before, old] = [copies(), await open(older, 'ben')]
    const told = old.joined.then(
      (room) =>
        until(() => Boolean(older.observeMailbox(room).current.error)).then(
          () => older.observeMailbox(room).current.error,
        ),
      (error: unknown) => error,
    )
    expect(await done(told)).toMatchObject({ name: 'IncompatiblePeerError' })
    await world.run(20_000)
    expect(copies()).toEqual(expect.arrayContaining(before))
    for (const page of [first, old]) page.thread.die()
    const ben = await done((await open(present, 'ben')).joined)
    const { values } = await done(ben.barrier('match', lasting).wait({ value: 'paper' }))
    expect([...values.values()]).toEqual(['rock', 'paper'])
  })
})

describe.each([previousRelease].filter(isInHistory))('a page of %s that files no versions', (release) => {
  it('deletes everything, and the last version returns for both releases', async () => {
    const older = await loadCode(release)
    const { enter, done } = openRoom('versions')
    const ann = await enter(present, 'ann')
    await ann.add('a')
    await done(keepVersions(ann.room).save())
    ann.kill()

    const ben = await enter(older, 'ben')
    await ben.expectToHave(['a'])
    await done(Promise.all([ben.room.store.delete('word/a'), ben.room.variable('last').delete()]))
    ben.text.delete(0, 1)
    await ben.add('junk')
    ben.kill()

    const cat = await enter(present, 'cat')
    expect(cat.text.toString()).toBe('junk')
    const versions = keepVersions(cat.room)
    await done(versions.restore((await done(versions.list())).at(-1)?.id ?? ''))
    cat.kill()
    const again = await enter(older, 'ben')
    await again.expectToHave(['a'], ['a', 'junk'])
  })
})
