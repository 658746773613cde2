import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { freePort } from '../../../scripts/port.js'
import { Bench } from '../../signaling/test-kit.js'
import { isServerDown } from './server-down.js'

const bench = new Bench()
afterEach(() => bench.dispose().finally(() => vi.unstubAllGlobals()))

describe('[X15] a server is found down', () => {
  it('once it has closed on loopback, and its pages have heard its goodbye', async () => {
    const server = await bench.server({ port: await freePort(), host: '127.0.0.1', settleMs: 2_000 })
    const { url } = server
    const ann = bench.client([url], 'ann')
    await ann.take('up')
    expect([await isServerDown(url), ann.hasSaidGoodbye]).toEqual([false, false])
    await server.close()
    await ann.take('down')
    expect([await isServerDown(url), ann.hasSaidGoodbye]).toEqual([true, true])
  })

  it.each([
    [502, true],
    [503, true],
    [404, false],
    [200, false],
  ])('by the status %i: %s', async (status, isDown) => {
    const proxy = createServer((_, response) => response.writeHead(status, { connection: 'close' }).end())
    onTestFinished(() => void proxy.close())
    await once(proxy.listen(0, '127.0.0.1'), 'listening')
    expect(await isServerDown(`ws://127.0.0.1:${(proxy.address() as AddressInfo).port}/signal`)).toBe(isDown)
  })

  it.each(['example.test', 'localhost.example.test'])('never by a failed request to %s', async (host) => {
    vi.stubGlobal('fetch', () => Promise.reject(new TypeError('Failed to fetch')))
    expect(await isServerDown(`wss://${host}/signal`)).toBe(false)
  })
})
