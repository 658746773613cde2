import { expect, it, vi } from 'vitest'
import { serveGuests } from '../../src/guests/index.js'
import { createParty } from '../../src/guests/test-party.js'
import { createSecret, type Room, roomAddress } from '../../src/index.js'
import { mailbox } from '../../src/mailbox/index.js'
import { blockOf, evaluate, guideOptions, itRunsEveryBlock, RecipeStory } from './harness.js'

const manual = ['docs/guide/private-rooms.md', 'docs/guide/join.md']
/** Checks name and secret as `join` does, and gives the address of the room. */
const join = (name: string, { secret }: { secret: string }) => roomAddress(name, secret)

it('a link of `join` leads to the room of its maker, and founds no other', async () => {
  async function open(link: string) {
    const opened = { room: '', create: false, link }
    await evaluate(blockOf(manual, 'replaceState'), {
      location: new URL(link),
      history: {
        replaceState: (_state: null, _title: string, hash: string) => (opened.link = new URL(hash, link).href),
      },
      addEventListener() {},
      mailbox,
      async join(name: string, options: { secret: string; create: boolean }) {
        Object.assign(opened, { room: await join(name, options), create: options.create })
        return { members: { subscribe() {} } }
      },
    })
    return opened
  }
  const made = await open('https://app.example.org/')
  expect([new URL(made.link).search, made.create]).toEqual(['', true])
  expect(await open(made.link)).toEqual({ ...made, create: false })
  await expect(open(made.link.slice(0, -1))).rejects.toMatchObject({ name: 'RoomAuthError', reason: 'secret' })
})

it('one link opens a room for each document, the same in each page', async () => {
  const given = { join, options: guideOptions, team: { name: 'team', secret: await createSecret('team') } }
  const inPage = (id: string) => evaluate(blockOf(manual, 'openDocument'), given, `await openDocument(team, '${id}')`)
  expect(await inPage('a')).toBe(await inPage('a'))
  expect(await inPage('a')).not.toBe(await inPage('b'))
})

it('[K13] a move takes keys, counters and variables along, and the old room sees no later write', async () => {
  const [before, after] = [new RecipeStory('old secret'), new RecipeStory('new secret')]
  const [[mover, removed], [moved]] = [await before.open(2), await after.open(1)]
  if (!mover || !removed || !moved) throw new Error('three tabs')
  const { room } = mover.page
  await before.settle(
    Promise.all([room.store.set('title', 'Minutes'), room.counter('votes').add(3), room.variable('draft').set('text')]),
  )
  const joinNext = vi.fn(
    async (name: string, options: { secret: string }) => (await join(name, options)) && moved.page.room,
  )
  const moving = before.start<Room>(
    mover,
    blockOf(manual, 'const next'),
    { join: joinNext, options: guideOptions },
    'next',
  )
  await vi.waitFor(async () => {
    for (const story of [before, after]) await story.pass(500)
    expect(moving.at).not.toBeNull()
  }, 60_000)
  const next = await before.end(moving)
  await after.settle(Promise.all([next.store.set('later', 'secret'), next.variable('draft').loaded]))
  expect((await after.settle(next.store.get('title')))?.value).toBe('Minutes')
  expect([await after.settle(next.counter('votes').get()), next.variable('draft').current]).toEqual([3, 'text'])
  expect([room.status, await before.settle(removed.page.room.store.get('later'))]).toEqual(['left', undefined])
})

it("revoked tickets end the guests of the leaver's open tab, and admit no further one", async () => {
  const { join, soon, network } = await createParty()
  const [ann, bob] = [await join('ann'), await join('bob')]
  const ticket = await soon(serveGuests(bob.room).invite())
  const onError = vi.fn()
  await soon(network.page().visit(ticket, { onError }))

  await soon(evaluate(blockOf(manual, 'guests.revoke'), { guests: serveGuests(ann.room) }))
  await soon(ann.room.leave())
  await network.settle()

  expect(onError).toHaveBeenCalledWith(expect.objectContaining({ name: 'TicketError' }))
  await expect(soon(network.page().visit(ticket))).rejects.toMatchObject({ name: 'TicketError' })
})

itRunsEveryBlock(manual, {
  inviteLink: 'it needs an address: test/package/first-samples.test.ts runs it',
  deleteRoom: 'it needs a server with passes: test/package/door.test.ts runs it',
})
