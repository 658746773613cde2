import { expect, it } from 'vitest'
import type { Revised } from '../../client/store/store.js'
import type { Value } from '../../shared/value.js'
import { Engine } from '../game/rules.js'
import { list, Table } from '../test-pages.js'
import { isBatchKey } from './format.js'
import { Mirror } from './mirror.js'
import { checkpointOf } from './transactions.js'

const prefix = 'reducer/game/'
type Entry = readonly [key: string, stored: Revised<Value>]

function mirrorOf(entries: readonly Entry[]): Mirror<string[], string> {
  const mirror = new Mirror({ engine: new Engine('game', list), writer: 'watcher', diverged: () => {} })
  for (const [key, { value, revision }] of entries) mirror.set(key, value, revision)
  mirror.commit()
  return mirror
}

it('can put a raced batch of another page into a checkpoint, however long that batch has waited', async () => {
  const table = new Table()
  const [ann, ben] = await table.seat(['ann', 'ben'], list)
  let entries: Entry[] = []
  ann.room.store.observeAll(prefix).subscribe((all) => {
    if (all.size > entries.length) entries = [...all].map(([key, stored]) => [key.slice(prefix.length), stored])
  })
  await table.run(ann.game.dispatch('first'))
  await table.network.advance(100)
  await table.run(Promise.all([ann.game.dispatch('of ann'), ben.game.dispatch('of ben')]))
  await table.network.settle()
  entries.sort(([, a], [, b]) => a.revision - b.revision)
  expect(entries.filter(([key]) => isBatchKey(key))).toHaveLength(3)

  const mirror = mirrorOf(entries)
  mirror.forgetOldPoints()
  mirror.forgetOldPoints()
  // A checkpoint of all but the last batch, which names the point after the first one.
  const earlier = mirrorOf(entries.slice(0, -1))
  for (const operation of checkpointOf(prefix, earlier, earlier.history.certain).then ?? []) {
    if (operation.set) mirror.set(operation.set.slice(prefix.length), operation.value as Value, 1_000)
    else if (operation.delete) mirror.delete(operation.delete.slice(prefix.length))
  }
  mirror.commit()
  expect([mirror.history.applied.length, mirror.history.certain.batches.length]).toEqual([1, 1])
})
