import { expect, it, onTestFinished } from 'vitest'
import { Bench } from '../test-kit.js'

it('[M10] a closing server reports no page as gone', async () => {
  const bench = new Bench()
  onTestFinished(() => bench.dispose())
  const server = await bench.server()
  await bench.entered(server.url, 'room', 'alice')
  const bob = await bench.entered(server.url, 'room', 'bob')
  const heard: string[] = []
  bob.socket.on('message', (data) => heard.push(String(data)))

  await Promise.all([server.close(), bob.closed])

  expect(heard).toEqual([])
})
