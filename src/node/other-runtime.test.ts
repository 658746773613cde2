import { deserialize } from 'node:v8'
import { expect, it, vi } from 'vitest'
import { temporaryPath } from '../storage/lmdb/test-directories.js'
import { join } from './index.js'

vi.mock('node:v8', async (original) => {
  const v8 = await original<typeof import('node:v8')>()
  return { ...v8, deserialize: vi.fn(v8.deserialize) }
})

it('a runtime that cannot read the format of a directory says so, and leaves its data', async () => {
  const options = { directory: temporaryPath(), webrtc: false }
  const room = await join('minutes', options)
  await room.store.set('title', 'Monday')
  await room.leave()

  const refuse = (): never => {
    throw new Error('Unable to deserialize data.')
  }
  await vi.mocked(deserialize).withImplementation(refuse, async () => {
    await expect(join('minutes', options)).rejects.toThrow('was written by another runtime')
  })

  const again = await join('minutes', options)
  expect(await again.store.get('title')).toMatchObject({ value: 'Monday' })
  await again.leave()
})
