import { expect, it } from 'vitest'
import * as Y from 'yjs'
import { everyNth, isThorough } from '../../test/thorough.js'
import type { ComityError } from '../index.js'
import { ComityProvider, GuestProvider } from '../yjs/index.js'
import type { Guest } from './index.js'
import { createDesk } from './test-desk.js'

const namesAt = ({ provider }: { provider: ComityProvider | GuestProvider }) =>
  [...provider.awareness.getStates().values()].map((state) => state['name']).sort()

it("[U8] an author's edits and cursor reach the room and other guests, and a reader's do not", async () => {
  const { ann, editor, open, network } = await createDesk()
  const bob = await editor('bob', false)
  const [reader, author] = [await open('reader'), await open('author')]
  expect([reader.text.toString(), reader.provider.mayEdit, author.provider.mayEdit]).toEqual(['Minutes', false, true])

  author.text.insert(7, ' of May')
  bob.text.insert(0, 'The ')
  await network.settle()
  for (const page of [ann, bob, reader, author]) expect(page.text.toString()).toBe('The Minutes of May')
  for (const page of [ann, bob, author]) expect(namesAt(page)).toEqual(['ann', 'author', 'bob'])
  expect(namesAt(reader)).toEqual(['ann', 'author', 'bob', 'reader'])
  expect(bob.provider.awareness.getStates().has(author.provider.doc.clientID)).toBe(false)

  author.page.close()
  await network.settle()
  expect([namesAt(bob), namesAt(reader)]).toEqual([
    ['ann', 'bob'],
    ['ann', 'bob', 'reader'],
  ])
  expect([reader.errors, ann.errors]).toEqual([[], []])
})

it.for(
  everyNth(
    [
      ['red; background: url(https://example.org/seen)', false],
      ['URL(//example.org)', false],
      ['image-set("//example.org" 1x)', false],
      ['u\\72l(//example.org)', false],
      [['url(//example.org)'], false],
      ['#1d6fd133', true],
      ['hsl(210 65% 40% / 20%)', true],
      ['color-mix(in srgb, var(--own), rgba(0, 0, 0, 0.2))', true],
    ],
    3,
  ),
)("a cursor's colour %j reaches other members and guests: %s", async ([color, isColor]) => {
  const { ann, editor, open, network } = await createDesk()
  const [bob, reader, author] = [await editor('bob', false), await open('reader'), await open('author')]

  for (const { provider } of [bob, author])
    provider.awareness.setLocalState({ user: { name: 'Al (url)', color, colorLight: color } })
  await network.settle()

  const user = { name: 'Al (url)', ...(isColor && { color, colorLight: color }) }
  for (const { provider } of [ann, reader])
    expect([...provider.awareness.getStates().values()].flatMap((state) => state['user'] ?? [])).toEqual([user, user])
})

it.for(['insert', 'delete'])("[U8] a reader's %s is refused with a notice", async (kind) => {
  const { ann, open, network } = await createDesk()
  const reader = await open('reader')

  if (kind === 'insert') reader.text.insert(0, 'No ')
  else reader.text.delete(0, 3)
  await network.settle()

  expect(ann.text.toString()).toBe('Minutes')
  expect(reader.errors).toMatchObject([{ name: 'ShareError', reason: 'read-only', share: 'text' }])
})

it('[U8] a sync that changes nothing is no edit, also with a stored copy that has deletions', async () => {
  const { ann, open, network } = await createDesk()
  ann.text.delete(0, 3)
  const copy = new Y.Doc()
  Y.applyUpdate(copy, Y.encodeStateAsUpdate(ann.provider.doc))
  ann.text.delete(0, 1)

  const reader = await open('reader', copy)
  await network.settle()

  expect([reader.text.toString(), reader.errors]).toEqual(['tes', []])
})

it('[U8] the edits in the stored copy of an author arrive at its next visit', async () => {
  const { ann, open, network } = await createDesk()
  const before = await open('author')
  before.table.leave()
  before.text.insert(7, ' of May')
  const next = await open('author')

  Y.applyUpdate(next.provider.doc, Y.encodeStateAsUpdate(before.provider.doc), 'the stored copy')
  await network.settle()

  expect(ann.text.toString()).toBe('Minutes of May')
})

it('[U8] mayEdit is asked for each edit, and a later one brings those that were refused', async () => {
  let isOpen = true
  const { ann, open, network } = await createDesk(() => isOpen)
  const author = await open('author')

  isOpen = false
  author.text.insert(7, ' one')
  await network.settle()
  expect(ann.text.toString()).toBe('Minutes')
  isOpen = true
  author.text.insert(11, ' two')
  await network.settle()

  expect(ann.text.toString()).toBe('Minutes one two')
})

it('[U8] a mayEdit that throws, or that returns a promise, allows nothing', async () => {
  const { ann, open, network } = await createDesk((({ role }: Guest) => {
    if (role === 'thrown') throw new Error('no list of authors')
    return Promise.resolve(true)
  }) as never)

  for (const role of ['thrown', 'promised']) (await open(role)).text.insert(0, role)
  await network.settle()

  expect(ann.text.toString()).toBe('Minutes')
  expect(ann.errors).toMatchObject([{ name: 'ShareError', cause: { message: 'no list of authors' } }])
})

it.for(everyNth(['close', 'crash', 'freeze'] as const, 3, 1))(
  '[U8] no edit of an author is lost at any instant at which its member does %s',
  { timeout: 120_000 },
  async (end) => {
    for (const at of [0, 5, 12, 25, 60]) {
      const { ann, editor, open, network, until } = await createDesk()
      const [author, reader] = [await open('author'), await open('reader')]
      const bob = await editor('bob')
      await network.settle()

      author.text.insert(7, ' a')
      author.text.insert(9, ' b')
      await network.advance(at)
      ann.page[end](600_000)
      author.text.delete(0, 3)
      await until(() => reader.text.toString() === 'utes a b', 7_000)

      expect(bob.text.toString()).toBe('utes a b')
      await until(() => namesAt(bob).filter((name) => name === 'author').length === 1)
      expect([author.errors, reader.errors]).toEqual([[], []])
      await network.close()
    }
  },
)

it('[U8] a slow guest catches up in one step', async () => {
  const { ann, open, network, until } = await createDesk()
  const reader = await open('reader')
  let updates = 0
  reader.provider.doc.on('update', () => updates++)

  reader.page.freeze(4_000)
  for (let count = 0; count < 30; count++) {
    ann.text.insert(0, 'x'.repeat(100_000))
    await network.advance(100)
  }
  ann.text.delete(0, 50)
  await until(() => reader.text.length === ann.text.length)

  expect(updates).toBeLessThan(5)
})

it.runIf(isThorough)('[U13] an edit or a cursor past its limit gets a named refusal, and the link stays', async () => {
  const { ann, open, network } = await createDesk()
  const author = await open('author')
  const errors: ComityError[] = []
  author.provider.on('error', (error) => errors.push(error))

  author.provider.awareness.setLocalState({ name: 'x'.repeat(5_000) })
  await network.settle()
  expect(errors).toMatchObject([{ limit: 'guestCursor' }])
  // Yjs renews a cursor every 15 s of real time, which the large edit can take.
  author.provider.awareness.setLocalState({ name: 'Eve' })
  author.text.insert(0, 'x'.repeat(2 ** 25))
  await network.settle()
  expect(errors).toMatchObject([{ limit: 'guestCursor' }, { limit: 'guestEditBytes' }])
  author.text.delete(0, 2 ** 25)
  author.text.insert(0, 'The ')
  await network.settle()

  expect([ann.text.toString(), author.table.status]).toEqual(['The Minutes', 'ready'])
})

it('a share ends with its provider, and a guest gets the next one', async () => {
  const { ann, open, network, until } = await createDesk()
  const reader = await open('reader')

  ann.provider.destroy()
  await until(() => reader.errors.length > 0)
  expect([reader.errors, reader.provider.synced]).toMatchObject([[{ reason: 'not-shared' }], false])
  expect(() => ann.guests.shareDocument('text', ann.provider)).toThrow('that is not destroyed')
  const next = new ComityProvider(ann.room, 'text', ann.provider.doc)
  ann.guests.shareDocument('text', next)
  ann.text.insert(0, 'New ')
  await network.settle()

  expect([reader.text.toString(), reader.provider.synced]).toEqual(['New Minutes', true])
  expect(() => new GuestProvider(reader.table, 'text', new Y.Doc())).toThrow('has opened "text" already')
  next.destroy()
})
