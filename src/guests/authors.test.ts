/** An honest author's edits arrive, or the author is told. */
import { describe, expect, it, onTestFinished } from 'vitest'
import * as Y from 'yjs'
import { isThorough } from '../../test/thorough.js'
import { ComityProvider, GuestProvider } from '../yjs/index.js'
import { documentBytesMax } from './limits.js'
import { createDesk } from './test-desk.js'

type Desk = Awaited<ReturnType<typeof createDesk>>
type Author = Awaited<ReturnType<Desk['open']>>

/** Ann shares an empty document, as a Node member without a disk does after a restart. */
function restart({ ann }: Desk): Y.Text {
  ann.provider.destroy()
  const provider = new ComityProvider(ann.room, 'text', new Y.Doc())
  onTestFinished(() => provider.destroy())
  ann.guests.shareDocument('text', provider, { mayEdit: ({ role }) => role === 'author' })
  return provider.doc.getText()
}

async function cutOff({ network, until }: Desk, author: Author): Promise<void> {
  network.partition(['author'])
  await until(() => !author.provider.synced)
}

describe('[U8] the last edits', () => {
  it.for(['leaves', 'closes its page'])('arrive if an author sets two fields and %s', async (how) => {
    const { ann, open, network } = await createDesk()
    const author = await open('author')
    await network.settle()

    author.provider.doc.getMap('form').set('name', 'Eve')
    author.provider.doc.getMap('form').set('town', 'Graz')
    if (how === 'leaves') author.table.leave()
    else author.page.close()
    await network.advance(2_000)

    expect(ann.provider.doc.getMap('form').toJSON()).toEqual({ name: 'Eve', town: 'Graz' })
    expect(ann.guests.online.current).toEqual([])
    expect(author.errors).toEqual([])
  })

  it('arrive at each instant at which an author leaves after a paste and destroy()', async () => {
    const { ann, open, network, until } = await createDesk()
    for (const at of isThorough ? Array.from({ length: 30 }, (_, step) => 4 * step) : [0, 15, 60]) {
      const author = await open('author')
      author.text.insert(0, 'x'.repeat(200_000))
      author.provider.destroy()
      if (at > 0) await network.advance(at)
      author.table.leave()
      expect(author.table.status).toBe('left')
      await until(() => ann.guests.online.current.length === 0, 2_000)

      expect(ann.text.length).toBe(200_007)
      expect(author.errors).toEqual([])
      ann.text.delete(0, 200_000)
    }
  })

  it('wait for the next member after destroy(), without later changes, and the name is free at once', async () => {
    const desk = await createDesk()
    const author = await desk.open('author')
    await cutOff(desk, author)

    author.text.insert(7, ' of May')
    author.provider.destroy()
    author.text.delete(0, 14)
    const next = new GuestProvider(author.table, 'text', new Y.Doc())
    onTestFinished(() => next.destroy())
    desk.network.heal()
    await desk.soon(next.loaded)

    expect(next.doc.getText().toString()).toBe('Minutes of May')
    expect(author.errors).toEqual([])
  })

  it.for(['leave', 'destroy', 'leave on a dead link'])('give an error if they find no member: %s', async (how) => {
    const desk = await createDesk()
    const author = await desk.open('author')
    if (how === 'leave on a dead link') desk.ann.page.crash()
    else await cutOff(desk, author)

    author.text.insert(7, ' of May')
    const flushing = author.provider.flush().catch((error: unknown) => error)
    if (how === 'destroy') author.provider.destroy()
    else author.table.leave()
    await desk.network.advance(16_000)

    expect(author.errors).toMatchObject([{ message: expect.stringContaining('last edits') }])
    expect(await flushing).toMatchObject(how === 'destroy' ? { code: 'conflict' } : { name: 'RoomLeftError' })
  })
})

describe.for(['member', 'guest'])("a %s's provider", (side) => {
  async function openTwin() {
    const desk = await createDesk()
    const bob = await desk.editor('bob', false)
    const { provider, text } = side === 'guest' ? await desk.open('author') : desk.ann
    await desk.network.settle()
    return { ...desk, bob, text, provider: provider as GuestProvider }
  }

  it('tells a late listener of synced, once', async () => {
    const { provider, network } = await openTwin()
    const heard: unknown[] = []
    const removed = () => heard.push('removed')

    provider.once('synced', (event) => heard.push(event))
    provider.on('synced', removed)
    provider.off('synced', removed)
    await network.settle()

    expect(heard).toEqual([{ synced: true }])
  })

  it('resolves flush() when each member has the edits, also right after destroy()', async () => {
    const { provider, text, bob, soon } = await openTwin()
    const flushed = () => soon(provider.flush().then(() => bob.text.toString()))
    expect(await flushed()).toBe('Minutes')

    bob.page.freeze(500)
    text.delete(0, 3)
    expect(await flushed()).toBe('utes')
    text.insert(0, 'Fl')
    provider.destroy()
    expect(await flushed()).toBe('Flutes')
  })

  it('rejects flush() for a wrong option, by its signal, and after its end', async () => {
    const { provider, text, soon } = await openTwin()
    const stop = new AbortController()
    text.insert(0, 'The ')

    await expect(provider.flush({ signal: 1 as never })).rejects.toThrow(TypeError)
    const flushing = provider.flush({ signal: stop.signal })
    stop.abort('enough')
    await expect(soon(flushing)).rejects.toBe('enough')
    await soon(provider.flush())
    provider.destroy()
    await expect(provider.flush()).rejects.toMatchObject({ code: 'conflict' })
  })
})

describe("[U8] an author's flush()", () => {
  it.for(isThorough ? [0, 5, 12, 25, 35, 45, 60, 80, 110] : [12])('outlives a crash after %i ms', async (at) => {
    const { ann, editor, open, network, soon } = await createDesk()
    const author = await open('author')
    const bob = await editor('bob')
    await editor('cem', false)
    await network.advance(30_000)

    author.text.insert(7, ' of May')
    const flushing = author.provider.flush().then(() => bob.text.toString())
    await network.advance(at)
    ann.page.crash()

    expect(await soon(flushing, 60_000)).toBe('Minutes of May')
  })

  it.runIf(isThorough)('waits for a majority, says so, and begins no fork', async () => {
    const { ann, editor, open, network, soon, until } = await createDesk(undefined, { partition: 'continue' })
    const author = await open('author')
    const bob = await editor('bob', false)
    await editor('cem', false)
    await network.advance(30_000)
    network.partition(['bob', 'cem'])

    author.text.insert(7, ' of May')
    const flushing = author.provider.flush().then(() => bob.text.toString())
    await until(() => author.waits.includes('no-quorum'))
    await network.advance(90_000)
    expect(ann.room.status).toBe('no-quorum')
    network.heal()

    expect(await soon(flushing, 60_000)).toBe('Minutes of May')
  })

  it("rejects if its member's flush does", async () => {
    const { ann, open, soon } = await createDesk()
    const author = await open('author')
    ann.provider.disconnect()
    author.text.insert(0, 'The ')

    await expect(soon(author.provider.flush())).rejects.toMatchObject({ name: 'StorageError' })
    expect(ann.errors).toMatchObject([{ code: 'conflict' }])
    ann.provider.connect()
    await soon(author.provider.flush())
  })
})

describe('[U13] large edits', { timeout: 120_000 }, () => {
  it('three pictures of 400 KB arrive after an outage', async () => {
    const desk = await createDesk()
    const author = await desk.open('author')
    await cutOff(desk, author)

    for (const shade of [1, 2, 3])
      author.provider.doc.getArray('pictures').push([Buffer.alloc(400_000, shade).toString()])
    desk.network.heal()
    await desk.until(() => desk.ann.provider.doc.getArray('pictures').length === 3)

    expect(author.errors).toEqual([])
  })

  it.runIf(isThorough)('five letters in 3 MB arrive at a member that has restarted', async () => {
    const desk = await createDesk()
    desk.ann.text.insert(0, 'x'.repeat(3_000_000))
    const author = await desk.open('author')

    const text = restart(desk)
    author.text.insert(0, 'Hello')
    await desk.until(() => text.length === 3_000_012)

    expect(author.errors).toEqual([])
  })

  it.for(['never' as const, ...(isThorough ? [0, 50, 100, 200, 400, 600] : [])])(
    'a paste of 2 MB and the next edit arrive, with a restart at ms: %s',
    async (at) => {
      const desk = await createDesk()
      const author = await desk.open('author')

      author.text.insert(0, '0123456789'.repeat(200_000))
      if (at !== 'never') await desk.network.advance(at)
      const text = at === 'never' ? desk.ann.text : restart(desk)
      author.text.insert(0, 'The ')
      await desk.until(() => text.toString() === author.text.toString())

      expect(author.errors).toEqual([])
    },
  )

  it("an edit past the document's limit is refused, and synced is false until it is deleted", async () => {
    const { ann, open, soon, until } = await createDesk()
    ann.provider.doc.getArray('film').push([new Uint8Array(documentBytesMax - 100_000)])
    const copy = new Y.Doc()
    Y.applyUpdate(copy, Y.encodeStateAsUpdate(ann.provider.doc))
    const author = await open('author', copy)

    new Y.UndoManager(author.text)
    author.text.insert(0, 'x'.repeat(200_000))
    await until(() => !author.provider.synced)
    await expect(soon(author.provider.flush())).rejects.toMatchObject({ limit: 'guestEditBytes' })
    expect(author.errors).toMatchObject([{ limit: 'guestEditBytes' }])
    author.text.delete(0, 199_999)
    await until(() => author.provider.synced)

    expect(ann.text.toString()).toBe('xMinutes')
  })
})

it.for(['insert', 'delete'])("[U8] an author's first %s reaches a member that is behind", async (kind) => {
  const desk = await createDesk()
  const author = await desk.open('author')
  const text = restart(desk)
  await desk.network.settle()

  if (kind === 'insert') author.text.insert(7, ' of May')
  else author.text.delete(0, 3)
  await desk.network.settle()

  expect(text.toString()).toBe(author.text.toString())
  expect(author.errors).toEqual([])
})

it('[U8] a reader whose stored copy is ahead is synced once its member has caught up', async () => {
  const { ann, open, until } = await createDesk()
  const copy = new Y.Doc()
  copy.getText().insert(0, 'of another member')
  const reader = await open('reader', copy)
  await until(() => !reader.provider.synced)

  Y.applyUpdate(ann.provider.doc, Y.encodeStateAsUpdate(copy))

  await until(() => reader.provider.synced)
})

it('[U8] refresh() swaps an author and a reader, with an event, the cursors and the refused edit', async () => {
  let pen = 'first'
  const { ann, open, network, soon } = await createDesk(({ role }) => role === pen)
  const [first, second] = [await open('first'), await open('second')]
  const heard: string[] = []
  for (const { provider, table } of [first, second]) {
    provider.on('rights', ({ mayEdit }) => heard.push(`${table.role} ${mayEdit} ${provider.mayEdit}`))
    provider.on('status', ({ status }) => heard.push(status))
  }
  second.text.insert(0, 'The ')
  await network.settle()
  expect(second.provider.synced).toBe(false)
  await expect(soon(second.provider.flush())).rejects.toMatchObject({ reason: 'read-only' })

  pen = 'second'
  ann.guests.refresh()
  await network.advance(2_000)
  ann.guests.refresh()
  await network.settle()

  expect(heard.sort()).toEqual(['first false false', 'second true true'])
  expect(second.provider.synced).toBe(true)
  expect(ann.text.toString()).toBe('The Minutes')
  expect([...ann.provider.awareness.getStates().values()]).toEqual([{ name: 'ann' }, { name: 'second' }])
})
