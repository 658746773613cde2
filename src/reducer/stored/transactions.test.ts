import { expect, it } from 'vitest'
import type { Transaction } from '../../client/store/transaction.js'
import { Engine } from '../game/rules.js'
import { list, Table } from '../test-pages.js'
import { batchKey, type Head } from './format.js'
import { checkpointOf, gateOf, readMirror, setUnder } from './transactions.js'

const prefix = 'reducer/game/'

/** A store with one batch, which no page follows, and what a slow page has read of it. */
async function afterOneBatch() {
  const table = new Table()
  const [{ room, game }] = await table.seat(['ann'], list)
  await table.run(game.dispatch('first'))
  const entries = await table.run(room.store.entries(prefix))
  const { store } = await table.run(table.network.page('ben').join('other room'))
  const succeeds = async (transaction: Transaction) => (await table.run(store.transact(transaction))).succeeded
  const sets = entries.map(({ key, value }) => ({ set: key, value }))
  await succeeds({ then: sets })
  const read = await table.run(readMirror(store, new Engine('game', list), 'slow'))
  expect(read.batches.size).toBe(1)
  return { read, sets, succeeds }
}

it.each([
  ['past/', true],
  ['state/0', false],
  ['log/', false],
])('[G4] after another write of %s, a checkpoint succeeds: %s', async (key, isWritten) => {
  const { read, sets, succeeds } = await afterOneBatch()
  await succeeds({ then: sets.filter(({ set }) => set.startsWith(prefix + key)) })
  expect(await succeeds(checkpointOf(prefix, read, read.history.certain))).toBe(isWritten)
})

it('[G5] a batch that arrives behind a closed gate is not written', async () => {
  const { read, succeeds } = await afterOneBatch()
  const head = read.head as Head
  const batch = (number: number) => setUnder(prefix, head, { set: prefix + batchKey(1, 'slow', number), value: 0 })
  expect(await succeeds(batch(0))).toBe(true)
  await succeeds(gateOf(prefix, head, 'closed'))
  expect(await succeeds(batch(1))).toBe(false)
})
