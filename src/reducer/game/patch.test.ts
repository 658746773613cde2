import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { freeze, pack } from './data.js'
import { patched, patchOf } from './patch.js'

const { state } = fc.letrec((self) => ({
  state: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(0, 1, 'a', null, undefined, 2n),
    fc.array(self('state'), { maxLength: 3 }),
    fc.dictionary(fc.constantFrom('x', 'y', 'z'), self('state')),
    fc.array(self('state'), { maxLength: 3 }).map((items) => new Set(items)),
    fc.array(fc.tuple(fc.nat(2), self('state')), { maxLength: 3 }).map((pairs) => new Map(pairs)),
  ),
}))

it('a patch leads from any state to any other, with the keys in their order', async () => {
  await fc.assert(
    fc.property(state, state, (before, after) => {
      const patch = patchOf([before], [after]) as Uint8Array
      expect(pack(patched([before], patch, freeze([after], 'state').hash))).toEqual(pack([after]))
    }),
    { numRuns: 500 },
  )
})

it('a patch has only what has changed, and is refused for another state', () => {
  const before = { moves: Array.from({ length: 5_000 }, (_, i) => ({ i })), turn: 0 }
  const after = { moves: [...before.moves, { i: -1 }], turn: 1 }
  const patch = patchOf(before, after) as Uint8Array
  expect(patch.length).toBeLessThan(40)
  expect(patched({ moves: [], turn: 0 }, patch, freeze(after, 'state').hash)).toBeUndefined()
  expect(patchOf({ moves: [] }, after)).toBeNull()
})
