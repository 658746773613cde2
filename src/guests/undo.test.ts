/** An undo manager keeps deleted content in its document. No copy that leaves the page has it. */

import { expect, it, onTestFinished } from 'vitest'
import * as Y from 'yjs'
import { everyNth, range } from '../../test/thorough.js'
import { randomOf } from '../reducer/game/hash.js'
import { encodeEdit, encodeState } from '../shared/deleted-content.js'
import { ComityProvider } from '../yjs/index.js'
import { createDesk } from './test-desk.js'
import { editAtRandom, rootsOf } from './test-edits.js'

type Page = { readonly doc: Y.Doc; readonly undo: Y.UndoManager }

const has = (bytes: Uint8Array, word: string): boolean => Buffer.from(bytes).includes(word)
/** A document that keeps all that it is sent, as that of a curious reader would. */
const hoard = (): Y.Doc => new Y.Doc({ gc: false })
const wasSent = (doc: Y.Doc, word: string): boolean => has(Y.encodeStateAsUpdate(doc), word)

function hasDeleted(update: Uint8Array): boolean {
  const { structs, ds } = Y.decodeUpdate(update)
  return structs.some(
    (one) => 'content' in one && !(one.content instanceof Y.ContentDeleted) && Y.isDeleted(ds, one.id),
  )
}

/** The content, and the ids of all insertions and deletions. In Yjs, a copy that splits a surrogate pair spoils it. */
function shownIn(doc: Y.Doc): unknown {
  const roots = Object.values(rootsOf(doc)).map((type) => type.toJSON())
  const text = JSON.stringify(roots, (_, value) => (value instanceof Y.Doc ? value.guid : value))
  return [JSON.parse(text.replaceAll('🙂', '\ufffd\ufffd')), Y.snapshot(doc)]
}

async function createUndoDesk() {
  const desk = await createDesk()
  async function laterMember(browser: string): Promise<Y.Doc> {
    const provider = new ComityProvider((await desk.join(browser)).room, 'text', hoard())
    onTestFinished(() => provider.destroy())
    await desk.until(() => provider.synced && provider.doc.getText().length > 0)
    return provider.doc
  }
  return { ...desk, laterMember, undo: new Y.UndoManager(desk.ann.text, { captureTimeout: 0 }) }
}

it('[U8] deleted text reaches no guest, later member or export, and undo and redo reach all', async () => {
  const { ann, undo, open, laterMember, network, soon } = await createUndoDesk()
  ann.text.insert(7, ' hunter2')
  ann.text.delete(7, 8)
  const docs = [(await open('reader', hoard())).provider.doc, await laterMember('bob')]
  const exported = has(await soon(ann.room.export()), 'hunter2')
  expect([...docs.map((doc) => wasSent(doc, 'hunter2')), exported]).toEqual([false, false, false])

  const shown = async (): Promise<string[]> => {
    await network.settle()
    return [ann.provider.doc, ...docs].map((doc) => doc.getText().toString())
  }
  expect(await shown()).toEqual(Array(3).fill('Minutes'))
  undo.undo()
  expect(await shown()).toEqual(Array(3).fill('Minutes hunter2'))
  undo.redo()
  expect(await shown()).toEqual(Array(3).fill('Minutes'))
  expect(wasSent((await open('author', hoard())).provider.doc, 'hunter2')).toBe(false)
})

it('[U8] text that one transaction inserts and deletes reaches no page that is present', async () => {
  const { ann, open, laterMember, network } = await createUndoDesk()
  const docs = [(await open('reader', hoard())).provider.doc, await laterMember('bob')]
  ann.provider.doc.transact(() => {
    ann.text.insert(7, ' hunter2 of May')
    ann.text.delete(7, 8)
    ann.text.delete(0, 1)
  })
  await network.settle()
  for (const doc of docs) expect([doc.getText().toString(), wasSent(doc, 'hunter2')]).toEqual(['inutes of May', false])
})

it("[U8] a guest's deleted text does not reach its member, and its undo does", async () => {
  const { ann, open, network } = await createDesk()
  ann.provider.doc.gc = false
  const doc = new Y.Doc()
  const undo = new Y.UndoManager(doc.getText(), { captureTimeout: 0 })
  doc.getText().insert(0, 'hunter2')
  doc.getText().delete(0, 7)
  const { text } = await open('author', doc)
  await network.settle()
  doc.transact(() => {
    text.insert(0, 'swordfish')
    text.delete(0, 9)
  })
  await network.settle()
  expect(['hunter2', 'swordfish'].filter((word) => wasSent(ann.provider.doc, word))).toEqual([])
  undo.undo()
  await network.settle()
  expect(ann.text.toString()).toContain('hunter2')
  expect(ann.text.toString()).toBe(text.toString())
})

it('[U8] the last edits of a destroyed provider have no deleted text', async () => {
  const { ann, laterMember, network } = await createUndoDesk()
  const bob = await laterMember('bob')
  ann.provider.disconnect()
  ann.text.insert(7, ' hunter2 of May')
  ann.text.delete(7, 8)
  ann.provider.connect()
  ann.provider.destroy()
  await network.settle()
  expect([bob.getText().toString(), wasSent(bob, 'hunter2')]).toEqual(['Minutes of May', false])
})

it('[U8] copies converge through random edits, undo and redo, and none is sent deleted content', async () => {
  for (const seed of everyNth(range(30), 3)) {
    const random = randomOf(String(seed))
    const draw = (bound: number): number => Math.floor(random() * bound)
    const pages = [1, 2, 3].map((clientID) => {
      const doc = Object.assign(new Y.Doc(), { clientID })
      return { doc, undo: new Y.UndoManager(Object.values(rootsOf(doc)), { captureTimeout: 0 }) }
    })
    const edits: Uint8Array[] = []
    for (const { doc } of pages)
      doc.on('update', (update, origin, _doc, made) => origin === 'sync' || edits.push(encodeEdit(Y, update, made)))
    const sync = (from: Y.Doc, to: Y.Doc): void =>
      Y.applyUpdate(to, encodeState(Y, from, Y.encodeStateVector(to)), 'sync')
    for (let step = 0; step < 120; step++) {
      const [{ doc, undo }, other] = [pages[draw(3)], pages[draw(3)]] as [Page, Page]
      const kind = draw(5)
      if (kind === 0) undo[draw(3) ? 'undo' : 'redo']()
      else if (kind === 1) sync(doc, other.doc)
      else doc.transact(() => Array.from({ length: 1 + draw(4) }, () => editAtRandom(doc, draw)))
    }
    const [live, late, first] = [new Y.Doc(), hoard(), (pages[0] as Page).doc]
    // Yjs removes needless formats after a remote update, as an edit of that copy.
    for (const doc of [live, late])
      doc.on('update', (update, origin) => origin === 'sync' || queueMicrotask(() => Y.applyUpdate(first, update)))
    for (const _ of pages) {
      for (const from of pages) for (const to of pages) sync(from.doc, to.doc)
      for (const edit of edits) Y.applyUpdate(live, edit, 'sync')
      sync(first, late)
      await null
    }
    for (const doc of [...pages.map((page) => page.doc), live])
      expect(shownIn(doc), `seed ${seed}`).toEqual(shownIn(late))
    expect([...edits, encodeState(Y, first)].filter(hasDeleted), `seed ${seed}`).toEqual([])
  }
})
