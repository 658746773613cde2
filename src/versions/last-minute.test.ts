/** Versions have the work that was done just before a mistake, at a bounded cost. */

import { expect, it } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import { readBackup } from './state.js'
import { minute, planOffice } from './test-office.js'

type Office = Awaited<ReturnType<typeof planOffice>>
type Person = Awaited<ReturnType<Office['enter']>>

/** The exports of all versions as text, the newest first. */
async function textsOf({ done }: Office, { versions, list }: Person): Promise<string[]> {
  const exports = await done(Promise.all((await list()).map(({ id }) => versions.export(id))))
  return exports.map((bytes) => Buffer.from(bytes).toString('latin1'))
}

/** Counts the uploads of versions from now on: the copies of their box that no index replaces. */
function countUploads({ doubles }: Office): () => number {
  const box = [...doubles.mailbox.boxes.values()].at(-1)
  let puts = 0
  doubles.mailbox.onput = (id) => {
    if (box?.has(id)) puts += 1
  }
  // An index follows each version.
  return () => puts / 2
}

it.each(
  everyNth(
    [
      { kb: 0, lines: 12 },
      { kb: 300, lines: 48 },
    ],
    2,
  ),
)('she writes for a minute, waits a minute, and empties the pad: all $lines lines return', async (story) => {
  const { enter, network, done } = await planOffice()
  const ann = await enter('ann')
  for (let i = 0; i < story.kb / 50; i++) await ann.set(`photo/${i}`, crypto.getRandomValues(new Uint8Array(50_000)))
  await done(ann.versions.save())
  for (let i = 0; i < story.lines; i++) {
    ann.text.insert(ann.text.length, `This is line ${i} of the pad.\n`)
    await network.advance((minute - 5_000) / story.lines)
  }
  const written = ann.text.toString()
  await network.advance(minute)
  ann.text.delete(0, ann.text.length)
  await network.advance(2_000)
  await ann.crash()

  const ben = await enter('ben')
  await network.advance(5_000)
  await ben.restore((await ben.list())[1]?.id ?? '')
  expect(ben.text.toString()).toBe(written)
})

it('the list has the pad at once, also beside a colleague and just after another deletion', async () => {
  const office = await planOffice()
  const [ann] = [await office.enter('ann'), await office.enter('ben')]
  for (const words of ['A long paste. '.repeat(100), 'The sentence that she wants to have back.']) {
    ann.text.insert(0, words)
    await office.network.advance(8_000)
    ann.text.delete(0, ann.text.length)
    expect((await textsOf(office, ann))[0]).toContain(words)
  }
})

it('a pad that is emptied offline is filed when the page is back, and the empty room follows it', async () => {
  const office = await planOffice()
  const { enter, network, errors } = office
  const ann = await enter('ann')
  network.goOffline('ann')
  for (const words of [
    'Written on the train, and deleted there.',
    'Other words, which are longer than those before.',
  ]) {
    ann.text.delete(0, ann.text.length)
    await network.advance(10_000)
    ann.text.insert(0, words)
    await network.advance(10_000)
  }
  network.goOnline('ann')
  await network.advance(5 * minute)
  await ann.crash()
  const texts = await textsOf(office, await enter('ben'))
  expect([texts.map((text) => text.includes('on the train')), errors]).toEqual([[false, true], []])
})

it.runIf(isThorough)("a laptop wakes, and files the work of a friend's short visit", async () => {
  const office = await planOffice()
  const { enter, network, doubles } = office
  const laptop = await enter('laptop')
  await laptop.set('day', 'Monday')
  await network.advance(5 * minute)
  doubles.setAsleep('laptop', true)
  await network.advance(minute)
  await office.visit('friend', ({ set }) => set('place', 'Lisbon'))
  doubles.setAsleep('laptop', false)
  await network.advance(2 * minute)
  expect((await textsOf(office, laptop))[0]).toContain('Lisbon')
})

it("a version has a friend's offline work, though an open tab deletes it soon after it has come", async () => {
  const office = await planOffice()
  const { enter, network } = office
  const [tab, friend] = [await enter('tab'), await enter('friend')]
  network.goOffline('friend')
  await network.advance(20_000)
  await friend.set('place', 'The hotel by the river in Lisbon')
  await friend.crash()
  await network.advance(minute)
  network.goOnline('friend')
  await office.visit('friend', () => office.until(() => tab.room.store.observe('place').current))
  await network.advance(5_000)
  await office.done(tab.room.store.delete('place'))
  await network.advance(minute)
  expect((await textsOf(office, tab)).join()).toContain('Lisbon')
})

it('a laptop that wakes does not bring back a secret that was deleted with its versions', async () => {
  const office = await planOffice()
  const { enter, network, doubles, done } = office
  const [ann] = [await enter('ann'), await enter('laptop')]
  await ann.set('secret', 'The code of the door is 4711.')
  await network.advance(5 * minute)
  doubles.setAsleep('laptop', true)
  await network.advance(minute)
  await done(ann.room.store.delete('secret'))
  await done(ann.versions.delete((await ann.list()).map(({ id }) => id)))
  await network.advance(5 * minute)
  doubles.setAsleep('laptop', false)
  await network.advance(2 * minute)
  expect((await textsOf(office, ann)).join()).not.toContain('4711')
})

it.runIf(isThorough)(
  'a note is cleared daily, and a small mistake is noticed after ten minutes: a few minutes are missing',
  async () => {
    const office = await planOffice()
    const { enter, network, done, passDays } = office
    for (let days = 0; days < 24; days++) {
      const ann = await enter('ann')
      ann.text.insert(0, `The plan of day ${days}. `.repeat(20))
      await done(ann.versions.save())
      ann.text.delete(0, ann.text.length)
      await done(ann.versions.save())
      await ann.crash()
      await passDays(1)
    }
    const ann = await enter('ann')
    const mistakeAt = 30
    for (let minutes = 0; minutes < mistakeAt + 10; minutes++) {
      if (minutes === mistakeAt) ann.text.delete(0, '[minute 0]'.length)
      ann.text.insert(ann.text.length, `[minute ${minutes}]`)
      await network.advance(minute)
    }
    const best = (await textsOf(office, ann)).find((text) => text.includes('[minute 0]')) ?? ''
    expect(mistakeAt - (best.match(/\[minute \d+]/g)?.length ?? 0)).toBeLessThanOrEqual(4)
  },
)

it.runIf(isThorough)('four typists upload each version once, also the one before a deletion', async () => {
  const office = await planOffice()
  const { enter, network, done, doubles } = office
  const type = (name: string) => enter(name, { every: 40_000 })
  const people = [await type('ann'), await type('ben'), await type('cat'), await type('dan')] as const
  const [ann] = people
  await ann.set('day', 'Monday')
  await done(ann.versions.save())
  const uploads = countUploads(office)
  doubles.mailbox.delay = () => 150
  async function typeFor(seconds: number): Promise<number> {
    for (let i = 0; i < seconds; i += 3) {
      for (const { text } of people) text.insert(0, 'word ')
      await network.advance(3_000)
    }
    return uploads()
  }
  expect(await typeFor(75)).toBe(1)
  ann.text.delete(0, ann.text.length)
  expect(await typeFor(30)).toBe(2)
})

it('no version has one half of an action that changes a key and a document', async () => {
  const { enter, network, done } = await planOffice('/signal', 'versions', 40)
  const [ann, ben] = [await enter('ann'), await enter('ben')]
  const halves: boolean[][] = []
  for (let ms = 0; ms <= 240; ms += 40) {
    for (const saver of [ann, ben]) {
      const word = `<${saver.room.user} ${ms}>`
      const saved = saver.versions.save()
      await network.advance(ms)
      ann.text.insert(0, word)
      const [id] = await done(Promise.all([saved, ann.room.store.set('last', word)]))
      const { keys, documents = [] } = readBackup(await done(ann.versions.export(id)))
      halves.push([keys, documents].map((part) => part.some(([, bytes]) => Buffer.from(bytes).includes(word))))
      await network.advance(3_000)
    }
  }
  expect(halves.filter(([key, text]) => key !== text)).toEqual([])
})
