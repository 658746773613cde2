import { expect, it } from 'vitest'
import { editKey } from '../index.js'
import { replicate } from '../reducer/index.js'
import { effectsOf } from './effects.js'
import { planOffice } from './test-office.js'

it('names the other users that hold the lock of a key that the restore changes', async () => {
  const { enter, done, until } = await planOffice()
  const [ann, ben, cat, dan] = [await enter('ann'), await enter('ben'), await enter('cat'), await enter('dan')]
  await ann.set('same', 1)
  const id = await done(ann.versions.save())
  for (const key of ['mine', 'his', 'cards/1']) await ann.set(key, 1)
  const edits = [editKey(ann.room.store, 'mine'), editKey(ben.room.store, 'his'), editKey(cat.room.store, 'same')]
  await until(() => edits.every(({ state }) => state === 'held'))
  await done(dan.room.locks.acquire('cards', { scope: 'tree' }))
  const { holders, stays } = await done(effectsOf(ann.room, ann.versions, id))
  expect([holders.sort(), stays]).toEqual([[ben.room.user, dan.room.user].sort(), []])
})

it('names a game, a counter and a queue, also one that only another page has opened', async () => {
  const { enter, done } = await planOffice()
  const [ann, ben] = [await enter('ann'), await enter('ben')]
  await done(replicate(ann.room, 'moves', { initial: 0, reduce: (count: number) => count + 1 }).dispatch(null as never))
  await done(ann.room.counter('tickets').add(1))
  await done(ann.room.queue('jobs/').push('mail'))
  const id = await done(ann.versions.save())
  expect(await done(effectsOf(ben.room, ben.versions, id))).toEqual({
    holders: [],
    stays: ['games', 'counters', 'queues'],
  })
})
