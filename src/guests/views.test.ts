import { describe, expect, it, vi } from 'vitest'
import { isThorough } from '../../test/thorough.js'
import { ObservableValue } from '../client/observable.js'
import { createSecret } from '../index.js'
import { replicate } from '../reducer/index.js'
import { serveGuests, visit } from './index.js'
import { Link } from './link.js'
import { createParty } from './test-party.js'

/** One member with an observable of the test's own, and a ticket. */
async function sharing<T>(initial: T, options = {}) {
  const party = await createParty()
  const ann = await party.member('ann')
  const source = new ObservableValue(initial)
  const share = ann.guests.share('value', source, options)
  const ticket = await party.soon(ann.guests.invite({ role: 'reader' }))
  return { ...party, ann, source, share, ticket }
}

/** The sizes of the messages that links send from now on. */
function watchMessages(): () => number[] {
  const send = vi.spyOn(Link.prototype, 'send')
  return () => {
    const sizes = send.mock.calls.map(([message]) => message.length)
    send.mockRestore()
    return sizes
  }
}

describe('a view', () => {
  it('[U7] follows the store, a variable, presence and the holders of a lock', async () => {
    const { member, guest, soon, network } = await createParty()
    const { room, guests } = await member('ann')
    guests.share('color', room.variable('color'))
    guests.share('here', room.presence, { view: (states) => [...states.values()] })
    guests.share('isHeld', room.locks.observe('doc'), { view: ({ holder }) => holder !== null })
    const { table } = await guest(await soon(guests.invite()))
    const views = ['title', 'color', 'here', 'isHeld'].map((name) => table.observe(name))
    expect(views.map(({ isLoaded }) => isLoaded)).toEqual([false, false, false, false])
    await soon(Promise.all(views.map(({ loaded }) => loaded)))
    expect(views.map(({ current }) => current)).toEqual([undefined, undefined, [], false])

    room.variable('color').set('red')
    room.presence.declare('typing')
    await soon(Promise.all([room.store.set('title', 'Minutes'), room.locks.acquire('doc')]))
    await network.settle()

    expect(views.map(({ current }) => current)).toEqual(['Minutes', 'red', ['typing'], true])
    expect(table).toMatchObject({ status: 'ready', role: 'guest', user: expect.stringMatching(/^guest:[0-9a-f]{32}$/) })
    expect(table.observe('title')).toBe(views[0])
    expect(room.members.current).toHaveLength(1)
  })

  it('[U7] is computed for each guest, also if `view` fills one object again and again', async () => {
    const scratch = { card: '' }
    const view = (hands: Record<string, string>, { user }: { user: string }) =>
      Object.assign(scratch, { card: hands[user] })
    const { ann, guest, soon, source, network } = await sharing({ bob: 'ace', eve: 'two' }, { view })
    const hands = []
    for (const user of ['bob', 'eve'])
      hands.push((await guest(await soon(ann.guests.invite({ user })))).table.observe('value'))
    await network.settle()
    const sizes = watchMessages()

    source.set({ bob: 'king', eve: 'two' })
    await network.settle()

    expect(hands.map(({ current }) => current)).toEqual([{ card: 'king' }, { card: 'two' }])
    expect(sizes()).toHaveLength(1)
  })

  it('[U7] travels as a difference, and keeps the objects of its unchanged parts, also over a change of member', async () => {
    const { member, guest, soon, network } = await createParty()
    const ann = await member('ann')
    const share = ({ guests, room }: typeof ann) => guests.share('notes', room.store.observeAll('note/'))
    share(ann)
    await soon(Promise.all(Array.from({ length: 100 }, (_, i) => ann.room.store.set(`note/${i}`, 'x'.repeat(1_000)))))
    const { table } = await guest(await soon(ann.guests.invite()))
    const notes = table.observe<ReadonlyMap<string, { value: string }>>('notes')
    await network.settle()
    const first = notes.current?.get('note/50')
    const sizes = watchMessages()

    await soon(ann.room.store.transact({ then: [{ delete: 'note/0' }, { set: 'note/99', value: 'new' }] }))
    await network.settle()
    expect(sizes()).toEqual([expect.toSatisfy((size) => size < 150)])
    share(await member('bob'))
    await network.settle()
    const before = notes.current
    ann.page.close()
    await network.settle()

    expect([table.status, before?.size, before?.get('note/99')?.value]).toEqual(['ready', 99, 'new'])
    expect(notes.current).toBe(before)
    expect(notes.current?.get('note/50')).toBe(first)
  })

  it('[U7] comes at most once in 50 ms, and ends with the latest value', async () => {
    const { guest, ticket, source, network } = await sharing(0)
    const seen: unknown[] = []
    ;(await guest(ticket)).table.observe('value').subscribe((value) => seen.push(value))
    await network.settle()

    for (let count = 1; count <= 200; count++) {
      source.set(count)
      await network.advance(5)
    }
    await network.settle()

    expect(seen.at(-1)).toBe(200)
    expect(seen.length).toBeLessThan(60)
  })

  it.runIf(isThorough)('[U7] skips what a slow guest has missed, and delays no other guest', async () => {
    const noise = (seed: number) => new Uint8Array(500_000).fill(seed)
    const { guest, ticket, source, network, until } = await sharing(noise(0))
    const [slow, quick] = [await guest(ticket), await guest(ticket)]
    const seen: unknown[] = []
    slow.table.observe<Uint8Array>('value').subscribe((value) => seen.push(value?.[0]))
    const other = quick.table.observe<Uint8Array>('value')
    await network.settle()

    slow.page.freeze(6_000)
    for (let count = 1; count <= 8; count++) {
      source.set(noise(count))
      await until(() => other.current?.[0] === count, 600)
    }
    await until(() => seen.at(-1) === 8)

    expect(seen).toEqual([0, 1, 8])
  })

  it('[U7] that throws or is too large sends nothing of itself, tells both sides, and comes back', async () => {
    const view = (value: string) => {
      if (value === 'bad') throw new Error('the ace of spades')
      return value === 'large' ? 'x'.repeat(2 ** 20) : value === 'async' ? Promise.resolve(1) : value
    }
    const { ann, guest, ticket, source, network, soon } = await sharing('bad', { view })
    const { table, errors } = await guest(ticket)
    const value = table.observe('value')
    await expect(soon(value.loaded)).rejects.toMatchObject({ name: 'ShareError', reason: 'view', share: 'value' })

    const seen = []
    for (const next of ['good', 'large', 'fine', 'async']) {
      source.set(next)
      await network.settle()
      seen.push(value.current)
    }

    expect(seen).toEqual(['good', 'good', 'fine', 'fine'])
    expect(errors).toMatchObject([{ reason: 'view' }, { reason: 'too-large' }, { reason: 'view' }])
    expect(errors.map(({ message, cause }) => `${message} ${cause}`).join()).not.toContain('spades')
    expect(ann.errors).toMatchObject([
      { cause: { message: 'the ace of spades' } },
      { reason: 'too-large' },
      { cause: expect.any(TypeError) },
    ])
  })

  it('of a name that is not shared rejects with the remedy, and arrives once it is shared', async () => {
    const { ann, guest, ticket, network, soon, share } = await sharing(1)
    const { table, errors } = await guest(ticket)
    const [later, value] = [table.observe('later'), table.observe('value')]

    await expect(soon(later.loaded)).rejects.toThrow('"later" is not shared: check the name')
    ann.guests.share('later', new ObservableValue('here'))
    share.dispose()
    await network.advance(3_000)

    expect([later.current, value.current]).toEqual(['here', 1])
    expect(errors).toMatchObject([
      { reason: 'not-shared', share: 'later' },
      { reason: 'not-shared', share: 'value' },
    ])
  })

  it('is not harmed by an app that sorts it in place', async () => {
    const { guest, ticket, source, network } = await sharing(['c', 'a', 'b'].map((letter) => letter.repeat(50)))
    const list = (await guest(ticket)).table.observe<string[]>('value')
    await network.settle()

    list.current?.sort()
    source.set([...source.current, 'd'])
    await network.settle()

    expect(list.current).toEqual(source.current)
  })

  it('ends with its visit', async () => {
    const { guest, ticket, ann, network } = await sharing(1)
    const { table } = await guest(ticket)
    const waiting = table.observe('value').loaded

    table.leave()
    await network.settle()

    await expect(waiting).rejects.toMatchObject({ code: 'room-left' })
    await expect(table.observe('title').loaded).rejects.toMatchObject({ code: 'room-left' })
    expect([table.status, ann.guests.online.current]).toEqual(['left', []])
  })
})

describe('wrong arguments', () => {
  it('of serveGuests name the remedy', async () => {
    const { network, member } = await createParty()
    const { room, guests } = await member('ann')
    const open = await network.page().join('open')

    expect(() => serveGuests(open)).toThrow(/expected a private room.*createSecret/)
    expect(() => serveGuests({} as never)).toThrow('expected the room that join() has resolved with')
    expect(() => serveGuests(room)).toThrow('serves the guests of this room already')
    guests.close()
    expect(() => guests.share('a', room.members)).toThrow('call serveGuests() again')
    expect(() => serveGuests(room, { token: 'text' as never })).toThrow('options.token: expected a function')
    expect(serveGuests(room)).not.toBe(guests)
  })

  it('of share show nothing by mistake', async () => {
    const { room, guests } = await (await createParty()).member('ann')
    const game = replicate(room, 'cards', { initial: 0, reduce: (state: number) => state })

    expect(() => guests.share('game', game)).toThrow('expected no game')
    expect(() => guests.share('a', room.members, { filter: () => [] } as never)).toThrow(
      'options.filter: unknown option, expected view',
    )
    expect(() => guests.share('a', room.members, (() => []) as never)).toThrow('options: expected an object')
    expect(() => guests.share('a', 'text' as never)).toThrow('source: expected an observable')
    expect(() => guests.share('title', room.members)).toThrow('"title" is shared already')
    expect(() => guests.share('x'.repeat(201), room.members)).toThrow(expect.objectContaining({ limit: 'shareName' }))
  })

  it('of invite make no ticket', async () => {
    const { guests } = await (await createParty()).member('ann')

    await expect(guests.invite({ expires: 3_600_000 })).rejects.toThrow(
      'expected a time in the future, such as Date.now() +',
    )
    await expect(guests.invite({ expires: new Date('never') })).rejects.toThrow(RangeError)
    await expect(guests.invite({ expiresIn: 5 } as never)).rejects.toThrow('options.expiresIn: unknown option')
    await expect(guests.invite({ uses: 0 })).rejects.toThrow('from 1 to 1000')
    await expect(guests.invite({ user: '' })).rejects.toThrow(RangeError)
    await guests.tickets.loaded
    expect(guests.tickets.current).toEqual([])
  })

  it('[U2] tell a secret from a ticket, in both directions', async () => {
    const { network, member, secret, soon } = await createParty()
    const ticket = await soon((await member('ann')).guests.invite())
    const page = network.page()

    await expect(page.visit(secret)).rejects.toMatchObject({
      reason: 'secret',
      message: expect.stringContaining('join()'),
    })
    await expect(page.join('party', { secret: ticket })).rejects.toMatchObject({
      name: 'RoomAuthError',
      message: expect.stringContaining('visit()'),
    })
    await expect(page.visit(ticket.slice(0, -1))).rejects.toMatchObject({ name: 'TicketError', reason: 'damaged' })
    await expect(visit(ticket, { signaling: 'ws://127.0.0.1:1' })).rejects.toThrow("import it from 'comity/node'")
  })

  it('[U2] keep the tickets of two rooms apart, also after an import', async () => {
    const { network, member, soon } = await createParty()
    const ann = await member('ann')
    const ticket = await soon(ann.guests.invite())
    const other = await network.page().join('party', { secret: await createSecret('party') })
    await soon(other.import(await soon(ann.room.export()), { tickets: true }))
    const guests = serveGuests(other)
    await soon(guests.tickets.loaded)

    expect(guests.tickets.current).toEqual([])
    await expect(guests.revoke(ticket)).rejects.toMatchObject({ reason: 'other-room' })
    await expect(soon(guests.revoke('0'.repeat(32)))).rejects.toMatchObject({ reason: 'unknown' })
  })
})

it.runIf(isThorough)(
  '[U13] a guest asks for 256 names, and a member takes 250 guests',
  { timeout: 120_000 },
  async () => {
    const { ticket, knock, soon, ann, until } = await sharing(1)
    const tables = await soon(Promise.all(Array.from({ length: 250 }, () => knock(ticket).visiting)))
    const late = knock(ticket)
    await until(() => late.waits.includes('full'))
    expect(ann.guests.online.current).toHaveLength(250)

    tables[0]?.leave()
    const table = await soon(late.visiting)

    for (let count = 0; count < 256; count++) table.observe(`name ${count}`)
    expect(() => table.observe('one more')).toThrow(expect.objectContaining({ limit: 'shareNames', value: 256 }))
  },
)
