import { randomBytes } from 'node:crypto'
import { expect, it } from 'vitest'
import { isThorough } from '../../test/thorough.js'
import { LimitExceededError, RoomLeftError } from '../index.js'
import { MailboxError, observeSaving } from '../mailbox/index.js'
import { keepVersions } from './index.js'
import { good, junk, LimitedStorage, minute, planOffice } from './test-office.js'

const noise = (bytes: number) => new Uint8Array(randomBytes(bytes))

it('a server that refuses the second box saves the room as before, and `onError` names the limit', async () => {
  const storage = new LimitedStorage()
  storage.limits.roomBoxes = 1
  const { enter, network, errors, done } = await planOffice(storage)
  const ann = await enter('ann')
  await expect(done(ann.versions.save())).rejects.toThrow('roomBoxes=1')
  await ann.replace(good)
  await network.advance(minute)
  expect(errors).toMatchObject([{ name: 'MailboxError', message: expect.stringContaining('roomBoxes=1') }])
  expect(observeSaving(ann.room).current).toEqual({ state: 'saved' })
  await ann.crash()
  expect(await (await enter('ben')).content()).toEqual(good)
})

it('on a full server a version is refused, and old ones make room for the copy of the room', async () => {
  const storage = new LimitedStorage()
  const { enter, network, errors, done, until } = await planOffice(storage)
  const ann = await enter('ann')
  for (const label of ['first', '', '', '']) {
    await ann.set('photo', noise(10_000))
    await done(ann.versions.save(label))
  }
  // The room's copy has the replaced photos until it has rested.
  await network.advance(3 * minute)
  const [newest, , second, first] = (await ann.list()).map(({ id }) => id)
  storage.limits.bytes = storage.bytes + 1_000
  await ann.set('day', 'Monday')
  await until(() => errors.length > 0, 3 * minute)
  expect(errors).toMatchObject([{ reason: 'limit', message: expect.stringContaining('mailboxes are full') }])
  expect([observeSaving(ann.room).current, (await ann.list()).length]).toEqual([{ state: 'saved' }, 4])

  await ann.set('second photo', noise(5_000))
  await network.advance(minute)
  expect(observeSaving(ann.room).current).toEqual({ state: 'saved' })
  const left = (await ann.list()).map(({ id }) => id)
  expect([newest, second, first].map((id) => left.includes(id ?? ''))).toEqual([true, false, true])
  expect((await done(ann.versions.export(first ?? ''))).length).toBeGreaterThan(10_000)
})

it.each([
  ['bytes', 'kein Platz', true],
  [undefined, 'the mailboxes are full', true],
  ['copies', "the room's boxes are full", false],
  ['writes', 'the quota is spent', false],
])('the refusal %s with the words "%s" deletes versions: %s', async (refusal, message, deletes) => {
  const storage = new LimitedStorage()
  const { enter, network, done } = await planOffice(storage)
  const ann = await enter('ann')
  for (const day of ['Monday', 'Tuesday', 'Wednesday', 'Thursday']) {
    await ann.set('day', day)
    await done(ann.versions.save())
  }
  await network.advance(minute)
  const before = (await ann.list()).length
  const [roomBox] = storage.boxes.keys()
  const put = storage.put.bind(storage)
  storage.put = (box, ...more) =>
    box === roomBox ? Promise.reject(new MailboxError('limit', message, { refusal })) : put(box, ...more)
  await ann.set('day', 'Friday')
  await network.advance(minute)
  expect(observeSaving(ann.room).current.error).toMatchObject({ refusal })
  expect((await ann.list()).length < before).toBe(deletes)
})

it('a torn version is named and left out, and the others open', async () => {
  const storage = new LimitedStorage()
  const { makeMistake, enter, errors, done } = await planOffice(storage)
  const { ann, id } = await makeMistake()
  const torn = await done(ann.versions.save())
  await ann.crash()
  const box = [...storage.boxes.values()].find((copies) => copies.has(torn))
  box?.set(torn, box.get(torn)?.slice(0, 40) as Uint8Array)
  const ben = await enter('ben')
  await expect(ben.restore(torn)).rejects.toMatchObject({ name: 'MailboxError', reason: 'damaged' })
  expect([errors.length, await ben.content()]).toEqual([1, junk])
  expect((await ben.list()).map(({ id }) => id)).toEqual([id])
  await ben.restore(id)
  expect([await ben.content(), box?.has(torn)]).toEqual([good, false])
})

it('a torn index loses no version', async () => {
  const storage = new LimitedStorage()
  const { makeMistake, enter, errors } = await planOffice(storage)
  const { ann, id } = await makeMistake()
  await ann.crash()
  const box = [...storage.boxes.values()].find((copies) => copies.has(id))
  box?.set([...box.keys()].at(-1) as string, new Uint8Array(3))
  const ben = await enter('ben')
  await ben.restore(id)
  expect([await ben.content(), errors]).toMatchObject([good, [{ reason: 'damaged' }]])
})

it.runIf(isThorough)(
  'bytes and time grow no faster than the room, and a version above the limit gets a named refusal',
  async () => {
    async function measure(records: number) {
      const storage = new LimitedStorage()
      const { enter, done, network } = await planOffice(storage)
      const ann = await enter('ann')
      const keys = Array.from({ length: records }, (_, i) => `card/${String(i).padStart(4, '0')}`)
      await done(Promise.all(keys.map((key) => ann.room.store.set(key, noise(200)))))
      for (let i = 0; i < records; i++)
        ann.text.insert((i * 7919) % (ann.text.length + 1), randomBytes(20).toString('hex'))
      const [before, id] = [await ann.content(), await done(ann.versions.save())]
      await done(Promise.all(keys.map((key) => ann.room.store.delete(key))))
      ann.text.delete(0, ann.text.length)
      await ann.saved()
      const start = process.cpuUsage()
      await ann.restore(id)
      const cpu = process.cpuUsage(start).user
      expect(await ann.content()).toEqual(before)
      const bytes = (await ann.list()).find((one) => one.id === id)?.bytes ?? 0
      storage.limits.copyBytes = bytes / 2
      await expect(done(ann.versions.save())).rejects.toMatchObject({ name: 'MailboxError', reason: 'too-large' })
      await network.close()
      return { cpu, bytes }
    }
    const [usual, large] = [await measure(100), await measure(1_000)]
    expect(large.bytes / usual.bytes).toBeLessThan(10.5)
    // Twice the ratio of the rooms, since a collection of garbage may fall into either.
    expect(large.cpu / usual.cpu).toBeLessThan(20)
  },
)

it('offline each call rejects at once, and the page files its work when it is back', async () => {
  const { makeMistake, network, done, errors } = await planOffice()
  const { ann, id } = await makeMistake()
  // This files the versions of the mistake that wait.
  await ann.list()
  network.goOffline('ann')
  await network.advance(5_000)
  for (const call of [() => ann.list(), () => done(ann.versions.save()), () => ann.restore(id)])
    await expect(call()).rejects.toMatchObject({ name: 'MailboxError', reason: 'unreachable' })
  ann.text.insert(0, 'offline ')
  await network.advance(3 * minute)
  network.goOnline('ann')
  await network.advance(minute)
  const [newest] = await ann.list()
  expect(Buffer.from(await done(ann.versions.export(newest?.id ?? ''))).includes('offline ')).toBe(true)
  expect(errors).toEqual([])
})

it('refuses wrong arguments, a room without a mailbox, and calls after the room is left', async () => {
  const { enter, done, network } = await planOffice()
  const { room, versions } = await enter('ann')
  expect(keepVersions(room)).toBe(versions)
  expect(() => keepVersions({} as never)).toThrow('room: expected')
  expect(() => keepVersions(room, { every: 0 })).toThrow(/^options.every: expected 1000 to/)
  expect(() => keepVersions(room, { keep: '30d' as never })).toThrow(/^options.keep: expected a number/)
  expect(() => keepVersions(room, { onError: 1 as never })).toThrow(/^options.onError: expected a function/)
  expect(() => keepVersions(room, { kept: 1 } as never)).toThrow(/^options.kept: expected one of/)
  await expect(versions.save('x'.repeat(201))).rejects.toThrow(LimitExceededError)
  await expect(versions.delete('id' as never)).rejects.toThrow(/^ids: expected an array/)
  await expect(versions.restore(1 as never)).rejects.toThrow(/^id: expected the id/)
  await expect(versions.restore('id', { only: [] as never })).rejects.toThrow(/^options.only: expected a function/)
  await expect(versions.restore('../id')).rejects.toMatchObject({ code: 'conflict' })
  const plain = await done(network.page().join('plain'))
  expect(() => keepVersions(plain)).toThrow(MailboxError)
  await done(room.leave())
  await expect(versions.list()).rejects.toThrow(RoomLeftError)
})
