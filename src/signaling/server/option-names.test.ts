import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { temporaryPath } from '../../storage/lmdb/test-directories.js'
import { createSignalingServer, type SignalingServer } from './server.js'

async function start(options: object): Promise<SignalingServer> {
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0, ...options })
  onTestFinished(() => server.close())
  return server
}

it.each<[string, (directory: string) => object]>([
  ['authorise', (directory) => ({ authorise: () => false, mailbox: { directory } })],
  ['origin', () => ({ origin: ['https://example.org'] })],
  ['keep.secretsOf', (directory) => ({ keep: { directory, secretsOf: () => null } })],
  ['keep.limits.room', (directory) => ({ keep: { directory, limits: { room: 1 } } })],
  ['mailbox.limit', (directory) => ({ mailbox: { directory, limit: {} } })],
  ['mailbox.limits.byte', (directory) => ({ mailbox: { directory, limits: { byte: 1 } } })],
  ['limits.room', () => ({ limits: { room: 1 } })],
  ['stun.address', () => ({ stun: { port: 0, host: '127.0.0.1', address: '127.0.0.1' } })],
  ['redis.password', () => ({ redis: { url: 'redis://127.0.0.1:1', password: 'sesame' } })],
])('the unknown option %s is a TypeError that names it, and the server makes no file', async (name, optionsIn) => {
  const directory = join(temporaryPath(), 'data')
  const starting = start(optionsIn(directory))
  await expect(starting).rejects.toThrow(TypeError)
  await expect(starting).rejects.toThrow(`${name}: `)
  expect(existsSync(directory)).toBe(false)
})

it('withRoom() refuses an unknown option', async () => {
  const server = await start({ keep: { directory: temporaryPath() } })
  const using = server.withRoom('r', () => {}, { create: true, limit: {} } as never)
  await expect(using).rejects.toThrow(/^options\.limit: .*limits/)
})
