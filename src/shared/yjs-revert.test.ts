import { expect, it } from 'vitest'
import * as Y from 'yjs'
import { isThorough } from '../../test/thorough.js'
import { Prng } from '../simulation/doubles/prng.js'
import { joinUpdates } from './join-updates.js'
import { revert } from './yjs-revert.js'

const stateOf = (doc: Y.Doc) => joinUpdates([], [Y.encodeStateAsUpdate(doc)], false).updates[0] as Uint8Array

function copyOf(...updates: (Uint8Array | null)[]): Y.Doc {
  const doc = new Y.Doc()
  for (const update of updates) if (update) Y.applyUpdate(doc, update)
  return doc
}

function shown(doc: Y.Doc): unknown {
  const plain = (value: unknown): unknown => {
    if (value instanceof Y.Text) return value.toDelta()
    if (value instanceof Y.Array) return value.toArray().map(plain)
    if (value instanceof Y.Map) return Object.fromEntries([...value].map(([key, inner]) => [key, plain(inner)]))
    return value
  }
  return [...[doc.getText(), doc.getArray('list'), doc.getMap('map')].map(plain), doc.getXmlFragment('xml').toString()]
}

/** Three people edit texts, lists, maps and XML at any depth, and exchange their edits now and then. */
function workshop(seed: string) {
  const prng = new Prng(seed)
  const below = (count: number): number => Math.floor(prng.fraction() * count)
  const docs = [1, 2, 3].map((clientID) => Object.assign(new Y.Doc(), { clientID }))
  const newValue = () => [below(100), new Y.Text('new'), new Y.Map(), new Y.Array(), Uint8Array.of(1)][below(5)]

  function edit(type: unknown): void {
    if (type instanceof Y.Text) {
      const at = below(type.length + 1)
      const count = below(type.length - at + 1)
      if (below(2)) type.insert(at, 'abcdeäöü€'.slice(below(9)))
      else if (below(3)) type.delete(at, count)
      else type.format(at, count, { bold: below(2) ? true : null })
    } else if (type instanceof Y.Map) {
      const key = ['', 'a', 'b'][below(3)] as string
      if (type.get(key) instanceof Y.AbstractType && below(3)) edit(type.get(key))
      else if (below(4)) type.set(key, newValue())
      else type.delete(key)
    } else if (type instanceof Y.Array || type instanceof Y.XmlFragment) {
      const at = below(type.length)
      const children = type instanceof Y.Array ? [newValue(), 1, 2] : [new Y.XmlElement('p'), new Y.XmlText('text')]
      if (type instanceof Y.XmlElement && !below(3)) type.setAttribute('class', `c${below(9)}`)
      else if (type.length > 0 && type.get(at) instanceof Y.AbstractType && below(2)) edit(type.get(at))
      else if (type.length > 0 && !below(3)) type.delete(at, 1 + below(type.length - at))
      else type.insert(at, children as never)
    }
  }

  /** Returns a document with the work of all three. */
  function work(steps: number): Y.Doc {
    const send = (from: Y.Doc, to: Y.Doc): void => Y.applyUpdate(to, Y.encodeStateAsUpdate(from))
    const any = () => docs[below(3)] as Y.Doc
    for (let i = 0; i < steps; i++) {
      const doc = any()
      edit([doc.getText(), doc.getArray('list'), doc.getMap('map'), doc.getXmlFragment('xml')][below(4)])
      if (!below(6)) send(doc, any())
    }
    return copyOf(...docs.map((doc) => Y.encodeStateAsUpdate(doc)))
  }
  return { work }
}

it('takes random documents back as Yjs shows them, and the undo takes them forth again', () => {
  for (let seed = 0; seed < (isThorough ? 1_000 : 20); seed++) {
    const { work } = workshop(`revert ${seed}`)
    const old = stateOf(work(80))
    const doc = work(40)
    const present = stateOf(doc)
    const restored = copyOf(Y.encodeStateAsUpdate(doc), revert(old, present))
    expect(shown(restored), `seed ${seed}`).toEqual(shown(copyOf(old)))
    const undone = copyOf(Y.encodeStateAsUpdate(restored), revert(present, stateOf(restored)))
    expect(shown(undone), `undo of seed ${seed}`).toEqual(shown(doc))
    const again = copyOf(Y.encodeStateAsUpdate(undone), revert(old, stateOf(undone)))
    expect(shown(again), `second restore of seed ${seed}`).toEqual(shown(copyOf(old)))
  }
})

function mistake() {
  const doc = new Y.Doc()
  doc.getText().insert(0, 'one two')
  const old = stateOf(doc)
  doc.getText().delete(0, 7)
  doc.getText().insert(0, 'junk')
  return { doc, old }
}

it('two reverts of one loss count once, also if more was typed between them', () => {
  const { doc, old } = mistake()
  const first = revert(old, stateOf(doc))
  doc.getText().insert(2, 'more')
  const second = revert(old, stateOf(doc))
  expect(copyOf(stateOf(doc), first, second).getText().toString()).toBe('one two')
})

it('brings back a document that the room lacks, empties one that the version lacks, and leaves an equal one', () => {
  const { doc, old } = mistake()
  expect(copyOf(revert(old, undefined)).getText().toString()).toBe('one two')
  expect(copyOf(stateOf(doc), revert(undefined, stateOf(doc))).getText().length).toBe(0)
  expect(revert(old, old)).toBeNull()
})

it.runIf(isThorough)('reverts 30,000 single keystrokes without running out of stack', () => {
  const doc = new Y.Doc()
  for (let i = 0; i < 30_000; i++) doc.getText().insert(0, String(i % 10))
  const [old, text] = [stateOf(doc), doc.getText().toString()]
  doc.getText().delete(0, 30_000)
  expect(
    copyOf(stateOf(doc), revert(old, stateOf(doc)))
      .getText()
      .toString(),
  ).toBe(text)
})
