import { expect, it, onTestFinished } from 'vitest'
import * as Y from 'yjs'
import { everyNth } from '../../test/thorough.js'
import { GuestProvider } from '../yjs/index.js'
import { createDesk } from './test-desk.js'

/** Ann is the only member, and Gus has her ticket for authors. */
async function createStory() {
  const desk = await createDesk()
  const { ann, soon, guest } = desk
  const ticket = await soon(ann.guests.invite({ role: 'author' }))
  async function visit(given = ticket) {
    const gus = await guest(given, 'gus')
    const provider = new GuestProvider(gus.table, 'text', new Y.Doc())
    onTestFinished(() => provider.destroy())
    await soon(provider.loaded)
    return { ...gus, provider, text: provider.doc.getText() }
  }
  return { ...desk, ticket, visit }
}

const ends = [
  [20_000, 'close', 0],
  [0, 'close', 0],
  [20_000, 'crash', 1],
  [0, 'crash', 1_000],
  ...everyNth([5, 500, 2_000, 5_000, 60_000], 5).map((ms) => [ms, 'close', ms] as const),
] as const

it.each(ends)('[U8] a guest writes %i ms after its member has gone, and ends by a %s after %i ms', async (...given) => {
  const [away, end, after] = given
  const { ann, visit, network } = await createStory()
  const gus = await visit()
  network.goOffline('ann')
  await network.advance(away)
  gus.text.insert(7, ' of May')
  gus.text.delete(0, 3)
  if (after > 0) await network.advance(after)
  gus.page[end]()
  network.goOnline('ann')

  const again = await visit()
  expect(again.text.toString()).toBe('utes of May')
  await network.settle()
  expect([ann.text.toString(), again.errors]).toEqual(['utes of May', []])
})

it.each([
  ['is kept for her next ticket', false, 'Minutes of May'],
  ['is deleted with her revoked ticket', true, 'Minutes'],
])("[U8] a guest's unsent edit %s", async (_, isRevoked, text) => {
  const { ann, ticket, visit, knock, network, soon } = await createStory()
  const gus = await visit()
  network.goOffline('gus')
  gus.text.insert(7, ' of May')
  gus.page.close()
  network.goOnline('gus')
  if (isRevoked) {
    await soon(ann.guests.revoke(ticket))
    await expect(soon(knock(ticket, 'gus').visiting)).rejects.toMatchObject({ reason: 'revoked' })
  }

  await visit(await soon(ann.guests.invite({ role: 'author' })))
  await network.settle()
  expect(ann.text.toString()).toBe(text)
})

it('[U8] an edit that a member has refused does not return at the next visit', async () => {
  let mayEdit = true
  const { ann, open, network } = await createDesk(() => mayEdit)
  const gus = await open('author')
  network.goOffline('author')
  gus.text.insert(0, 'No ')
  mayEdit = false
  await network.advance(1_000)
  network.goOnline('author')
  await network.advance(20_000)
  expect(gus.errors).toMatchObject([{ reason: 'read-only' }])
  gus.page.close()

  mayEdit = true
  await open('author')
  await network.settle()
  expect(ann.text.toString()).toBe('Minutes')
})
