import { once } from 'node:events'
import { createServer } from 'node:net'
import { expect, it, onTestFinished, vi } from 'vitest'
import { freePort } from '../scripts/port.js'

it('gives no port twice, and none that the system gives to a server on port 0', async () => {
  const ports = await Promise.all(Array.from({ length: 100 }, freePort))
  expect(new Set(ports).size).toBe(100)
  expect(Math.max(...ports)).toBeLessThan(32_768)
})

it('passes over a port whose server has yet to start, and over one that another program uses', async () => {
  const random = vi.spyOn(Math, 'random').mockReturnValue(0.5)
  onTestFinished(() => random.mockRestore())
  const given = await freePort()
  const other = createServer().listen(given + 1, '127.0.0.1')
  onTestFinished(() => void other.close())
  // If this fails, the port is in use already.
  await once(other, 'listening').catch(() => {})
  expect([given, given + 1]).not.toContain(await freePort())
})
