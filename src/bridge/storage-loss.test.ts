import { afterEach, expect, it, vi } from 'vitest'

afterEach(() => {
  vi.unstubAllGlobals()
  vi.restoreAllMocks()
})

function refuse(): never {
  throw new DOMException('no space', 'QuotaExceededError')
}

it('a loss of all databases keeps its time, and a later loss of one has its own', async () => {
  vi.resetModules()
  const { noteStorageLoss, storageLostAt } = await import('./storage-loss.js')
  const stored = new Map<string, string>()
  vi.stubGlobal('localStorage', { getItem: stored.get.bind(stored), setItem: stored.set.bind(stored) })
  vi.spyOn(console, 'warn').mockImplementation(() => {})
  const times = [null, 'corrupt', null, null].map((cause, i) => {
    vi.spyOn(Date, 'now').mockReturnValue(i + 1)
    noteStorageLoss(cause, cause ? 'comity' : 'comity:minutes:variables', [0, 0, 1, 3][i])
    return storageLostAt()
  })
  expect(times).toEqual([null, 2, 2, 4])
})

it.each([
  ['is null', null, null],
  ['is full, and has an earlier loss', { getItem: () => '5', setItem: refuse }, 5],
  ['is full, and has other text under the key', { getItem: () => 'text', setItem: refuse }, null],
])('the page that was told knows of the loss if localStorage %s', async (_title, storage, before) => {
  vi.resetModules()
  const { noteStorageLoss, storageLostAt } = await import('./storage-loss.js')
  vi.stubGlobal('localStorage', storage)
  vi.spyOn(console, 'warn').mockImplementation(() => {})
  vi.spyOn(Date, 'now').mockReturnValue(7)
  expect(storageLostAt()).toBe(before)
  noteStorageLoss('checksum mismatch', 'comity')
  expect(storageLostAt()).toBe(7)
})
