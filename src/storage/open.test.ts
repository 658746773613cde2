import { openDB } from 'idb'
import { expect, it, onTestFinished, vi } from 'vitest'
import { openDatabase } from './open.js'

vi.mock('idb')

it.each([
  [2, 'notes'],
  [3, 'notes~'],
])('a file that is locked for %i tries gives the database %s', async (tries, name) => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const locked = new DOMException('Internal error opening database with version 1', 'UnknownError')
  vi.mocked(openDB).mockImplementation(async (name) => ({ name }) as never)
  for (let count = 0; count < tries; count++) vi.mocked(openDB).mockRejectedValueOnce(locked)

  const opening = openDatabase('notes', 1, () => {})
  await vi.runAllTimersAsync()

  expect(await opening).toEqual({ name })
})
