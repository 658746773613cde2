// For tests: random edits of a Yjs document with each kind of content, and random damage to their updates.
import * as Y from 'yjs'

/** Returns an integer from 0 to below `bound`. */
export type Draw = (bound: number) => number

/** The types that `editAtRandom` changes. */
export function rootsOf(doc: Y.Doc) {
  return { text: doc.getText('t'), list: doc.getArray('l'), map: doc.getMap('m'), page: doc.getXmlFragment('p') }
}

export function editAtRandom(doc: Y.Doc, draw: Draw): void {
  const pick = <T>(choices: readonly T[]): T => choices[draw(choices.length)] as T
  const roots = rootsOf(doc)
  const types = [...Object.values(roots), ...roots.list, ...roots.map.values(), ...roots.page.toArray()]
  const type = pick(types.filter((one) => one instanceof Y.AbstractType))
  const value = pick<() => unknown>([
    () => draw(300),
    () => ({ a: [null, 'b', 1.5] }),
    () => Uint8Array.of(1, 2),
    () => new Y.Text('inner'),
    () => Y.Array.from([1, 2]),
    () => new Y.Map([['a', 1]]),
    () => new Y.Doc({ guid: 'g' }),
  ])
  if (type instanceof Y.Map) {
    if (draw(4) === 0) type.delete(pick(['a', 'b', 'c']))
    else type.set(pick(['a', 'b', 'c']), value())
    return
  }
  const sequence = type as Y.Text | Y.Array<unknown> | Y.XmlFragment
  const at = draw(sequence.length + 1)
  const length = Math.min(1 + draw(3), sequence.length - at)
  if (length > 0 && draw(4) === 0) sequence.delete(at, length)
  else if (sequence instanceof Y.Array) sequence.insert(at, [value(), value()])
  else if (sequence instanceof Y.XmlFragment)
    sequence.insert(at, [draw(2) ? new Y.XmlElement('p') : new Y.XmlText('x')])
  else if (length > 0 && draw(3) === 0) sequence.format(at, length, { bold: pick([true, null]) })
  else if (draw(6) === 0) sequence.insertEmbed(at, { picture: 1 })
  else sequence.insert(at, pick(['x', 'word', 'é🙂']))
}

/** The update with up to three bytes changed, added or removed. Most new bytes are small, as lengths and clocks are. */
export function damaged(update: Uint8Array, draw: Draw): Uint8Array {
  const bytes = [...update]
  for (let count = 1 + draw(2) * draw(3); count > 0; count--) {
    const [at, kind, byte] = [draw(bytes.length), draw(8), draw([2, 12, 64, 256][draw(4)] as number)]
    if (kind === 0) bytes.splice(at, 0, byte)
    else if (kind === 1 && bytes.length > 1) bytes.splice(at, 1)
    else bytes[at] = byte
  }
  return bytes.join() === update.join() ? damaged(update, draw) : Uint8Array.from(bytes)
}
