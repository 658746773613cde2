/** A value never replaces one that its writer has not seen. No call here has an option for that. */
import { describe, expect, it } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import type { Room } from '../index.js'
import { observeSaving } from '../mailbox/index.js'
import { planTrip, TestStorage } from '../mailbox/test-trip.js'
import { planVisits } from './test-window.js'

const ignore = (): void => {}
const steps = (count: number, ms: number): number[] => Array.from({ length: count }, (_, i) => i * ms)
const listOf = ({ room }: { room: Room }) => room.variable<string[]>('list', { initial: [] })
const valuesOf = (person: { room: Room }): string[] => listOf(person).versions.map(({ value }) => String(value))
const append = (person: { room: Room }, item: string) => listOf(person).set([...listOf(person).current, item])

function listedBy({ room }: { room: Room }): () => string[] {
  room.unmerged.subscribe(ignore)
  return () => room.unmerged.current.map(({ variable, key, value }) => `${variable ?? key}: ${value}`)
}

/** The server forgets that the room exists. */
async function forgetRoom({ doubles, network }: Awaited<ReturnType<typeof planTrip>>): Promise<void> {
  await network.advance(60_000)
  for (const { registrar } of doubles.rooms.values()) registrar.forget()
}

/** Ann has saved the list [tea, milk], and has left. */
async function planList(hasMailbox: boolean) {
  const trip = await planTrip('/signal', {}, { onWaiting: ignore, ...(!hasMailbox && { mailbox: undefined }) })
  const ann = await trip.enter('ann')
  await trip.done(listOf(ann).set(['tea', 'milk']))
  await trip.network.advance(3_000)
  await trip.done(ann.room.leave())
  await ann.crash()
  return trip
}

describe.each([true, false])('[V4] a returning page, with a mailbox: %s', (hasMailbox) => {
  it('keeps the saved list if she appends before it has loaded', async () => {
    const { open, network, done } = await planList(hasMailbox)
    const ann = await open('ann')
    const listed = listedBy(ann)
    await done(Promise.all([append(ann, 'jam'), Promise.resolve().then(() => append(ann, 'egg'))]))
    await network.advance(10_000)
    expect([valuesOf(ann), listed()]).toEqual([['tea,milk'], ['list: jam,egg']])
  })

  it.runIf(isThorough)('keeps it if a subscriber or a list has shown nothing yet', async () => {
    for (const show of [
      (room: Room) => listOf({ room }).subscribe(ignore),
      (room: Room) => room.variables('').current,
    ]) {
      const { open, network, done } = await planList(hasMailbox)
      const ann = await open('ann')
      const listed = listedBy(ann)
      await show(ann.room)
      await done(listOf(ann).set(['jam']))
      await network.advance(10_000)
      expect([valuesOf(ann), listed()]).toEqual([['tea,milk'], ['list: jam']])
      await network.close()
    }
  })

  it.each(everyNth(steps(8, 1), 8, 4))('keeps it if her page ends %i ms after that', async (ms) => {
    const { open, network } = await planList(hasMailbox)
    const first = await open('ann')
    append(first, 'jam').catch(ignore)
    await network.advance(ms)
    first.page.close()
    await network.advance(3_000)
    const ann = await open('ann')
    const listed = listedBy(ann)
    listOf(ann).subscribe(ignore)
    await network.advance(10_000)
    expect([valuesOf(ann), listed()]).toEqual([['tea,milk'], ['list: jam']])
  })

  it('replaces the list by a value that is set without a look at it', async () => {
    const { open, network, done } = await planList(hasMailbox)
    const ann = await open('ann')
    const listed = listedBy(ann)
    await done(listOf(ann).set(['jam']))
    await network.advance(10_000)
    expect([valuesOf(ann), listed()]).toEqual([['jam'], []])
  })
})

describe('[V5] a room without a mailbox that the server has forgotten', () => {
  async function planSecondFounding() {
    const trip = await planList(false)
    await forgetRoom(trip)
    const ben = await trip.enter('ben')
    await trip.done(listOf(ben).loaded)
    await trip.done(append(ben, 'jam'))
    await trip.done(append(ben, 'egg'))
    expect(valuesOf(ben)).toEqual(['jam,egg'])
    return { ...trip, ben }
  }

  it.each(['nothing else', 'a key too'])(
    'keeps the older list when the two meet, if he has written %s',
    async (more) => {
      const { open, network, ben } = await planSecondFounding()
      if (more === 'a key too') await ben.set('key', 1)
      const ann = await open('ann')
      const listed = [ann, ben].map(listedBy)
      listOf(ann).subscribe(ignore)
      await network.advance(30_000)
      expect([valuesOf(ann), valuesOf(ben)]).toEqual([['tea,milk'], ['tea,milk']])
      expect(listed.map((one) => one())).toEqual([[], ['list: jam,egg']])
      expect(listOf(ann).clock.size).toBe(2)
    },
  )

  it.each(everyNth(steps(20, 100), 20, 7))('loses neither list if his page is killed %i ms into that', async (ms) => {
    const { open, network, ben } = await planSecondFounding()
    await open('ann')
    await network.advance(ms)
    await ben.crash()
    const back = await open('ben')
    const listed = listedBy(back)
    listOf(back).subscribe(ignore)
    await network.advance(40_000)
    expect([valuesOf(back), listed()]).toEqual([['tea,milk'], ['list: jam,egg']])
  })
})

describe('[V4] a variable that her next visit does not open', () => {
  async function planSilence(ms: number, write: (room: Room) => Promise<unknown>) {
    const trip = await planList(true)
    const { enter, network, doubles, done, until } = trip
    const first = await enter('ann')
    await network.advance(3_000)
    doubles.setLine('ann', 'silent')
    await network.advance(ms)
    // His value is saved before hers is set, on his clock.
    const ben = await enter('ben')
    await done(listOf(ben).loaded)
    await done(listOf(ben).set(['his']))
    await ben.saved()
    await ben.crash()
    await done(write(first.room))
    await network.advance(200)
    await first.crash()
    doubles.setLine('ann', 'up')
    async function comeBack() {
      const ann = await trip.open('ann')
      const [listed, saving] = [listedBy(ann), observeSaving(ann.room)]
      const sent = () => until(() => saving.current.state === 'saved' || saving.current.error?.code === 'conflict')
      return { ...ann, listed, sent }
    }
    return { ...trip, comeBack }
  }
  const setHers = (room: Room) => listOf({ room }).set(['hers'])
  const readAndSet = (room: Room) => listOf({ room }).loaded.then(() => setHers(room))

  it.each([setHers, readAndSet])('is judged before the work counts as saved: %o', async (write) => {
    const { comeBack, enter, done } = await planSilence(0, write)
    const ann = await comeBack()
    await ann.sent()
    expect(ann.listed()).toEqual(['list: hers'])
    await ann.crash()
    const cat = await enter('cat')
    await done(listOf(cat).loaded)
    expect(valuesOf(cat)).toEqual(['his'])
  })

  it.each(everyNth(steps(24, 15), 24, 8))('is judged if that visit is killed after %i ms', async (ms) => {
    const { comeBack, network, done } = await planSilence(0, setHers)
    const killed = await comeBack()
    await network.advance(ms)
    await killed.crash()
    const ann = await comeBack()
    await ann.sent()
    expect(ann.listed()).toEqual(['list: hers'])
    await done(listOf(ann).loaded)
    expect(valuesOf(ann)).toEqual(['his'])
  })

  it('is left to the rule that the app has chosen', async () => {
    const conflict = { merge: (a: string[], b: string[]) => [...a, ...b].sort() }
    const mergedIn = (room: Room) => room.variable('list', { conflict })
    const { comeBack, done } = await planSilence(0, async (room) => {
      await mergedIn(room).loaded
      await Promise.all([mergedIn(room).set(['hers']), room.variable('other').set(1)])
    })
    const ann = await comeBack()
    await ann.sent()
    await done(mergedIn(ann.room).loaded)
    expect([mergedIn(ann.room).current, ann.listed()]).toEqual([['hers', 'his'], []])
  })
})

describe.each(everyNth(['offline', 'silent'] as const, 2, 1))(
  '[X10] a secret in a browser that lacks the room and is %s',
  (line) => {
    it.each(everyNth(['has the room', 'has no such room'], 2))(
      'loads no view, and keeps her writes if the server %s',
      async (how) => {
        const { open, network, doubles, done, until, secret } = await planVisits()
        if (how === 'has the room') {
          const ann = await open('ann', '/', { secret })
          await done(Promise.all([ann.room.store.set('title', 'Trip'), listOf(ann).set(['tea'])]))
          await ann.shows('Saved')
          await ann.close()
        }
        doubles.setLine('ben', line)
        const ben = await open('ben', '/', { secret })
        ben.setOnline(line !== 'offline')
        const views = [ben.room.store.observe('title'), ben.room.store.observeAll(''), listOf(ben)] as const
        for (const view of views) view.subscribe(ignore)
        const written = Promise.all([ben.room.store.set('note', 'hers'), ben.room.variable('mood').set('fine')])
        await network.advance(40_000)
        expect([ben.room.status === 'ready', ...views.map(({ isLoaded }) => isLoaded)]).not.toContain(true)
        expect(ben.status()).toMatch(
          /^This room is not on this device yet · (You are offline|The server does not answer)/,
        )
        doubles.setLine('ben', 'up')
        ben.setOnline(true)
        await until(() => ben.status() === 'Saved', 60_000)
        await done(written)
        expect([views[0].current?.value, views[2].current]).toEqual(
          how === 'has the room' ? ['Trip', ['tea']] : [undefined, []],
        )
        expect([views[1].current.get('note')?.value, ben.room.variable('mood').current]).toEqual(['hers', 'fine'])
      },
    )

    it.each(['has the room', 'has no such room'])('keeps them if her tab ends, and the server %s', async (how) => {
      const { open, network, doubles, done, secret } = await planVisits()
      if (how === 'has the room') {
        const ann = await open('ann', '/', { secret })
        await done(ann.room.store.set('title', 'Trip'))
        await ann.shows('Saved')
        await ann.close()
      }
      doubles.setLine('ben', line)
      const first = await open('ben', '/', { secret })
      for (const key of ['title', 'note']) first.room.store.set(key, 'hers').catch(ignore)
      await network.advance(1_000)
      first.page.crash()
      doubles.setLine('ben', 'up')
      const ben = await open('ben', '/', { secret })
      const listed = listedBy(ben)
      await network.advance(20_000)
      const values = (await done(ben.room.store.entries(''))).map(({ key, value }) => `${key}: ${value}`)
      expect([values, listed()]).toEqual(
        how === 'has the room' ? [['note: hers', 'title: Trip'], ['title: hers']] : [['note: hers', 'title: hers'], []],
      )
    })

    it('opens an empty room with create: true', async () => {
      const { open, doubles, until, secret } = await planVisits()
      doubles.setLine('ben', line)
      const { room } = await open('ben', '/', { secret, create: true })
      await until(() => room.status === 'ready')
    })
  },
)

describe('[X7][V5] a server that has lost its disk', () => {
  /** The newcomer Ben has named the empty room, in so many copies. */
  async function planLoss(copies: number) {
    const storage = new TestStorage()
    const trip = await planTrip(storage, {}, { onWaiting: ignore })
    const first = await trip.open('ann')
    await trip.done(Promise.all([first.room.store.set('title', 'Trip'), append(first, 'tea')]))
    await first.saved()
    await first.crash()
    storage.copies = new Map()
    await forgetRoom(trip)
    const ben = await trip.enter('ben')
    await trip.done(listOf(ben).loaded)
    await trip.done(Promise.all([ben.room.store.set('title', 'Untitled'), append(ben, 'jam')]))
    for (let copy = 0; copy < copies; copy++) await ben.set('count', copy).then(ben.saved)
    async function expectOlderRoom(...people: { room: Room }[]): Promise<void> {
      const listed = people.map(listedBy)
      for (const person of people) listOf(person).subscribe(ignore)
      await trip.network.advance(40_000)
      expect(new Set(listed.flatMap((one) => one()))).toEqual(new Set(['title: Untitled', 'list: jam']))
      const cat = await trip.enter('cat')
      await trip.done(listOf(cat).loaded)
      expect([await cat.store(), valuesOf(cat)]).toEqual([{ title: 'Trip', count: expect.any(Number) }, ['tea']])
    }
    return { ...trip, ben, expectOlderRoom }
  }

  it.each([1, 5])('gets the values of the older room back after he has saved %i copies and left', async (copies) => {
    const { open, ben, expectOlderRoom } = await planLoss(copies)
    await ben.crash()
    await expectOlderRoom(await open('ann'))
  })

  it.each(everyNth(steps(10, 60), 10))(
    'gets them back if he stays, and writes %i ms after she has come',
    async (ms) => {
      const { open, network, ben, expectOlderRoom } = await planLoss(5)
      const ann = await open('ann')
      listOf(ann).subscribe(ignore)
      await network.advance(ms)
      ben.room.store.set('count', 9).catch(ignore)
      await expectOlderRoom(ann, ben)
    },
  )

  it.each(everyNth(steps(20, 20), 20, 7))('gets them back if her first return is killed after %i ms', async (ms) => {
    const { open, network, ben, expectOlderRoom } = await planLoss(5)
    await ben.crash()
    const killed = await open('ann')
    listOf(killed).subscribe(ignore)
    await network.advance(ms)
    await killed.crash()
    await expectOlderRoom(await open('ann'))
  })

  it('lists his value if she appends to her list at once', async () => {
    const { open, network, done, until, ben } = await planLoss(5)
    await ben.crash()
    const ann = await open('ann')
    const listed = listedBy(ann)
    await until(() => listOf(ann).versions.length > 1 && ann.room.status === 'ready')
    await done(append(ann, 'milk'))
    await network.advance(10_000)
    expect([valuesOf(ann), listed().sort()]).toEqual([['tea,milk'], ['list: jam', 'title: Untitled']])
  })
})
