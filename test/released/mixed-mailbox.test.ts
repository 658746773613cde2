import { describe, expect, it } from 'vitest'
import { Doc } from 'yjs'
import { importRelease } from '../../bench/release.js'
import type { Room } from '../../src/index.js'
import { contentOfNote } from '../../src/mailbox/copies/notes.js'
import { idOf, keysOf, seal } from '../../src/mailbox/copies/seal.js'
import { type MailboxOptions, mailbox, observeMailbox } from '../../src/mailbox/index.js'
import { World } from '../../src/simulation/doubles/world.js'
import { keepVersions } from '../../src/versions/index.js'
import { ComityProvider } from '../../src/yjs/index.js'
import { everyNth } from '../thorough.js'
import { isDue, isInHistory, oldestLive, type Release, releasesFrom } from './builds.js'
import { MixedRoom, peerFiles, today } from './mixed-room.js'
import { photo, rules } from './stored-mailbox.js'

const present = { ...today, ComityProvider, mailbox, observeMailbox }
type Code = typeof present & { readonly isOf011?: boolean }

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
      // The code of 0.11.0 has only this one.
      defaults: (code.isOf011 ? '2027-01' : '2027-02') as '2027-02',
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
async function loadCode(release: Release): Promise<Code> {
  const code = await importRelease<Code>(release, [...peerFiles, 'src/mailbox/index.ts', 'src/yjs/index.ts'])
  return { ...code, isOf011: release === '0.11.0' }
}

describe.each(releasesFrom(oldestLive).filter(isDue).filter(isInHistory))("pages of %s and today's", (release) => {
  let loaded: Promise<Code> | undefined
  const codes = async (first: string): Promise<readonly [Code, Code]> => {
    loaded ??= loadCode(release)
    return first === 'older' ? [await loaded, present] : [present, await loaded]
  }

  it.each(['older', 'newer'])('[X1][X3] take turns in one box, which the %s page has begun', async (first) => {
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
  })

  for (const first of ['older', 'newer'])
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

  it.each(['older', 'newer'])(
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

  it.each(['older', 'newer'])('[S1][R2] return beside the %s page, which has worked meanwhile', async (first) => {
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
  })

  const partings = ['older', 'newer'].flatMap((first) => ['ann', 'ben'].map((absent) => [first, absent] as const))
  it.each(everyNth(partings, 2))(
    '[X9][X10] settle in one room, if the %s page leads and %s goes offline',
    async (first, absent) => {
      const { world, stage, until, done } = openRoom(`witness ${first} ${absent}`)
      const rooms: Room[] = []
      for (const [i, code] of (await codes(first)).entries()) {
        const user = i === 0 ? 'ann' : 'ben'
        const options = {
          defaults: '2027-02',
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

describe.runIf(isInHistory('0.11.0'))('a page of 0.11.0', () => {
  it.each(['changes', 'a note'])(
    '[X1][X11] destroys nothing in a box with %s, and its work is merged',
    async (what) => {
      const [older, { enter, done, world, stage }] = [await loadCode('0.11.0'), openRoom(what)]
      const first = await enter(older, 'ann')
      await done(first.room.store.set('photo', photo))
      await first.add('a')
      first.kill()
      const ben = await enter(present, 'ben', { changes: what === 'changes' })
      await ben.expectToHave(['a'])
      await ben.add('b')
      await ben.add('c')
      ben.kill()
      const [box = new Map<string, Uint8Array>()] = stage.mailbox.boxes.values()
      if (what === 'a note') {
        const { key } = await keysOf(ben.room.name)
        const bytes = (await seal(contentOfNote({ browser: 'another', at: 0 }), key)) as Uint8Array
        box.set(await idOf(bytes), bytes)
      }
      const unread = [...box.keys()]

      const ann = await enter(older, 'ann')
      await done(ann.room.store.set('more', 1))
      await world.run(10_000)
      expect(ann.status.current.error?.name).toBe('IncompatiblePeerError')
      expect([...box.keys()]).toEqual([...unread, expect.any(String)])
      ann.kill()
      const { room } = await enter(present, 'cat')
      const entries = await done(room.store.entries(''))
      expect(entries.map(({ key }) => key)).toEqual(expect.arrayContaining(['more', 'photo', 'word/b', 'word/c']))
    },
  )

  it('[X7][X11] never leads a box with changes, however many copies it sends', async () => {
    const [older, { enter, done, until, world }] = [await loadCode('0.11.0'), openRoom('cached')]
    const book = ({ room }: { room: Room }) => done(room.store.compareAndSet('seat', { revision: 0 }, room.user))
    const first = await enter(older, 'ann')
    await done(first.room.store.set('photo', photo))
    await first.add('a')
    first.kill()
    const cat = await enter(present, 'cat', { changes: true })
    expect(await book(cat)).toBe(true)
    await until(() => cat.room.unsaved.current === 0 && cat.status.current.state === 'current')
    cat.kill()

    const ann = await enter(older, 'ann')
    expect(await book(ann)).toBe(true)
    for (let i = 0; i < 5; i++) await done(ann.room.store.set('more', i)).then(() => world.run(10_000))
    ann.kill()
    const { room } = await enter(present, 'cat', { changes: true })
    await world.run(10_000)
    const entries = await done(Promise.all(['seat', 'more'].map((key) => room.store.get(key))))
    expect(entries.map((entry) => entry?.value)).toEqual(['cat', 4])
    expect(room.unmerged.current).toMatchObject([{ key: 'seat', value: 'ann' }])
  })
})

describe.runIf(isInHistory('0.12.0'))("[F5][S19] a page of 0.12.0 at today's barrier", () => {
  const lasting = { parties: 2, count: 'users', timeout: Infinity, lasting: true } as const
  let loaded: Promise<Code> | undefined

  async function table(seed: string) {
    loaded ??= loadCode('0.12.0')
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
  ])('is told by name when it opens %s with the option, and destroys nothing', async (_, isOnline) => {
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

  it('[X7] never leads a box with the option, also if it has the room on its disk', async () => {
    const { older, open, world, done, until } = await table('cached')
    const visit = async <T>(code: Code, user: string, work: (room: Room) => Promise<T>): Promise<T> => {
      const page = await open(code, user)
      const room = await done(page.joined)
      const result = await work(room)
      await world.run(10_000)
      page.thread.die()
      return result
    }
    const book = (room: Room) => done(room.store.compareAndSet('seat', { revision: 0 }, room.user))
    await visit(older, 'ben', (room) => done(room.store.set('first', 1)))
    await visit(present, 'ann', async (room) => {
      const match = room.barrier('match', lasting)
      match.wait({ value: 'rock' }).catch(() => {})
      await until(() => match.observe().current.parties.length > 0)
      expect(await book(room)).toBe(true)
    })
    await visit(older, 'ben', (room) => book(room).then(() => done(room.store.set('more', 1))))
    for (const user of ['ann', 'cat'])
      await visit(present, user, async (room) => {
        await world.run(10_000)
        const entries = await done(Promise.all(['seat', 'more'].map((key) => room.store.get(key))))
        expect(entries.map((entry) => entry?.value)).toEqual(['ann', 1])
        expect(room.unmerged.current).toMatchObject(user === 'ann' ? [{ key: 'seat', value: 'ben' }] : [])
      })
  })
})

describe.each(releasesFrom(oldestLive).filter(isDue).filter(isInHistory))(
  'a page of %s, which files no versions,',
  (release) => {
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
  },
)
