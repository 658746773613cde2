import { describe, expect, it } from 'vitest'
import { Doc } from 'yjs'
import { everyNth } from '../../../test/thorough.js'
import { peerOf } from '../../client/entry-peer.js'
import type { PagePeer } from '../../client/page/peer.js'
import { serveGuests } from '../../guests/index.js'
import { contentOf } from '../../react/content.js'
import { replicate } from '../../reducer/index.js'
import { ComityProvider } from '../../yjs/index.js'
import { mailbox, observeMailbox } from '../index.js'
import { planTrip, TestStorage } from '../test-trip.js'

const rules = { initial: [] as string[], reduce: (moves: string[], move: string) => [...moves, move] }

describe('[X2, X3] people who come in turn', () => {
  it('an invitation shows the store, variables, games and documents after all have left', async () => {
    const { visit, done, warnings } = await planTrip()
    await visit('ann', async ({ room, set }) => {
      const provider = new ComityProvider(room, 'notes', new Doc())
      await set('city', 'Porto')
      await done(room.variable('title').set('Spring'))
      await done(replicate(room, 'chess', rules).dispatch('e4'))
      provider.doc.getText().insert(0, 'Bring boots')
      provider.destroy()
    })
    // This page replaces the copy, and never opens its document.
    await visit('cat', ({ set }) => set('day', 'Monday'))
    await visit('ben', async ({ room, store }) => {
      const [provider, title] = [new ComityProvider(room, 'notes', new Doc()), room.variable('title')]
      const game = replicate(room, 'chess', rules)
      await done(Promise.all([provider.loaded, title.loaded, game.loaded]))
      expect(await store()).toMatchObject({ city: 'Porto', day: 'Monday' })
      expect([title.current, game.current, provider.doc.getText().toString()]).toEqual([
        'Spring',
        ['e4'],
        'Bring boots',
      ])
    })
    expect(warnings).toEqual([])
  })

  it('increments add up, one person gets the seat, and tokens and phases rise', async () => {
    const storage = new TestStorage()
    const { visit, done } = await planTrip(storage)
    const last = { token: 0, phase: -1 }
    for (const [i, name] of ['ann', 'ben', 'cat', 'ann', 'ann', 'cat', 'ben', 'ann'].entries()) {
      await visit(name, async ({ room, took }) => {
        expect(took).toBeLessThan(1_000)
        expect(await done(room.counter('visits').add(1))).toBe(i + 1)
        expect((await done(room.store.update('seat', (owner) => owner ?? name))).value).toBe('ann')
        expect(room.unmerged.current).toEqual([])
      })
      // Neither of these changes the store.
      await visit(i % 2 ? 'ben' : 'dan', async ({ room }) => {
        const token = await done(room.locks.request('plan', (lock) => lock.token))
        const { phase } = await done(room.barrier('vote', { parties: 1, count: 'users' }).wait({ value: 'yes' }))
        expect([token > last.token, phase > last.phase]).toEqual([true, true])
        Object.assign(last, { token, phase })
      })
      expect(storage.copies.size).toBe(1)
    }
  })

  it('a browser whose log has grown by visits without work still goes on from the copy', async () => {
    const storage = new TestStorage()
    const { visit, done } = await planTrip(storage)
    await visit('ann', ({ room }) => done(room.counter('n').add(1)))
    const { put } = storage.calls
    for (let i = 0; i < 6; i++) await visit('ann', ({ store }) => store())
    expect(storage.calls).toMatchObject({ get: 0, put })
    await visit('ben', ({ room }) => done(room.counter('n').add(1)))
    await visit('ann', async ({ room, took }) => {
      expect([await done(room.counter('n').add(1)), room.unmerged.current, took < 1_000]).toEqual([3, [], true])
    })
  })

  it('work of a browser that is killed early arrives at its next visit, and a conflict is listed once', async () => {
    const { visit, enter } = await planTrip()
    await visit('ann', ({ set }) => set('city', 'Porto'))
    const ann = await enter('ann')
    await ann.set('ann', 1)
    await ann.set('city', 'Faro')
    expect(ann.room.unsaved.current).toBe(1)
    await ann.crash()
    await visit('ben', ({ set }) => set('city', 'Braga'))
    const listed: unknown[] = []
    for (const name of ['ann', 'cat', 'ben'])
      await visit(name, async ({ room, store }) => {
        expect(await store()).toEqual({ ann: 1, city: 'Braga' })
        listed.push(...room.unmerged.current.map(({ value }) => [name, value]))
      })
    expect(listed).toEqual([['ann', 'Faro']])
  })

  it.each(
    everyNth(
      [
        ['two newcomers', 'cat', 'dan'],
        ['a newcomer and a browser that is behind', 'cat', 'ann'],
        ['the last visitor and a newcomer', 'ben', 'cat'],
        ['the last visitor and a browser that is behind', 'ann', 'ben'],
        ['two tabs', 'ann', 'ann'],
      ] as const,
      5,
      2,
    ),
  )('%s arrive at once, and one gets the seat', async (_, ...names) => {
    for (const gap of [0, 30, 70]) {
      const { visit, open, done, network } = await planTrip('/signal', { seed: `gap ${gap}` })
      for (const name of ['ann', 'ben']) await visit(name, ({ room }) => done(room.counter('n').add(1)))
      const take = async (name = '') => (await open(name)).room.counter('n').add(1)
      const first = take(names[0])
      await network.advance(gap)
      expect((await done(Promise.all([first, take(names[1])]))).sort()).toEqual([3, 4])
      await network.close()
    }
  })

  it('a page that wakes up goes on from the work of the night', async () => {
    const { visit, enter, done, network } = await planTrip()
    const ann = await enter('ann')
    await done(ann.room.counter('n').add(1))
    await ann.saved()
    network.partition(['ann'])
    ann.page.freeze(30_000)
    await visit('ben', ({ room }) => done(room.counter('n').add(1)))
    await network.advance(28_000)
    expect(await done(ann.room.counter('n').add(1))).toBe(3)
  })

  it('a document from an earlier page of the browser is sent only if it adds to the copy', async () => {
    const storage = new TestStorage()
    const { open, network } = await planTrip(storage)
    const doc = new Doc()
    const puts: number[] = []
    for (const edit of [() => doc.getText().insert(0, 'Boots'), () => {}, () => doc.getText().delete(0, 1), () => {}]) {
      edit()
      const { room, crash } = await open('ann')
      const [provider, { put }] = [new ComityProvider(room, 'notes', doc), storage.calls]
      await network.settle()
      puts.push(storage.calls.put - put)
      await crash()
      provider.destroy()
    }
    expect(puts).toEqual([1, 0, 1, 0])
  })

  it('a lone learner opens an invitation', async () => {
    const { visit, enter } = await planTrip()
    await visit('ann', ({ set }) => set('city', 'Porto'))
    expect(await (await enter('ben', { role: 'learner', create: false })).store()).toEqual({ city: 'Porto' })
  })

  it('a stored room that gets the option sends its copy without a write', async () => {
    const { visit, enter } = await planTrip()
    const ann = await enter('ann', { mailbox: undefined })
    await ann.set('city', 'Porto')
    expect(ann.status.current).toEqual({ state: 'unused' })
    await ann.crash()
    await visit('ann', async () => {})
    expect(await visit('ben', ({ store }) => store())).toEqual({ city: 'Porto' })
  })
})

describe('[X3] guests', () => {
  it.each([false, true])('a revoked guest stays out (the box answers late: %s)', async (isLate) => {
    const { visit, enter, done, network } = await planTrip()
    const [revoked, valid] = await visit('ann', ({ room }) => {
      const guests = serveGuests(room)
      return done(Promise.all([guests.invite(), guests.invite()]))
    })
    const ben = await enter('ben')
    await done(serveGuests(ben.room).revoke(revoked))
    await ben.crash()
    if (isLate) network.cutMailbox()
    const guests = serveGuests((await enter('ann')).room)
    const visits = Promise.allSettled([revoked, valid].map((ticket) => network.page().visit(ticket)))
    await network.advance(5_000)
    expect(guests.online.current).toHaveLength(isLate ? 0 : 1)
    network.healMailbox()
    expect(await done(visits)).toMatchObject([{ reason: { reason: 'revoked' } }, { status: 'fulfilled' }])
  })

  it('without a mailbox, a member that has reopened alone warns once', async () => {
    const { enter, warnings } = await planTrip()
    const withoutMailbox = { mailbox: undefined, partition: 'reopen' } as const
    const founder = await enter('ann', withoutMailbox)
    serveGuests(founder.room)
    await founder.crash()
    expect(warnings).toEqual([])
    const { room } = await enter('ann', withoutMailbox)
    serveGuests(room).close()
    serveGuests(room)
    expect(warnings).toEqual([expect.stringContaining('has revoked')])
  })
})

it('[X1] wrong arguments get a TypeError that names them', async () => {
  const { open } = await planTrip()
  for (const where of [undefined, '', 'ftp://example.com', { list() {} }])
    expect(() => mailbox(where as never)).toThrow(/^where: /)
  expect(() => observeMailbox({ status: 'ready' })).toThrow(TypeError)
  for (const options of [{ mailbox: '/signal' }, { mailbox: null }, { signaling: undefined }])
    await expect(open('ann', options as never)).rejects.toThrow(/^options\.mailbox: /)
})

it('[X1] RoomProvider takes an inline mailbox for the same option, unless its address changes', () => {
  const [first, second, other] = ['/signal', '/signal', '/other'].map((url) =>
    contentOf({ mailbox: mailbox(url) }, 'state'),
  )
  expect([first === second, first === other]).toEqual([true, false])
})

describe('[X3] a person who has only read', () => {
  it('goes on from a later copy with her first worker, although her log is longer', async () => {
    const { visit, open, until, done } = await planTrip()
    const ticket = (name: string) => visit(name, ({ room }) => done(room.counter('tickets').add(1)))
    await ticket('ann')
    for (let i = 0; i < 4; i++) await visit('ann', ({ store }) => store())
    expect(await ticket('ben')).toBe(2)

    const { room, saved, crash } = await open('ann')
    let restarts = 0
    ;(peerOf(room) as PagePeer).onpeerchange(() => restarts++)
    await until(() => room.status === 'ready')
    expect([restarts, await done(room.counter('tickets').add(1)), room.unmerged.current]).toEqual([0, 3, []])
    await saved()
    await crash()
    expect(await ticket('ben')).toBe(4)
  })
})
