/** The list has the order in which the room has had its versions, whenever those have reached the server. */
import { expect, it } from 'vitest'
import { LimitedStorage, planOffice } from './test-office.js'

it('the room before a deletion stands at the time of that deletion, also if it is filed later', async () => {
  const { enter, network, done } = await planOffice()
  const ann = await enter('ann')
  // The version of the second deletion waits for the pace.
  for (const word of ['first ', 'other ']) {
    ann.text.insert(0, word.repeat(100))
    await network.advance(6_000)
    ann.text.delete(0, ann.text.length)
    await network.advance(6_000)
  }
  ann.text.insert(0, 'The end.')
  await done(ann.versions.save('newest'))
  const all = await ann.list()
  const times = all.map(({ at }) => at)
  expect([all.length >= 3, all[0]?.label, times]).toEqual([true, 'newest', [...times].sort((a, b) => b - a)])
})

it('a version whose upload is overtaken stands behind the later one', async () => {
  const storage = new LimitedStorage()
  const { enter, network, done, until } = await planOffice(storage)
  const [ann, ben] = [await enter('ann'), await enter('ben')]
  await ann.set('day', 'Monday')
  await ann.saved()
  const { put } = storage
  let arrive: (() => void) | undefined
  storage.put = async (...given) => {
    storage.put = put
    await new Promise<void>((resolve) => {
      arrive = resolve
    })
    return storage.put(...given)
  }
  const hers = ann.versions.save('Monday')
  await until(() => arrive)
  await network.advance(2_000)
  await ben.set('day', 'Tuesday')
  await done(ben.versions.save('Tuesday'))
  arrive?.()
  await done(hers)
  expect((await ben.list()).flatMap(({ label }) => label || [])).toEqual(['Tuesday', 'Monday'])
})
