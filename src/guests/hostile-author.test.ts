/** An author with code of its own, in virtual time. `test/node/damaged-updates.test.ts` has random damage. */
import { expect, it } from 'vitest'
import * as Y from 'yjs'
import { HostileGuest } from '../../test/node/hostile-guest.js'
import type { Direct } from './direct.js'
import { documentBytesMax } from './limits.js'
import { type GuestPlatform, installed } from './platform.js'
import { createDesk } from './test-desk.js'

async function createScene() {
  const desk = await createDesk()
  const { ann, network, soon, until } = desk
  const ticket = await soon(ann.guests.invite({ role: 'author' }))
  const installation = network.page('eve').install()
  const platform = installed.at(-1) as GuestPlatform
  installation.dispose()
  const ground = {
    createSocket: () => platform.createSocket(''),
    createDirect: () => platform.createDirect?.([]) as Direct,
    until,
  }

  async function enter() {
    const link = await new HostileGuest(ground, ticket).visit('direct')
    link.send({ type: 'open', name: 'text', vector: Uint8Array.of(0), receipts: true })
    await until(() => link.all('document').length > 0)
    return link
  }

  return { ...desk, ticket, enter }
}

/** The last update that `edit` makes in a copy of the document. */
function lastUpdate(doc: Y.Doc, edit: (copy: Y.Doc) => void): Uint8Array {
  const copy = new Y.Doc()
  const updates: Uint8Array[] = []
  Y.applyUpdate(copy, Y.encodeStateAsUpdate(doc))
  copy.on('update', (update) => updates.push(update))
  edit(copy)
  return updates.at(-1) as Uint8Array
}

const harms: Readonly<Record<string, (doc: Y.Doc) => Uint8Array>> = {
  'has a range of length 0': () => Uint8Array.of(1, 2, 2, 0, 4, 1, 1, 116, 1, 120, 0, 0, 0),
  'has a clock that is not a number': () => Uint8Array.of(1, 1, 2, ...Array(160).fill(128), 0, 0, 1, 0),
  'builds on itself': () => Uint8Array.of(1, 2, 2, 0, 4, 1, 1, 116, 1, 120, 132, 2, 1, 1, 121, 0),
  'deletes what is not written yet': (doc) =>
    lastUpdate(doc, (copy) => {
      copy.clientID = doc.clientID
      copy.getText().insert(0, 'x'.repeat(100))
      copy.getText().delete(0, 100)
    }),
  'builds on one that never comes': (doc) =>
    lastUpdate(doc, (copy) => {
      copy.getText().insert(0, 'never sent')
      copy.getText('unseen').insert(0, 'x'.repeat(10_000))
    }),
  "writes under the member's own id": (doc) =>
    lastUpdate(doc, (copy) => {
      copy.clientID = doc.clientID
      copy.getText().insert(0, 'forged')
    }),
  'has neighbours in two types': (doc) =>
    lastUpdate(doc, (copy) =>
      copy.transact(() => {
        const other = copy.getMap('other').set('text', new Y.Text('a'))
        copy.getText().insert(7, '!')
        Object.assign(copy.getText()._start?.right ?? {}, { rightOrigin: other._start?.id })
      }),
    ),
  'nests types too deep to be deleted': (doc) =>
    lastUpdate(doc, (copy) =>
      copy.transact(({ changed }) => {
        for (let map = copy.getMap('deep'), depth = 0; depth < 10_000; depth++) map = map.set('in', new Y.Map())
        changed.clear()
      }),
    ),
  'nests a value too deep for a small stack': (doc) =>
    lastUpdate(doc, (copy) => copy.getMap('deep').set('in', JSON.parse('['.repeat(1_000) + ']'.repeat(1_000)))),
}

it.for(Object.entries(harms))("[U8] an update that %s leaves nothing in the member's document", async ([, harm]) => {
  const { ann, open, enter, ticket, network, soon } = await createScene()
  const { doc } = ann.provider
  const [reader, link] = [await open('reader'), await enter()]
  const before = Y.encodeStateAsUpdate(doc)

  link.send({ type: 'edit', name: 'text', update: harm(doc) })
  await network.advance(500)
  await soon(ann.guests.revoke(ticket))
  expect(Y.encodeStateAsUpdate(doc).length).toBe(before.length)
  expect([...doc.share.keys()]).toEqual([''])
  ann.text.insert(7, ' of May')
  await network.advance(500)

  expect(reader.text.toString()).toBe('Minutes of May')
  expect(ann.errors).toEqual([])
})

it("[U8] another member's early update waits on, and an author can bring what it lacks", async () => {
  const { ann, open, network } = await createScene()
  const other = new Y.Doc()
  other.getText('other').insert(0, 'one')
  const early = lastUpdate(other, (copy) => copy.getText('other').applyDelta([{ delete: 1 }, { insert: 'li' }]))
  const before = await open('author')
  Y.applyUpdate(ann.provider.doc, early)
  const copy = new Y.Doc()
  copy.getText('own').insert(0, 'offline')
  const after = await open('author', copy)
  await network.settle()
  expect(ann.provider.doc.getText('own').toString()).toBe('offline')
  after.provider.destroy()

  Y.applyUpdate(before.provider.doc, Y.encodeStateAsUpdate(other))
  await network.advance(16_000)

  expect(ann.provider.doc.getText('other').toString()).toBe('line')
  expect(after.errors).toEqual([])
})

it('[U13] unfinished edits take bounded memory, and cannot hold up a large edit for good', async () => {
  const { ann, open, enter, network, until } = await createScene()
  const links = [await enter(), await enter(), await enter()]
  const author = await open('author')

  for (const link of links) {
    link.send({
      type: 'edit',
      name: 'text',
      update: new Uint8Array(2 ** 20),
      number: 1,
      at: 0,
      total: documentBytesMax,
    })
    await network.advance(200)
  }
  expect(links.map((link) => link.all('receipt')[0]?.refusal)).toEqual([undefined, undefined, 'again'])
  await network.advance(58_000)
  author.text.insert(0, 'x'.repeat(2 ** 20))

  await until(() => ann.text.length === author.text.length)
  expect(author.errors).toEqual([])
})
