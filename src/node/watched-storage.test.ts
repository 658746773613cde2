import { setImmediate as nextTask } from 'node:timers/promises'
import { describe, expect, it, vi } from 'vitest'
import { full } from '../storage/lmdb/faults.js'
import { watchStorage } from './watched-storage.js'

function open(write = async () => {}) {
  const storage = watchStorage({ stored: { lineage: null, groups: new Map() }, write, close() {} } as never)
  const commit = (commitIndex: number) =>
    storage.write({
      groups: [{ group: 0, entries: [], hardState: { term: 1, votedFor: null, promisedTo: null, commitIndex } }],
    })
  return { storage, commit }
}

describe("[W4] the wait for a keeper's own disk", () => {
  it('ends with the write that stores that commit index', async () => {
    const { storage, commit } = open()
    const stored = vi.fn()
    const wait = storage.whenCommitStored(5).then(stored)
    await commit(4)
    await nextTask()
    expect(stored).not.toHaveBeenCalled()
    await commit(5)
    await wait
  })

  it('names a full disk, also after the host has stopped', async () => {
    const { storage, commit } = open(() => Promise.reject(full('rooms')))
    const wait = storage.whenCommitStored(5)
    commit(5).catch(() => storage.close())
    await expect(wait).rejects.toMatchObject({ name: 'StorageError', reason: 'quota' })
    await expect(storage.whenCommitStored(5)).rejects.toMatchObject({ reason: 'quota' })
  })

  it('ends with its host', async () => {
    const { storage } = open()
    const wait = storage.whenCommitStored(5)
    storage.close()
    await expect(wait).resolves.toBeUndefined()
  })
})
