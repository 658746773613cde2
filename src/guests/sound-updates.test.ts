import { expect, it } from 'vitest'
import { applyAwarenessUpdate } from 'y-protocols/awareness'
import * as Y from 'yjs'
import { isThorough } from '../../test/thorough.js'
import { Prng } from '../simulation/doubles/prng.js'
import { soundPartOf } from './member/shares/sound-update.js'
import { type Draw, editAtRandom, rootsOf } from './test-edits.js'

const yjs = { ...Y, applyAwarenessUpdate, whenDestroyed: new Set<() => void>() }

it('[U8] no update of honest authors is taken for damage, with concurrent edits, undo and merged updates', () => {
  for (let seed = 0; seed < (isThorough ? 200 : 5); seed++) {
    const random = new Prng(`${seed}`)
    const draw: Draw = (bound) => Math.floor(random.fraction() * bound)
    const docs = [1, 2, 3].map((clientID) => Object.assign(new Y.Doc({ gc: clientID < 3 }), { clientID }))
    const undo = new Y.UndoManager(Object.values(rootsOf(docs[0] as Y.Doc)), { captureTimeout: 0 })
    const updates: Uint8Array[] = []
    for (const doc of docs) doc.on('update', (update) => updates.push(update))

    for (let step = 0; step < 150; step++) {
      const [from, to] = [docs[draw(3)], docs[draw(3)]] as [Y.Doc, Y.Doc]
      editAtRandom(from, draw)
      if (draw(5) === 0) undo[draw(3) ? 'undo' : 'redo']()
      if (draw(3) > 0) continue
      const some = Y.mergeUpdates(updates.slice(-10).filter(() => draw(3) > 0))
      expect(soundPartOf(yjs, to, some), `seed ${seed}`).not.toBeNull()
      const news = soundPartOf(yjs, to, Y.encodeStateAsUpdate(from))
      expect(news, `seed ${seed}`).not.toBeNull()
      Y.applyUpdate(to, news as Uint8Array, 'another page')
      expect(Y.encodeStateAsUpdate(from, Y.encodeStateVector(to))[0]).toBe(0)
    }
  }
}, 300_000)
