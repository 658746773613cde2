import { expect, it } from 'vitest'
import * as Y from 'yjs'
import { encodeEdit, encodeState } from './deleted-content.js'

const has = (bytes: Uint8Array, word: string): boolean => Buffer.from(bytes).includes(word)

it('[U8] a deleted type leaves neither its name nor its keys, also after the undo manager has ended', () => {
  const doc = new Y.Doc()
  const page = doc.getXmlFragment()
  const element = new Y.XmlElement('hunter-name')
  element.setAttribute('hunter-key', 'hunter-value')
  element.insert(0, [new Y.XmlText('hunter-text')])
  page.insert(0, [element])
  const undo = new Y.UndoManager(page)
  page.delete(0)
  expect([Y.encodeStateAsUpdate(doc), encodeState(Y, doc)].map((one) => has(one, 'hunter'))).toEqual([true, false])
  undo.clear()
  undo.destroy()
  expect(has(encodeState(Y, doc), 'hunter')).toBe(false)
})

it.each([{ gc: false }, { gcFilter: () => false }])(
  'a document keeps the history that its app asks for: %o',
  (options) => {
    const doc = new Y.Doc(options)
    const text = doc.getText()
    new Y.UndoManager(text)
    text.insert(0, 'history')
    text.delete(0, 7)
    expect(has(encodeState(Y, doc), 'history')).toBe(true)
  },
)

it('an edit that deletes nothing of its own is passed on as it is', () => {
  const doc = new Y.Doc()
  const text = doc.getText()
  new Y.UndoManager(text)
  const isSame: boolean[] = []
  doc.on('update', (update, _origin, _doc, made) => isSame.push(encodeEdit(Y, update, made) === update))
  text.insert(0, 'one')
  text.delete(1, 2)
  text.insert(1, 'ff')
  expect(isSame).toEqual([true, true, true])
})
