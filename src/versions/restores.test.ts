/** A restore beside other work: colleagues, queues, earlier restores, and a line that fails. */
import { expect, it } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import { editKey } from '../index.js'
import { good, junk, minute, planOffice } from './test-office.js'

it('she restores and undoes six times, and at most two old versions are gone', async () => {
  const { enter, network, done } = await planOffice()
  const ann = await enter('ann')
  for (let i = 0; i < 24; i++) {
    ann.text.insert(0, `Line ${i} of the pad. `)
    await done(ann.versions.save())
    await network.advance(10_000)
  }
  const contents = async (): Promise<string[]> => {
    const exports = await done(Promise.all((await ann.list()).map(({ id }) => ann.versions.export(id))))
    return exports.map((bytes) => Buffer.from(bytes).toString('latin1'))
  }
  const [old, text] = [await contents(), ann.text.toString()]
  for (const { id } of (await ann.list()).slice(1, 7)) {
    const replaced = await ann.restore(id)
    await network.advance(10_000)
    await ann.restore(replaced)
    await network.advance(5_000)
  }
  await network.advance(3 * minute)
  const left = await contents()
  expect([old.length, ann.text.toString()]).toEqual([24, text])
  expect(old.filter((one) => !left.includes(one)).length).toBeLessThanOrEqual(2)
})

it('a restore is cut off and tried again, and its undo has the room before the first try', async () => {
  const { makeMistake, network, done } = await planOffice()
  const { ann, id } = await makeMistake()
  const cut = (): void => network.cutMailbox()
  ann.text.observe(cut)
  await expect(ann.restore(id)).rejects.toMatchObject({ name: 'MailboxError' })
  ann.text.unobserve(cut)
  network.healMailbox()
  await ann.saved()
  const replaced = await ann.restore(id)
  expect(await ann.content()).toEqual(good)
  await done(ann.versions.restore(replaced))
  expect(await ann.content()).toEqual(junk)
})

it.runIf(isThorough)(
  'a colleague types into a key during a restore on a slow line: only words in flight are missing',
  async () => {
    const { makeMistake, enter, network, done, doubles } = await planOffice()
    const { ann, id } = await makeMistake()
    const ben = await enter('ben')
    await ben.set('day', '')
    doubles.mailbox.delay = () => 700
    const restored = ann.versions.restore(id)
    const words: string[] = []
    for (let text = ''; !text.startsWith('Monday'); await network.advance(500)) {
      words.push(`<${words.length}>`)
      text = (await done(ben.room.store.update<string>('day', (text = '') => text + words.at(-1)))).value
    }
    const replaced = Buffer.from(await done(ann.versions.export(await done(restored)))).toString('latin1')
    const present = String((await ann.store())['day'])
    expect(words.length).toBeGreaterThan(10)
    expect(words.filter((word) => !(replaced + present).includes(word)).length).toBeLessThanOrEqual(1)
    expect((await ann.list()).filter(({ label }) => label)).toHaveLength(1)
  },
)

/** Ms from the end of the restore's upload to the booking. From about 1,200 on it falls between the export and the writes. */
const instants = Array.from({ length: 21 }, (_, i) => i * 100)

it.each(isThorough ? everyNth(instants, 5, 0) : [1_500])(
  'a colleague books %i ms into a restore, and no slot is double',
  async (ms) => {
    const { enter, network, done, doubles, until } = await planOffice('/signal', 'versions', 100)
    const [ben, ann] = [await enter('ben'), await enter('ann')]
    const [hers, his] = [ann.room.calendar('court/'), ben.room.calendar('court/')]
    const first = await done(hers.book({ start: 9, end: 10 }))
    const id = await done(ann.versions.save())
    await done(hers.cancel(first.key))
    const box = [...doubles.mailbox.boxes.values()].at(-1) as Map<string, Uint8Array>
    const { size } = box
    const restored = ann.versions.restore(id)
    await until(() => box.size > size)
    await network.advance(ms)
    const booked = await done(his.book({ start: 9, end: 10 }).catch(() => undefined))
    await done(restored)
    expect((await done(his.list())).map(({ key }) => key)).toEqual([first.key])
    const all = await done(Promise.all((await ann.list()).map(({ id }) => ann.versions.export(id))))
    expect(Buffer.concat(all).includes(booked?.key ?? first.key)).toBe(true)
  },
)

it.runIf(isThorough)(
  'a colleague books without a pause, so the restore says why it gives up, and a second try works',
  async () => {
    const { enter, done } = await planOffice('/signal', 'versions', 100)
    const [ben, ann] = [await enter('ben'), await enter('ann')]
    const [hers, his] = [ann.room.calendar('court/'), ben.room.calendar('court/')]
    const first = await done(hers.book({ start: 9, end: 10 }))
    const id = await done(ann.versions.save())
    await done(hers.cancel(first.key))
    let failure: unknown
    ann.versions.restore(id).catch((error) => {
      failure = error
    })
    for (let start = 10; !failure && start < 500; start++) await done(his.book({ start, end: start + 1 }))
    expect(failure).toMatchObject({
      code: 'update-refused',
      retryable: true,
      message: expect.stringContaining('keep booking'),
    })
    await ann.restore(id)
    expect((await done(his.list())).map(({ key }) => key)).toEqual([first.key])
  },
)

it.each(everyNth([false, true], 2, 1))(
  "a holder's edit ends as lost, and the undo has his text (resume: %s)",
  async (resume) => {
    const { makeMistake, enter, done, until } = await planOffice()
    const { ann, id } = await makeMistake()
    await ann.set('place', 'Rome')
    const ben = await enter('ben')
    const [edit, other] = [editKey<string>(ben.room.store, 'day', { resume }), editKey(ben.room.store, 'place')]
    edit.update(() => 'His text')
    await until(() => edit.state === 'held' && other.state === 'held' && ben.room.unsaved.current === 0)
    const replaced = await ann.restore(id)
    expect([edit.state, other.state, await ben.store()]).toEqual(['lost', 'held', good.keys])
    expect(edit.error).toMatchObject({ name: 'LockLostError', reason: 'stolen' })
    // The release follows the restored variables.
    const lock = ann.room.locks.observe('comity:restore')
    await until(() => lock.isLoaded && lock.current.holder === null, 1_000)
    expect((await done(ann.room.locks.query())).held.map(({ name }) => name)).toEqual(['place'])
    await ann.restore(replaced)
    expect(await ben.store()).toMatchObject({ day: 'His text' })
  },
)

it('each word of a holder who types through a restore is in the undo or in his draft', async () => {
  const { makeMistake, enter, done, network } = await planOffice('/signal', 'versions', 50)
  const { ann, id } = await makeMistake()
  const edit = editKey<string>((await enter('ben')).room.store, 'day')
  const restored = ann.versions.restore(id)
  let typed = ''
  for (let i = 0; edit.state !== 'lost' && i < 300; i++) {
    typed += `<${i}>`
    edit.update((text = '') => `${text}<${i}>`)
    await network.advance(40)
  }
  const replaced = Buffer.from(await done(ann.versions.export(await done(restored)))).toString('latin1')
  expect([edit.state, await ann.store()]).toEqual(['lost', good.keys])
  expect(edit.draft ?? replaced).toContain(typed)
})

it('a queue stays as it is, also if the restoring page has not opened it, so no task runs twice', async () => {
  const { enter, done, network } = await planOffice()
  const ann = await enter('ann')
  await ann.set('day', 'Monday')
  await ann.set('jobs/1', 'first mail')
  const id = await done(ann.versions.save())
  // The room has not changed, so this is the same version.
  const [queue, ran] = [ann.room.queue('jobs/'), [] as unknown[]]
  expect(await done(ann.versions.save())).toBe(id)
  await done((await done(queue.take())).done())
  await done(queue.push('second mail'))
  await ann.set('day', 'Friday')
  await ann.saved()
  await ann.crash()

  const ben = await enter('ben')
  await ben.restore(id)
  void ben.room.queue('jobs/').work(({ value }) => ran.push(value))
  await network.advance(5_000)
  expect([ran, await ben.store()]).toEqual([['second mail'], { day: 'Monday' }])
})

it('a restore leaves the tasks of the queue `email`, and takes `emailSettings` back', async () => {
  const { enter, done } = await planOffice()
  const ann = await enter('ann')
  await ann.set('emailSettings', 'old')
  const id = await done(ann.versions.save())
  const key = await done(ann.room.queue('email').push('mail'))
  await ann.set('emailSettings', 'new')
  await ann.restore(id)
  expect(await ann.store()).toEqual({ emailSettings: 'old', [key]: 'mail' })
})

it('a restore with a misspelt `only` is refused, and takes nothing back', async () => {
  const { enter, done } = await planOffice()
  const ann = await enter('ann')
  await ann.set('day', 'Monday')
  const id = await done(ann.versions.save())
  await ann.set('day', 'Friday')
  await expect(done(ann.versions.restore(id, { onyl: () => false } as never))).rejects.toThrow('options.onyl')
  expect(await ann.store()).toEqual({ day: 'Friday' })
})
