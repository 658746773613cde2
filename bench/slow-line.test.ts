import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { SlowLine } from './slow-line.js'

it('delivers the answers of two servers whole, and no sooner than their shared line allows', async () => {
  const body = Buffer.from(Array.from({ length: 20_000 }, (_, index) => index % 251))
  const line = new SlowLine({ bitsPerSecond: 1_600_000, roundTrip: 150 })
  onTestFinished(() => line.close())
  const open = async (): Promise<string> => {
    const server = createServer((_request, response) => response.end(body))
    onTestFinished(() => void server.close())
    await once(server.listen(0, '127.0.0.1'), 'listening')
    return line.to(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  }
  const urls = [await open(), await open()]
  const began = performance.now()
  const answers = await Promise.all(urls.map(async (url) => Buffer.from(await (await fetch(url)).arrayBuffer())))
  expect(performance.now() - began).toBeGreaterThanOrEqual(line.timeOf(0) + line.timeOf(2 * body.length) - 5)
  expect(answers.map((answer) => answer.equals(body))).toEqual([true, true])
})

it('lets a new connection wait for its handshake', async () => {
  const line = new SlowLine({ bitsPerSecond: 1e9, roundTrip: 100, hasHandshake: true })
  const server = createServer((_request, response) => response.end())
  onTestFinished(() => {
    for (const one of [line, server]) one.close()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = await line.to(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  const began = performance.now()
  await fetch(url)
  expect(performance.now() - began).toBeGreaterThanOrEqual(195)
})

it('carries a datagram and its answer in no less than a round trip', async () => {
  const line = new SlowLine({ bitsPerSecond: 1_600_000, roundTrip: 150 })
  const [server, client] = [createSocket('udp4'), createSocket('udp4')]
  onTestFinished(() => {
    for (const one of [line, server, client]) one.close()
  })
  server.on('message', (text, { port }) => server.send(`${text} back`, port, '127.0.0.1'))
  await once(server.bind(0, '127.0.0.1'), 'listening')
  const port = await line.toUdp(server.address().port)
  const began = performance.now()
  client.send('there', port, '127.0.0.1')
  const [answer] = await once(client, 'message')
  expect(performance.now() - began).toBeGreaterThanOrEqual(145)
  expect(String(answer)).toBe('there back')
})
