import { describe, expect, it } from 'vitest'
import { MailboxError } from '../index.js'
import { planTrip, TestStorage } from '../test-trip.js'
import { Notes } from './notes.js'

const photo = crypto.getRandomValues(new Uint8Array(20_000))

/** A storage that takes copies of 10 KB. */
async function withSmallCopies() {
  const storage = new TestStorage()
  const put = storage.put.bind(storage)
  storage.put = (box, id, bytes, replaces) =>
    bytes.length > 10_000
      ? Promise.reject(new MailboxError('too-large', 'at most 10 KB'))
      : put(box, id, bytes, replaces)
  const trip = await planTrip(storage)
  const outgrow = async (name: string) => {
    const { set, crash } = await trip.enter(name)
    await set('photo', photo)
    await trip.network.advance(20_000)
    await crash()
  }
  return { ...trip, storage, outgrow }
}

describe('[X1] a room that outgrows its copy', () => {
  it('tells each later visitor, until its writer has saved again', async () => {
    const { storage, visit, enter, done, outgrow } = await withSmallCopies()
    await visit('ann', ({ set }) => set('title', 'Trip'))
    await outgrow('ann')
    for (const name of ['ben', 'cat']) {
      const error = await visit(name, ({ set, status }) => set(name, 1).then(() => status.current.error))
      expect([error, storage.copies.size]).toEqual([expect.objectContaining({ reason: 'too-large' }), 2])
    }
    const ann = await enter('ann')
    await done(ann.room.store.delete('photo'))
    await ann.saved()
    expect([ann.status.current, storage.copies.size]).toEqual([{ state: 'current' }, 1])
    await ann.crash()
    await visit('ben', async ({ store, status }) => {
      expect([await store(), status.current.error]).toEqual([{ title: 'Trip', ben: 1, cat: 1 }, undefined])
    })
  })

  it('leaves at most four notes', async () => {
    const { storage, visit, outgrow } = await withSmallCopies()
    await visit('ann', ({ set }) => set('title', 'Trip'))
    for (const name of ['ann', 'ben', 'cat', 'dan', 'eve']) await outgrow(name)
    expect(storage.copies.size).toBe(5)
  })

  it('warns for 30 days, and then any page replaces the note', () => {
    const aged = (days: number) => new Notes([['id', { browser: 'ann', at: 0 }]], days * 86_400_000)
    expect([29, 31, -31].map((days) => [aged(days).warn('ben'), aged(days).endedBy('ben')])).toEqual([
      [true, []],
      [false, ['id']],
      [false, ['id']],
    ])
  })
})
