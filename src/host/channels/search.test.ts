import { expect, it } from 'vitest'
import type { ChannelNews } from '../../contract/channels.js'
import type { Body, Packet } from '../wire/channel-packet.js'
import { Channels } from './channels.js'

/** The worker of `ann`, whose page has begun a search and has sent a message. `bob` has a session, and no link yet. */
function searching() {
  const world = { now: 0, isLinked: false }
  const news: ChannelNews[] = []
  const sent: Packet[] = []
  const channels = new Channels({
    life: 1,
    present: () => ['ann', 'bob'],
    now: () => world.now,
    emit: (one) => news.push(one),
    links: {
      self: 'ann',
      known: () => (world.isLinked ? ['bob'] : []),
      hears: () => world.isLinked,
      carriersTo: () => [],
      send: (_to, { packet }) => sent.push(packet) > 0,
      buffered: () => 0,
    },
  })
  channels.notice({ type: 'use' })
  channels.notice({ type: 'send', message: 1, streams: { name: 'chat', to: null }, body: new Uint8Array(1) })
  const hear = (association: number, body: Body): void =>
    channels.receive('bob', {
      type: 'channel',
      from: null,
      to: null,
      packet: { association, sent: 0, received: 0, body },
    })
  /** Bob's link comes up, and he listens. Returns the id of the association. */
  const meet = (): number => {
    world.isLinked = true
    channels.met('bob')
    const id = sent.at(-1)?.association ?? 0
    hear(id, { type: 'listen', stream: 1, name: 'chat' })
    return id
  }
  return { world, channels, news, sent, hear, meet }
}

it('sends a message of a search to a member whose route comes later', () => {
  const { sent, meet } = searching()
  meet()
  expect(sent.filter(({ body }) => body.type === 'piece')).toHaveLength(1)
})

it('ends a search without a member that gets no route', () => {
  const { world, channels, news } = searching()
  world.now = 3_000
  channels.tick()
  expect(news).toEqual([{ type: 'searched' }, { type: 'settled', message: 1, delivered: [], found: [] }])
})

it('keeps its streams when an `open` that has crossed its own comes late', () => {
  const { news, hear, meet } = searching()
  meet()
  hear(2, { type: 'open' })
  expect(news.map(({ type }) => type)).toEqual(['stream'])
})

it('opens anew if that `open` is from a peer that has lost the association', () => {
  const { news, sent, hear, meet } = searching()
  const id = meet()
  hear(2, { type: 'open' })
  expect(sent.at(-1)).toMatchObject({ association: id, body: { type: 'probe' } })
  hear(id, { type: 'reset', reason: 'lost' })
  expect([news[1]?.type, sent.at(-1)?.body.type]).toEqual(['ended', 'open'])
})
