import { expect, it } from 'vitest'
import { encode } from '../../shared/codec.js'
import { Listing, type Opened } from '../copies/listing.js'
import { laterCopyIn } from './copy.js'

/** A whole copy of the room that was founded at that second. */
function copy(id: string, generation: number, foundedAt = 1): Opened {
  const letter = encode({ lineage: { roomId: `room ${foundedAt}` }, data: encode({ foundedAt }) })
  return { id, bytes: letter, sealed: { generation, stamp: id, letter, documents: [] } }
}

const listing = (...copies: Opened[]): Listing => new Listing(new Map(copies.map((one) => [one.id, one])))

it.each<[string, Opened[], string | undefined]>([
  ['the same copy', [copy('hers', 5)], 'hers'],
  ['a later copy', [copy('his', 6)], 'his'],
  ['an earlier copy', [copy('old', 4)], undefined],
  ['another copy of her generation', [copy('his', 5)], undefined],
  ['a later copy beside hers', [copy('hers', 5), copy('his', 6)], undefined],
  ['the copy of a room that was founded again', [copy('new', 9, 2)], undefined],
  ['no copy', [], undefined],
])('[R4] a return shows only a copy that has all of the last one, and the box has %s', (_what, box, shown) => {
  expect(laterCopyIn(listing(...box), listing(copy('hers', 5)))?.id).toBe(shown)
})
