import { once } from 'node:events'
import { statSync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { CompressedSender } from './compressed.js'

it('closes the file of a visitor who has left, since Node ends a process that collects an open one', async () => {
  const path = join(import.meta.dirname, '../../../package.json')
  await using sample = await open(path)
  const streams = vi.spyOn(Object.getPrototypeOf(sample) as FileHandle, 'createReadStream')
  const server = createServer()
  onTestFinished(() => {
    streams.mockRestore()
    server.close()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  fetch(url, { headers: { 'accept-encoding': 'gzip' } }).catch(() => {})
  const [request, response] = (await once(server, 'request')) as [IncomingMessage, ServerResponse]
  request.socket.destroy()
  await once(response, 'close')
  await expect(new CompressedSender().send(request, response, path, statSync(path), 'tag')).rejects.toThrow()
  expect(streams.mock.contexts.map((file) => (file as FileHandle).fd)).toEqual([-1])
})
