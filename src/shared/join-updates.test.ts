import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import * as Y from 'yjs'
import { isThorough } from '../../test/thorough.js'
import { joinUpdates } from './join-updates.js'

const place = fc.nat(40)
const step = fc.record({
  writer: fc.nat(2),
  kind: fc.constantFrom(
    'type',
    'type',
    'cut',
    'format',
    'embed',
    'push',
    'pull',
    'set',
    'unset',
    'nest',
    'xml',
    'sync',
  ),
  at: place,
  count: fc.integer({ min: 1, max: 6 }),
  text: fc.string({ unit: fc.constantFrom('a', 'ü', '€', '😀'), minLength: 1, maxLength: 6 }),
  values: fc.array(fc.oneof(fc.jsonValue({ maxDepth: 2 }), fc.uint8Array({ maxLength: 4 })), {
    minLength: 1,
    maxLength: 4,
  }),
})
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never

/** Three writers edit, and meet now and then. Returns their updates, and their whole states at those meetings. */
function edit(steps: readonly Step[], gc: boolean): { updates: Uint8Array[]; states: Uint8Array[] } {
  const [updates, states]: [Uint8Array[], Uint8Array[]] = [[], []]
  const docs = [1, 300, 2 ** 32 - 1].map((clientID) => Object.assign(new Y.Doc({ gc }), { clientID }))
  for (const doc of docs) doc.on('update', (update) => updates.push(update))
  for (const { writer, kind, at, count, text, values } of steps) {
    const doc = docs[writer] as Y.Doc
    const [note, list, map] = [doc.getText('note'), doc.getArray('list'), doc.getMap('map')]
    // Yjs itself gives other texts for other orders of updates once a surrogate pair is cut.
    const whole = (index: number): number => {
      const units = note
        .toDelta()
        .flatMap(({ insert }: { insert: unknown }) => (typeof insert === 'string' ? insert.split('') : '*'))
      return /[\udc00-\udfff]/.test(units[index] ?? '') ? index + 1 : index
    }
    const from = whole(at % (note.length + 1))
    const length = whole(Math.min(from + count, note.length)) - from
    const key = `key ${at % 3}`
    if (kind === 'type') note.insert(from, text)
    else if (kind === 'cut') note.delete(from, length)
    else if (kind === 'format') note.format(from, length, { bold: count % 2 ? true : null })
    else if (kind === 'embed') note.insertEmbed(from, { image: text })
    else if (kind === 'push') list.insert(at % (list.length + 1), [...values, at * 1e9, 0.5])
    else if (kind === 'pull' && list.length > 0) list.delete(at % list.length, 1)
    else if (kind === 'set') map.set(key, values[0])
    else if (kind === 'unset') map.delete(key)
    else if (kind === 'nest') {
      const inner = map.get(key)
      if (inner instanceof Y.Text) inner.insert(0, text)
      else map.set(key, count > 1 ? new Y.Text(text) : new Y.Doc({ guid: text }))
    } else if (kind === 'xml') doc.getXmlFragment('xml').insert(0, [new Y.XmlElement('p'), new Y.XmlText(text)])
    else if (kind === 'sync') {
      states.push(Y.encodeStateAsUpdate(docs[at % 3] as Y.Doc))
      Y.applyUpdate(doc, states.at(-1) as Uint8Array)
    }
  }
  return { updates, states }
}

function docOf(updates: readonly Uint8Array[], gc = true): Y.Doc {
  const doc = new Y.Doc({ gc })
  for (const update of updates) Y.applyUpdate(doc, update)
  return doc
}

function contentOf(doc: Y.Doc): unknown {
  const map = [...doc.getMap('map')].map(([key, value]) => [
    key,
    value instanceof Y.Doc ? value.guid : value instanceof Y.Text ? `${value}` : value,
  ])
  const vector = Y.decodeStateVector(Y.encodeStateVector(doc))
  return [
    doc.getText('note').toDelta(),
    doc.getArray('list').toJSON(),
    Object.fromEntries(map),
    `${doc.getXmlFragment('xml')}`,
    vector,
  ]
}

const runs = { numRuns: isThorough ? 1_000 : 25 }
const steps = fc.array(step, { maxLength: 40, size: 'max' })

describe('[X8] joinUpdates', () => {
  it('gives the document that Yjs gives, in any order, and without deleted content', async () => {
    await fc.assert(
      fc.property(steps, fc.boolean(), fc.nat(), (steps, gc, at) => {
        const { updates, states } = edit(steps, gc)
        const all = [...updates, ...states].reverse()
        const cut = at % (all.length + 1)
        const first = joinUpdates([], all.slice(0, cut), false).updates
        const joined = joinUpdates(first, all.slice(cut), false).updates
        expect(joined).toHaveLength(1)
        expect(contentOf(docOf(joined))).toEqual(contentOf(docOf(updates)))
        // A peer that has a part of the edits gets the rest from it.
        expect(contentOf(docOf([...updates.slice(0, cut), ...joined]))).toEqual(contentOf(docOf(updates)))
        const { structs, ds } = Y.decodeUpdate(joined[0] as Uint8Array)
        const isKept = (struct: Y.Item): boolean =>
          !(struct.content instanceof Y.ContentDeleted || struct.content instanceof Y.ContentType)
        for (const { id, length } of structs.filter((one) => one instanceof Y.Item && isKept(one)))
          for (let i = 0; i < length; i++) expect(Y.isDeleted(ds, Y.createID(id.client, id.clock + i))).toBe(false)
      }),
      runs,
    )
  })

  it('keeps the history of a document with gc: false, and knows what adds nothing', async () => {
    await fc.assert(
      fc.property(steps, (steps) => {
        const { updates, states } = edit(steps, false)
        const joined = joinUpdates([], [...states, ...updates], true).updates
        const history = (all: readonly Uint8Array[]): unknown => {
          const doc = docOf(all, false)
          return contentOf(Y.createDocFromSnapshot(doc, Y.createSnapshot(Y.createDeleteSet(), Y.snapshot(doc).sv)))
        }
        expect(history(joined)).toEqual(history(updates))
        expect(joinUpdates(joined, updates, false).isMore).toBe(false)
        if (updates.length > 0) expect(joinUpdates([], updates, false).isMore).toBe(true)
      }),
      runs,
    )
  })

  it('cuts a surrogate pair as Yjs does, and sees a lone deletion', () => {
    const doc = new Y.Doc()
    doc.getText().insert(0, 'a😀b')
    const before = Y.encodeStateAsUpdate(doc)
    doc.getText().delete(2, 1)
    const { updates, isMore } = joinUpdates([before], [Y.encodeStateAsUpdate(doc, Y.encodeStateVector(doc))], false)
    expect([`${docOf(updates).getText()}`, isMore]).toEqual([`${doc.getText()}`, true])
  })

  it('keeps damaged bytes beside the sound updates', async () => {
    const doc = new Y.Doc()
    doc.getText().insert(0, 'Boots')
    const sound = Y.encodeStateAsUpdate(doc)
    for (let length = 0; length < sound.length; length++) {
      const torn = sound.slice(0, length)
      expect(joinUpdates([torn], [sound], false).updates).toEqual([sound, torn])
    }
    await fc.assert(fc.property(fc.uint8Array(), (bytes) => joinUpdates([sound], [bytes], false).updates.length <= 2))
  })
})
