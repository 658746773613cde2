import { describe, expect, it, vi } from 'vitest'
import { Doc } from 'yjs'
import { isThorough } from '../../test/thorough.js'
import { serveGuests } from '../guests/index.js'
import type { JoinOptions, Room } from '../index.js'
import { planTrip } from '../mailbox/test-trip.js'
import { ComityProvider } from '../yjs/index.js'
import { createNetwork } from './index.js'

/** In such a room, pages and server learn of a lost line at once. */
const withoutMailbox = { defaults: '2027-02', mailbox: undefined } as const

async function trip(options: JoinOptions = {}) {
  const planned = await planTrip('/signal', {}, options)
  const { doubles } = planned
  /** What signaling tells the open page of that browser. */
  const signalingOf = (browser: string) => {
    const socket = [...doubles.internet.sockets].find(({ browserId }) => browserId === doubles.idOf(browser))
    return { isUp: socket?.isUp, shown: socket?.shown.length, isUnsure: socket?.isUnsure }
  }
  const heardBy = (room: Room) => room.members.current.filter(({ connected }) => connected).length
  return { ...planned, signalingOf, heardBy }
}

describe('goOffline', () => {
  it('cuts a browser off from the others and from signaling, until goOnline', async () => {
    const { network, enter, signalingOf, until } = await trip(withoutMailbox)
    const [ann, , cy] = [await enter('ann'), await enter('ben'), await enter('cy')]
    await network.settle()
    network.goOffline('cy')
    await network.settle()
    await ann.set('city', 'Porto')
    expect(cy.room.status).toBe('no-quorum')
    expect([signalingOf('ann').shown, signalingOf('cy').isUp]).toEqual([1, false])
    network.goOnline('cy')
    await until(() => signalingOf('cy').isUp, 200)
    await network.settle()
    expect(await cy.store()).toMatchObject({ city: 'Porto' })
  })

  it('holds for later pages, whose tabs reach each other and not the mailbox', async () => {
    const { network, visit, enter, until } = await trip()
    await visit('ann', ({ set }) => set('city', 'Porto'))
    network.goOffline('ann')
    const [first, second] = [await enter('ann'), await enter('ann')]
    await first.set('day', 'Monday')
    expect(await second.store()).toMatchObject({ city: 'Porto', day: 'Monday' })
    await until(() => first.status.current.state === 'unreachable')
    network.goOnline('ann')
    await first.saved()
    await Promise.all([first.crash(), second.crash()])
    expect(await visit('ben', ({ store }) => store())).toMatchObject({ day: 'Monday' })
  })

  it('lets the first join of a browser fail as in a real one', async () => {
    const { network, done } = await trip()
    network.goOffline('ann')
    const joining = network.page('ann').join('list', { signaling: '/signal' })
    await expect(done(joining)).rejects.toMatchObject({ name: 'SignalingError', reason: 'unreachable' })
  })

  it('refuses a page in place of a name, an unknown name, and a closed network', async () => {
    const network = createNetwork()
    expect(() => network.goOffline(network.page() as never)).toThrow(TypeError)
    expect(() => network.goOnline(undefined as never)).toThrow(TypeError)
    expect(() => network.goOnline('typo')).toThrow(RangeError)
    await network.close()
    for (const call of [network.goOffline, network.goOnline, network.stopServer, network.startServer])
      expect(() => call('browser 1')).toThrow('closed')
  })
})

describe('stopServer', () => {
  it('keeps links and boxes, and lets no newcomer in until startServer', async () => {
    const { network, enter, open, heardBy } = await trip()
    const [ann, ben] = [await enter('ann'), await enter('ben')]
    await ann.set('city', 'Porto')
    await ann.saved()
    network.stopServer()
    const cy = await open('cy', { create: false })
    await ben.set('day', 'Monday')
    await network.settle()
    expect([heardBy(ann.room), ben.status.current.state, cy.room.status]).toEqual([2, 'unreachable', 'joining'])
    network.startServer()
    await network.settle()
    expect(await cy.store()).toMatchObject({ city: 'Porto', day: 'Monday' })
  })

  it.each([
    ['stopped', true],
    ['behind-dead-proxy', false],
  ] as const)('[X2] a server that was %s tells whether its list may lack a page', async (state, isUnsure) => {
    const { network, doubles, enter, open, signalingOf, until } = await trip(withoutMailbox)
    await enter('ann')
    doubles.internet.setServer(state)
    network.goOffline('ann')
    await network.advance(1_000)
    network.startServer()
    await open('ben')
    expect(signalingOf('ben')).toEqual({ isUp: true, shown: 0, isUnsure })
    await until(() => !signalingOf('ben').isUnsure, 15_000)
  })

  it('keeps a guest that is linked, and lets another one in afterwards', async () => {
    const { network, enter, done } = await trip()
    const { room } = await enter('ann')
    const [guests, title] = [serveGuests(room, { onError() {} }), room.variable('title', { initial: 'Untitled' })]
    guests.share('title', title)
    const ticket = await done(guests.invite())
    const early = (await done(network.page('early').visit(ticket, { onWaiting() {} }))).observe('title')
    await network.settle()
    network.stopServer()
    const coming = network.page('late').visit(ticket, { onWaiting() {} })
    const arrived = vi.fn()
    void coming.then(arrived)
    await done(title.set('Spring'))
    await network.settle()
    expect([early.current, arrived.mock.calls]).toEqual(['Spring', []])
    network.startServer()
    network.goOffline('early')
    await done(title.set('Summer'))
    const late = (await done(coming)).observe('title')
    await network.settle()
    expect([early.current, late.current]).toEqual(['Spring', 'Summer'])
  })
})

describe('the doubles', () => {
  it('hold frames back on a silent line, which page and server notice only by their pings', async () => {
    const { doubles, enter, signalingOf, until } = await trip()
    await (await enter('ann')).saved()
    doubles.setLine('ann', 'silent')
    await enter('ben')
    expect([signalingOf('ann').isUp, signalingOf('ann').shown, signalingOf('ben').shown]).toEqual([true, 0, 1])
    await until(() => !signalingOf('ann').isUp && signalingOf('ben').shown === 0, 40_000)
    doubles.setLine('ann', 'up')
    await until(() => signalingOf('ann').shown === 1, 60_000)
  })

  it.runIf(isThorough).each([true, false])(
    'let a browser sleep for days at no cost (its clock counts that: %s)',
    async (counts) => {
      const { network, doubles, enter, visit, until } = await trip()
      doubles.internet.isRealistic = true
      doubles.internet.device(doubles.idOf('ann')).countsSleep = counts
      const ann = await enter('ann')
      await ann.saved()
      doubles.setAsleep('ann', true)
      await visit('ben', ({ set }) => set('city', 'Porto'))
      const before = doubles.world.events
      for (const day of [1, 2]) await network.advance(day * 43_200_000)
      expect(doubles.world.events - before).toBeLessThan(100)
      doubles.setAsleep('ann', false)
      const city = ann.room.store.observe('city')
      await until(() => city.current?.value === 'Porto')
    },
  )

  it('keep documents on a disk, until the browser loses its storage', async () => {
    const { network, doubles, open, done } = await trip()
    doubles.keepsDocuments = true
    network.goOffline('ann')
    const type = async (text: string) => {
      const { room, page } = await open('ann')
      const { doc, loaded } = new ComityProvider(room, 'notes', new Doc())
      await done(loaded)
      doc.getText().insert(doc.getText().length, text)
      await network.advance(50)
      page.crash()
      return doc.getText().toString()
    }
    expect([await type('Bring '), await type('boots')]).toEqual(['Bring ', 'Bring boots'])
    doubles.loseStorage('ann')
    expect(await type('Hats')).toBe('Hats')
  })
})
