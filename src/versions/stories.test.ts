import { expect, it } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import { replicate } from '../reducer/index.js'
import { good, junk, minute, planOffice } from './test-office.js'

it('a new device restores what no person has saved by hand, and then undoes that', async () => {
  const { makeMistake, enter, errors, network } = await planOffice()
  await (await makeMistake()).ann.crash()
  const ben = await enter('ben')
  expect(await ben.content()).toEqual(junk)
  await network.advance(1_000)
  expect(await ben.list()).toMatchObject([
    { user: 'ben', label: '', isBeforeLoss: false },
    { user: 'ann', label: '', isBeforeLoss: true },
  ])
  const replaced = await ben.restore(await ben.oldest())
  expect(await ben.content()).toEqual(good)
  await ben.crash()

  const cat = await enter('cat')
  expect(await cat.content()).toEqual(good)
  await cat.restore(replaced)
  expect([await cat.content(), errors]).toEqual([junk, []])
})

it('a page without the editor restores the text for a page that has it open', async () => {
  const { makeMistake, enter, until } = await planOffice()
  const { ann, id } = await makeMistake()
  await (await enter('ben', { hasEditor: false })).restore(id)
  await until(() => ann.text.toString() === good.text, 5_000)
  expect(await ann.content()).toEqual(good)
})

it('two people restore at once, and the text is there once', async () => {
  const { makeMistake, enter, done, network } = await planOffice()
  const { ann, id } = await makeMistake()
  const ben = await enter('ben')
  await done(Promise.all([ann.versions.restore(id), ben.versions.restore(id)]))
  await network.advance(3_000)
  expect([await ann.content(), await ben.content()]).toEqual([good, good])
})

/** Ms after its start. A restore takes about 400 in this network. */
const instants = Array.from({ length: 40 }, (_, i) => i * 10)

it.each(isThorough ? everyNth(instants, 16, 4) : [200])(
  'a restore is cut off after %i ms and repeated: the text is there once',
  async (ms) => {
    const { makeMistake, enter, network } = await planOffice()
    const { ann, id } = await makeMistake()
    ann.versions.restore(id).catch(() => {})
    await network.advance(ms)
    network.goOffline('ann')
    await network.advance(500)
    await ann.crash()
    const ben = await enter('ben')
    await ben.restore(id)
    network.goOnline('ann')
    const again = await enter('ann')
    await network.advance(10_000)
    expect([await again.content(), await ben.content()]).toEqual([good, good])
  },
)

it.runIf(isThorough)('edits of a restore that only one disk has count once when that browser returns', async () => {
  const { makeMistake, enter, network, until } = await planOffice()
  const { ann, id } = await makeMistake()
  ann.text.observe(() => network.goOffline('ann'))
  ann.versions.restore(id).catch(() => {})
  await until(() => ann.text.toString() === good.text)
  await network.advance(500)
  await ann.crash()
  const ben = await enter('ben')
  expect(ben.text.toString()).toBe(junk.text)
  ben.text.insert(0, 'more junk')
  await ben.restore(id)
  network.goOnline('ann')
  const again = await enter('ann')
  await network.advance(10_000)
  expect([await again.content(), await ben.content()]).toEqual([good, good])
})

it('the restore stays when a sleeping device that saw the mistake returns', async () => {
  const { makeMistake, enter, doubles, network } = await planOffice()
  const { ann, id } = await makeMistake()
  const phone = await enter('phone')
  expect(await phone.content()).toEqual(junk)
  doubles.setAsleep('phone', true)
  await network.advance(minute)
  await ann.restore(id)
  await ann.crash()
  doubles.setAsleep('phone', false)
  await network.advance(minute)
  expect([await phone.content(), await (await enter('cat')).content()]).toEqual([good, good])
})

it('a draft of another key returns after the restore, and both stay', async () => {
  const { makeMistake, enter, network } = await planOffice()
  const { ann, id } = await makeMistake()
  const phone = await enter('phone')
  network.goOffline('phone')
  await network.advance(20_000)
  await phone.set('draft', 'from the train')
  await ann.restore(id)
  network.goOnline('phone')
  await network.advance(20_000)
  const both = { ...good, keys: { ...good.keys, draft: 'from the train' } }
  expect([await ann.content(), await phone.content()]).toEqual([both, both])
})

it.runIf(isThorough)(
  'the mistake is noticed after three weeks of daily work, with more versions than stay',
  async () => {
    const { makeMistake, enter, passDays, done } = await planOffice()
    const { ann, id } = await makeMistake()
    await ann.crash()
    for (let days = 0; days < 21; days++) {
      const ben = await enter('ben')
      for (const hour of [9, 17]) {
        await ben.set(`log/${days}`, hour)
        await done(ben.versions.save())
      }
      await ben.crash()
      await passDays(1)
    }
    const cat = await enter('cat')
    expect((await cat.list()).length).toBe(24)
    await cat.restore(id)
    expect(await cat.content()).toEqual(good)
  },
)

it.each(everyNth(['before', 'after'], 2, 1))('all returns with 40 idle days %s the mistake', async (when) => {
  const { enter, passDays, network } = await planOffice()
  const ann = await enter('ann')
  await ann.replace(good)
  await network.advance(minute)
  await ann.crash()
  if (when === 'before') await passDays(40)
  const ben = await enter('ben')
  await ben.replace(junk)
  await network.advance(3 * minute)
  await ben.crash()
  if (when === 'after') await passDays(40)
  const cat = await enter('cat')
  await network.advance(3 * minute)
  // The mistake has several deletions. The first and the last have a version before them, and one after them.
  expect((await cat.list()).length).toBe(4)
  await cat.restore(await cat.oldest())
  expect(await cat.content()).toEqual(good)
})

it('a version goes 30 days after its successor, and the newest one stays', async () => {
  const { makeMistake, enter, passDays, network } = await planOffice()
  await (await makeMistake()).ann.crash()
  const counts: number[] = []
  for (const days of [0, 27, 2, 1]) {
    await passDays(days)
    const ben = await enter('ben')
    await network.advance(5_000)
    counts.push((await ben.list()).length)
    await ben.crash()
  }
  expect(counts).toEqual([2, 2, 2, 1])
})

it('no ticket is given twice, and a game and the keys of the library stay', async () => {
  const { enter, done } = await planOffice()
  const { room, versions, set, restore } = await enter('ann')
  const game = replicate(room, 'moves', { initial: 0, reduce: (count: number) => count + 1 })
  const ticket = () => done(room.counter('tickets').add(1))
  await set('comity:guests/ticket', 'valid')
  const given = [await ticket()]
  const id = await done(versions.save())
  given.push(await ticket(), await ticket())
  await done(game.dispatch(null as never))
  await set('comity:guests/ticket', 'revoked')
  await restore(id)
  expect([[...given, await ticket()], game.current]).toEqual([[1, 2, 3, 4], 1])
  expect(await done(room.store.get('comity:guests/ticket'))).toMatchObject({ value: 'revoked' })
})

it('text that was deleted on purpose is in no version once its versions are deleted', async () => {
  const { enter, done, network, doubles } = await planOffice()
  const ann = await enter('ann')
  await ann.replace({ ...good, text: 'The code is 4711.' })
  const id = await done(ann.versions.save())
  const has = async ({ versions }: typeof ann, id: string) =>
    Buffer.from(await done(versions.export(id))).includes('4711')
  expect(await has(ann, id)).toBe(true)
  ann.text.delete(12, 4)
  await network.advance(3 * minute)
  await done(ann.versions.delete([id]))
  await ann.crash()

  const ben = await enter('ben')
  const left = await ben.list()
  expect([left.length, await has(ben, left[0]?.id ?? '')]).toEqual([1, false])
  await expect(done(ben.versions.export(id))).rejects.toMatchObject({ code: 'conflict' })
  // The version and the index.
  expect([...doubles.mailbox.boxes.values()].at(-1)?.size).toBe(2)
})

it.runIf(isThorough)('work gives a version every two minutes, and a visit without work gives none', async () => {
  const { enter, network } = await planOffice()
  const ann = await enter('ann')
  for (let i = 0; i < 30; i++) {
    ann.text.insert(0, 'word ')
    await network.advance(10_000)
  }
  await network.advance(3 * minute)
  const times = (await ann.list()).map(({ at }) => at)
  expect(times.slice(1).map((at, i) => Math.floor(((times[i] as number) - at) / minute))).toEqual([2, 2, 2])
  await ann.crash()
  const ben = await enter('ben')
  await network.advance(3 * minute)
  expect((await ben.list()).length).toBe(4)
})

it('`ready` covers the state before a migration, and `only` restores a part of it', async () => {
  const { enter, visit, done, network } = await planOffice()
  await visit('old app', ({ room }) => done(Promise.all([room.store.set('a', 1), room.store.set('b', 1)])))
  const ann = await enter('ann')
  await ann.replace({ ...junk, keys: { a: 2, b: 2 } })
  await network.advance(5_000)
  await done(ann.versions.restore(await ann.oldest(), { only: (name) => name === 'a' }))
  expect(await ann.content()).toEqual({ ...junk, keys: { a: 1, b: 2 } })
})

it('a version is a backup that another room imports, and restored keys keep their order', async () => {
  const { enter, done, network } = await planOffice()
  const ann = await enter('ann')
  for (const key of ['jobs/c', 'jobs/a', 'jobs/b']) await ann.set(key, 1)
  const id = await done(ann.versions.save('Three jobs'))
  await ann.replace(junk)
  await ann.restore(id)
  const queue = ann.room.queue('jobs/')
  const taken = [await done(queue.take()), await done(queue.take()), await done(queue.take())]
  expect(taken.map(({ key }) => key)).toEqual(['jobs/c', 'jobs/a', 'jobs/b'])
  const other = await done(network.page().join('other'))
  expect(await done(other.import(await done(ann.versions.export(id))))).toEqual({ written: 3, skipped: [] })
})
