/** A server on a disk that is full. */
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { httpStorage } from '../../mailbox/storage/http.js'
import { Bench } from '../test-kit.js'
import { box, copyOf, newFolder, put, start } from './test-mailbox.js'

const disk = vi.hoisted(() => ({ freeBytes: 0, totalBytes: 0, isFull: false, flushed: [] as string[] }))

vi.mock('node:fs/promises', async (original) => {
  const real = await original<typeof import('node:fs/promises')>()
  const needSpace = (): void => {
    if (disk.isFull) throw Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' })
  }
  return {
    ...real,
    statfs: async () => ({ bsize: 1, bavail: disk.freeBytes, blocks: disk.totalBytes }),
    async mkdir(path: string, options: object) {
      if (!existsSync(path)) needSpace()
      return real.mkdir(path, options)
    },
    async writeFile(path: string, bytes: Uint8Array, options?: { flush?: boolean }) {
      needSpace()
      if (options?.flush) disk.flushed.push(path)
      return real.writeFile(path, bytes, options)
    },
    async open(path: string, flags: string, mode?: number) {
      if (flags !== 'r') needSpace()
      return real.open(path, flags, mode)
    },
  }
})

const bench = new Bench()
const [small, other, large] = [copyOf('a', 100), copyOf('b', 100), copyOf('c', 5_000)]
const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
beforeEach(() => {
  Object.assign(disk, { freeBytes: 2 ** 40, totalBytes: 2 ** 40, isFull: false, flushed: [] })
  warn.mockClear()
})
afterEach(() => bench.dispose())

test('[X5] a copy is flushed', async () => {
  const directory = newFolder()
  const { url } = await start({ mailbox: { directory } })
  await put(httpStorage({ url, address: 'trip' }), small)
  expect(disk.flushed).toContainEqual(expect.stringMatching(new RegExp(`${box}.+\\.tmp$`)))
})

test('[X5] copies leave a reserve of the disk free, and the metrics show bytes and refusals', async () => {
  const server = await start({ mailbox: { directory: newFolder() } })
  const client = httpStorage({ url: server.url, address: 'trip' })
  await put(client, small)
  disk.freeBytes = 64 * 2 ** 20 + 1_000
  await expect(put(client, large)).rejects.toMatchObject({ reason: 'limit', message: expect.stringContaining('disk') })
  disk.freeBytes = 2 ** 20
  expect(await put(client, other, small)).toEqual([other.id])
  const lines = (await (await fetch(`${server.url.replace('ws', 'http')}/metrics`)).text()).split('\n')
  expect(lines).toEqual(
    expect.arrayContaining([
      '# TYPE comity_signaling_mailbox_bytes gauge',
      'comity_signaling_mailbox_bytes 8192',
      'comity_signaling_mailbox_refused{reason="bytes"} 1',
      'comity_signaling_mailbox_refused{reason="copies"} 0',
    ]),
  )
})

test.each([
  ['is small', 20 * 2 ** 20],
  ['tells no size', 0],
])('[X5] a disk that %s takes copies', async (_, bytes) => {
  Object.assign(disk, { freeBytes: bytes, totalBytes: bytes })
  const { url } = await start({ mailbox: { directory: newFolder() } })
  expect(await put(httpStorage({ url, address: 'trip' }), large)).toEqual([large.id])
})

test.each([false, true])('[X5] a server starts on a full disk, with a state file: %s', async (hasState) => {
  const folder = newFolder()
  const options = { mailbox: { directory: folder }, ...(hasState && { stateFile: join(folder, 'state.json') }) }
  const first = await start(options)
  await put(httpStorage({ url: first.url, address: 'trip' }), small)
  await first.close()
  disk.isFull = true
  const { url } = await start(options)
  await bench.entered(url, 'trip', 'ann')
  expect(await httpStorage({ url, address: 'trip' }).get(box, small.id)).toEqual(small.bytes)
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('ENOSPC'))
})

test('[X5] a server whose directory found no space makes it when there is some', async () => {
  const directory = join(newFolder(), 'boxes')
  disk.isFull = true
  const { url } = await start({ mailbox: { directory } })
  disk.isFull = false
  await put(httpStorage({ url, address: 'trip' }), small)
  expect(readdirSync(directory)).toContainEqual(expect.stringContaining(box))
})
