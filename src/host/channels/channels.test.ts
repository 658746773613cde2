/** One worker, and packets of a neighbour that keeps no rule. Whole rooms are in `test/scenario/channels.test.ts`. */
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import type { ChannelNews } from '../../contract/channels.js'
import { messageBytesMax, unsettledMax } from '../../shared/channel.js'
import type { Body, Packet } from '../wire/channel-packet.js'
import { packet } from '../wire/test-packets.js'
import { Channels } from './channels.js'

/** A worker whose page listens under the number 1, and answers no message. */
function listeningWorker() {
  const news: ChannelNews[] = []
  const answers = new Map<string, Packet>()
  const channels = new Channels({
    life: 1,
    present: () => [],
    now: () => 0,
    emit: (one) => news.push(one),
    links: {
      self: 'self',
      known: () => [],
      hears: () => true,
      carriersTo: () => [],
      buffered: () => 0,
      send: (to, item) => Boolean(answers.set(to, item.packet)),
    },
  })
  channels.notice({ type: 'listen', listening: 1, name: 'chat' })
  /** Opens an association, and returns a function that sends its next packet. */
  const connect = (peerId: string) => {
    let sent = 0
    const send = (body: Body) => {
      const head = { association: 7, sent, received: 0 }
      channels.receive(peerId, { type: 'channel', from: null, to: null, packet: { ...head, body } })
      if (!['open', 'ack', 'reset'].includes(body.type)) sent += 1
    }
    send({ type: 'open' })
    return send
  }
  return { channels, news, answers, connect }
}

const piece = (size: number, length = 1): Body => ({ type: 'piece', stream: 1, size, data: new Uint8Array(length) })

it('takes any packets in any order, and ends each stream that it has told of', async () => {
  await fc.assert(
    fc.property(fc.array(packet, { maxLength: 30 }), (packets) => {
      const { channels, news, connect } = listeningWorker()
      const send = connect('ann')
      for (const { body } of packets) send(body)
      channels.departed('ann')
      const streamsOf = (type: string) =>
        news.flatMap((one) => (one.type === type && 'stream' in one ? one.stream : []))
      expect(streamsOf('ended').sort()).toEqual(streamsOf('stream').sort())
    }),
  )
})

it('ends the association of a sender with more unsettled messages than a page may have', () => {
  const { answers, connect, news } = listeningWorker()
  const send = connect('ann')
  for (let i = 0; i <= unsettledMax; i++) send(piece(1))
  expect(news).toHaveLength(unsettledMax)
  expect(answers.get('ann')?.body).toEqual({ type: 'reset', reason: 'lost' })
})

it('ends the association whose piece does not fit its message', () => {
  const { answers, connect, news } = listeningWorker()
  const send = connect('ann')
  send(piece(3, 2))
  send(piece(3, 2))
  expect(news).toEqual([])
  expect(answers.get('ann')?.body.type).toBe('reset')
})

it('acknowledges only the oldest unfinished message while all together are too large', () => {
  const { answers, connect } = listeningWorker()
  const [ann, bob, eve] = [connect('ann'), connect('bob'), connect('eve')]
  for (const send of [ann, bob, eve, ann, bob, eve]) send(piece(messageBytesMax))
  const acknowledged = () => ['ann', 'bob', 'eve'].map((peerId) => answers.get(peerId)?.received)
  expect(acknowledged()).toEqual([2, 1, 0])
  ann({ type: 'cancel', stream: 1 })
  expect(acknowledged().slice(1)).toEqual([2, 2])
})
