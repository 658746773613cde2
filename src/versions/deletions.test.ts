/** The work before a deletion outlasts the page that has deleted it, and a deleted version stays deleted. */
import { expect, it } from 'vitest'
import { applyUpdate, Doc, XmlElement, XmlText } from 'yjs'
import { everyNth, isThorough } from '../../test/thorough.js'
import { forget } from '../index.js'
import { MailboxError, observeSaving } from '../mailbox/index.js'
import { decodeValue } from '../shared/value.js'
import { readBackup } from './state.js'
import { LimitedStorage, minute, planOffice } from './test-office.js'

type Office = Awaited<ReturnType<typeof planOffice>>
type Person = Awaited<ReturnType<Office['enter']>>

const lastWords = 'These are her last words.'
const password = 'The password of the bank is hunter2.'

/** Whether any version has these words. */
async function isFiled({ done }: Office, { versions, list }: Person, words: string): Promise<boolean> {
  const exports = await done(Promise.all((await list()).map(({ id }) => versions.export(id))))
  return exports.some((bytes) => Buffer.from(bytes).includes(words) || textOf(bytes).includes(words))
}

function textOf(exported: Uint8Array): string {
  const doc = new Doc()
  for (const [, updates] of readBackup(exported).documents ?? [])
    for (const update of decodeValue(updates) as Uint8Array[]) applyUpdate(doc, update)
  return doc.getText().toString()
}

/** She types word by word, so fast that the room is never still. */
async function write({ network }: Office, { text }: Person, words = `A first sentence. ${lastWords}`): Promise<void> {
  for (const word of words.split(/(?= )/)) {
    text.insert(text.length, word)
    await network.advance(200)
  }
}

const empty = ({ text }: Person): void => text.delete(0, text.length)

/** The ms from the deletion to the page's end. The page stores, seals and uploads in that time. */
const instants = [0, 1_500, ...Array.from({ length: 30 }, (_, i) => 5 + i * 10), 600, 1_000, 2_500, 5_500]

it.each(everyNth(instants, isThorough ? 18 : 36).concat(1_500))(
  'she empties a new room, and reloads %i ms later',
  async (ms) => {
    const office = await planOffice()
    const ann = await office.enter('ann')
    await write(office, ann)
    empty(ann)
    await office.network.advance(ms)
    ann.page.close()
    const again = await office.enter('ann')
    await again.saved()
    await again.crash()
    expect([await isFiled(office, await office.enter('ben'), lastWords), office.errors]).toEqual([true, []])
  },
)

it.each(everyNth(['text', 'key', 'variable'], 3))(
  'the server has the version when the emptied %s is "saved"',
  async (kind) => {
    const office = await planOffice()
    const { enter, network, done, doubles } = office
    const [ann, ben] = [await enter('ann'), await enter('ben')]
    await ann.set('day', 'Monday')
    await network.advance(minute)
    const put = (words: string): unknown => {
      if (kind === 'key') return done(ann.room.store.set('note', words))
      if (kind === 'variable') return done(ann.room.variable('note').set(words))
      return words ? ann.text.insert(0, words) : empty(ann)
    }
    await put(lastWords)
    await network.advance(100)
    // A version takes more requests than a copy of the room.
    doubles.mailbox.delay = () => 400
    await put('')
    await ann.saved()
    await Promise.all([ann.crash(), ben.page.crash()])
    expect(await isFiled(office, await enter('cat'), lastWords)).toBe(true)
  },
)

it.each(everyNth(instants, isThorough ? 18 : 36, 2))(
  'she writes offline, empties that, and closes %i ms later',
  async (ms) => {
    const office = await planOffice()
    const { enter, network } = office
    const ann = await enter('ann')
    await ann.set('day', 'Monday')
    await network.advance(minute)
    network.goOffline('ann')
    await network.advance(minute)
    await write(office, ann)
    empty(ann)
    await network.advance(ms)
    ann.page.close()
    await network.advance(minute)
    network.goOnline('ann')
    const again = await enter('ann')
    await again.saved()
    await again.crash()
    const ben = await enter('ben')
    expect([await isFiled(office, ben, lastWords), office.errors]).toEqual([true, []])
  },
)

it('offline the deletion is "local", and a smaller second one is kept too, also by a page that opened offline', async () => {
  const office = await planOffice()
  const { enter, network, until, done } = office
  const first = await enter('ann')
  await first.set('day', 'Monday')
  await done(first.versions.delete([await done(first.versions.save())]))
  await network.advance(2 * minute)
  await first.set('day', 'Friday')
  await first.saved()
  await first.crash()
  network.goOffline('ann')
  const ann = await enter('ann', { isOffline: true })
  for (const words of ['A long draft that she gives up. '.repeat(3), 'A short one, given up too.', lastWords]) {
    await write(office, ann, words)
    empty(ann)
    expect(await until(() => observeSaving(ann.room).current.state === 'local')).toBeLessThan(1_000)
  }
  await ann.crash()
  network.goOnline('ann')
  const again = await enter('ann')
  for (const words of ['A long draft', lastWords]) expect(await isFiled(office, again, words)).toBe(true)
})

it.each(everyNth(['refuses', 'never answers'], 2, 1))(
  'a deletion is saved though the box of versions %s',
  async (how) => {
    const storage = new LimitedStorage()
    const office = await planOffice(storage)
    const ann = await office.enter('ann')
    await write(office, ann)
    await ann.saved()
    const [roomBox] = storage.boxes.keys()
    const put = storage.put.bind(storage)
    if (how === 'refuses') storage.limits.roomBoxes = 1
    else storage.put = (box, ...more) => (box === roomBox ? put(box, ...more) : new Promise(() => {}))
    empty(ann)
    await office.network.advance(0)
    expect(await ann.saved()).toBeLessThan(how === 'refuses' ? 3_000 : 13_000)
    await ann.crash()
    Object.assign(storage, { put }).limits.roomBoxes = 2
    expect(await isFiled(office, await office.enter('ann'), lastWords)).toBe(true)
  },
)

it.each(everyNth(['text', 'fragment', 'key', 'variable'], 4, 1))(
  'an emptied %s of two letters is restored',
  async (kind) => {
    const { enter, network, done } = await planOffice()
    const ann = await enter('ann')
    const [paragraph, inside] = [new XmlElement('paragraph'), new XmlText()]
    paragraph.insert(0, [inside])
    if (kind === 'fragment') ann.text.doc?.getXmlFragment('body').push([paragraph])
    const text = kind === 'text' ? ann.text : inside
    async function set(value: string): Promise<void> {
      if (kind === 'key') await ann.set('note', value)
      else if (kind === 'variable') await done(ann.room.variable<string>('note').set(value))
      else {
        text.delete(0, text.length)
        text.insert(0, value)
      }
      await ann.saved()
    }
    // The note is far less than a fifth of this room.
    await ann.set('title', 'What we have to buy for the trip to the mountains in May')
    await set('A')
    await done(ann.versions.save())
    await set('Go')
    await set('')
    await ann.crash()

    const ben = await enter('ben')
    await network.advance(5_000)
    await ben.restore((await ben.list())[1]?.id ?? '')
    const { keys, variables, text: plain } = await ben.content()
    expect(JSON.stringify([keys, variables, plain, ben.text.doc?.getXmlFragment('body').toString()])).toContain('Go')
  },
)

it('in a tiny room the version that is marked as before a deletion has the deleted words', async () => {
  const office = await planOffice()
  const ann = await office.enter('ann')
  await write(office, ann, 'Milk')
  await office.network.advance(minute)
  await write(office, ann, ', eggs, tea')
  ann.text.delete(1, ann.text.length - 1)
  await office.network.advance(3 * minute)
  const marked = (await ann.list()).filter(({ isBeforeLoss }) => isBeforeLoss)
  const exports = await office.done(Promise.all(marked.map(({ id }) => ann.versions.export(id))))
  expect(exports.map(textOf)).toEqual(['Milk, eggs, tea'])
})

it.runIf(isThorough)('a person who deletes paragraph after paragraph causes few versions', async () => {
  const office = await planOffice()
  const ann = await office.enter('ann')
  ann.text.insert(0, 'word '.repeat(4_000))
  await office.done(ann.versions.save())
  for (let i = 0; i < 20; i++) {
    ann.text.insert(0, `${i}`)
    await office.network.advance(2_000)
    ann.text.delete(0, 600)
    await office.network.advance(2_000)
  }
  await office.network.advance(5 * minute)
  expect((await ann.list()).length).toBeLessThanOrEqual(6)
})

/** She deletes the password, and each version. */
async function erase({ done }: Office, ann: Person): Promise<void> {
  empty(ann)
  await done(ann.versions.delete((await ann.list()).map(({ id }) => id)))
}

it.runIf(isThorough)(
  "a colleague's open page does not file a password that she has deleted with its versions",
  async () => {
    const office = await planOffice()
    const [ann] = [await office.enter('ann'), await office.enter('ben')]
    ann.text.insert(0, password)
    await office.network.advance(10_000)
    await erase(office, ann)
    await office.network.advance(10 * minute)
    expect(await isFiled(office, ann, 'hunter2')).toBe(false)
  },
)

it('nor does a page that has found the password at its start, and could not file then', async () => {
  const storage = new LimitedStorage()
  const office = await planOffice(storage)
  const { enter, network } = office
  const ann = await enter('ann')
  ann.text.insert(0, `${'A long text. '.repeat(30)}${password}`)
  await network.advance(minute)
  ann.text.insert(0, 'More. ')
  await ann.saved()
  const [roomBox] = storage.boxes.keys()
  const put = storage.put.bind(storage)
  storage.put = (box, ...more) =>
    box === roomBox ? put(box, ...more) : Promise.reject(new MailboxError('limit', 'busy'))
  const ben = await enter('ben')
  await office.until(() => office.errors.length > 0)
  storage.put = put
  ann.text.delete(ann.text.length - password.length, password.length)
  await office.done(ann.versions.delete((await ann.list()).map(({ id }) => id)))
  await network.advance(10 * minute)
  expect(await isFiled(office, ben, 'hunter2')).toBe(false)
})

it('nor does a browser in which a version with the password waits, and later deletions are filed', async () => {
  const office = await planOffice()
  const { enter, network } = office
  const [ann, ben] = [await enter('ann'), await enter('ben')]
  ann.text.insert(0, password)
  await network.advance(minute)
  network.goOffline('ben')
  await erase(office, ann)
  await network.advance(minute)
  empty(ben)
  await network.advance(1_000)
  expect(await office.storedBy(ben)).toContain('hunter2')
  await ben.crash()
  network.goOnline('ben')
  const again = await enter('ben')
  await network.advance(10 * minute)
  expect(await isFiled(office, ann, 'hunter2')).toBe(false)
  expect(await office.storedBy(again)).not.toContain('hunter2')
  await write(office, again)
  empty(again)
  expect(await isFiled(office, again, lastWords)).toBe(true)
})

it('`forget` erases a version that waits', async () => {
  const office = await planOffice()
  const { enter, network, done, secret } = office
  const ann = await enter('ann')
  await ann.set('day', 'Monday')
  await ann.saved()
  network.goOffline('ann')
  await write(office, ann, password)
  empty(ann)
  await network.advance(1_000)
  expect(await office.storedBy(ann)).toContain('hunter2')
  await ann.crash()
  network.page('ann').install()
  await done(forget('trip', { secret, acceptDataLoss: true }))
  network.goOnline('ann')
  expect(await isFiled(office, await enter('ann'), 'hunter2')).toBe(false)
})
