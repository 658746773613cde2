/** People use the React starter while packets are dropped. The arguments are the built app's folder and its `comity`. */
import process from 'node:process'
import type { Room } from '../../src/index.js'
import { isThorough } from '../thorough.js'
import { expect } from '../tools/desk.js'
import { enterAs, statusOf } from './bar.js'
import { Phone, serveAtHub } from './dropped-phone.js'

/** The page's own, which the test's copy of the app makes global. */
declare const room: Room

const [folder = '', comity = ''] = process.argv.slice(2)
const url = await serveAtHub(folder, comity)

const isSaved = ({ page }: Phone) => expect(statusOf(page)).toHaveText('Saved')
const storeOf = ({ page }: Phone) =>
  page.evaluate(async () => Object.fromEntries((await room.store.entries('')).map(({ key, value }) => [key, value])))
const takeSeat = ({ page }: Phone, name: string) =>
  page.evaluate((name) => room.store.compareAndSet('seat', { revision: 0 }, name), name)

/** Resolves once all are linked by WebRTC, and all vote. The leader is the first. */
async function meet(count: number): Promise<Phone[]> {
  const phones = Array.from({ length: count }, () => new Phone(folder))
  for (const [at, phone] of phones.entries()) {
    await phone.open(phones[0]?.page?.url() ?? url)
    await enterAs(phone.page, `Person ${at + 1}`)
    await isSaved(phone)
  }
  for (const { page } of phones) {
    await page.waitForFunction((count) => {
      const isIn = room.members.current.map(({ self, role, link }) => role === 'voter' && (self || link === 'webrtc'))
      return isIn.length === count && isIn.every(Boolean)
    }, count)
  }
  const leads = () => room.leader === room.peerId
  const at = (await Promise.all(phones.map(({ page }) => page.evaluate(leads)))).indexOf(true)
  expect(at).not.toBe(-1)
  return [...phones.splice(at, 1), ...phones]
}

/** One of `gone` holds the microphone as they vanish. The others write, and get it. */
async function vanish(gone: readonly Phone[], left: readonly Phone[], story: string): Promise<void> {
  const [[holder], [next]] = [gone as [Phone], left as [Phone]]
  await holder.press('Speak')
  await expect(next.page.locator('#microphone')).toHaveText(/^Person \d speaks$/)
  const start = performance.now()
  const report = (what: string) => console.log(`${story}: ${what} after ${Math.round(performance.now() - start)} ms`)
  for (const phone of gone) phone.cut()
  await Promise.all(left.map(({ page }, at) => page.evaluate((at) => room.counter('moves').add(at + 1), at)))
  report('the others have written')
  await next.press('Speak')
  await next.sees('You speak')
  report("the sleeper's lock is free")
  await expect(holder.page.locator('#microphone')).not.toContainText('You speak')
  await expect(next.page.getByRole('alert')).toHaveCount(0)
}

/** Ann is cut off. */
async function askForSeat(ann: Phone, ben: Phone): Promise<void> {
  let isAnswered = false
  const seat = takeSeat(ann, 'Ann').finally(() => {
    isAnswered = true
  })
  // With this write her room is a draft, which is ready. So only the waiting call can give the reason.
  await ann.page.evaluate(() => room.store.set('draft', 1))
  // The waiting call is only in her page's memory.
  await ann.sees('Saving… · The server does not answer')
  expect(await takeSeat(ben, 'Ben')).toBe(true)
  await isSaved(ben)
  expect(isAnswered).toBe(false)
  ann.mend()
  expect(await seat).toBe(false)
  for (const phone of [ann, ben]) await phone.sees('2 here')
  for (const phone of [ann, ben]) await isSaved(phone)
}

async function workOffline(ann: Phone, ben: Phone): Promise<void> {
  await ann.page.evaluate(() => Promise.all(['list', 'old'].map((key) => room.store.set(key, 'a'))))
  await isSaved(ann)
  ann.cut()
  await ann.page.getByLabel('Note').fill('Milk')
  await ann.page.evaluate(async () => {
    const { store } = room
    await Promise.all([store.set('new', 1), store.update('list', (list) => `${list}b`), store.delete('old')])
  })
  await ann.sees('Only on this device')
  await ann.kill()
  await ben.page.evaluate(() => room.store.set('ben', 1))
  ann.mend()

  // Her next visit is to another room, whose bar sends the work.
  const link = ben.page.url()
  await ann.open(`${url}#new`)
  await enterAs(ann.page, 'Ann')
  await ben.sees('Milk')
  const all = { seat: 'Ben', draft: 1, new: 1, list: 'ab', ben: 1 }
  await expect.poll(() => storeOf(ben)).toEqual(all)
  await ann.press('Menu')
  await expect(ann.page.getByText('Not sent yet')).toBeHidden()
  await ann.page.goto(link)
  await ann.sees('2 here')
  await isSaved(ann)
  await expect(ann.page.getByLabel('Note')).toHaveText('Milk')
  expect(await storeOf(ann)).toEqual(all)
  await expect(ann.page.getByRole('alert')).toHaveCount(0)
}

const [ann, ben] = (await meet(2)) as [Phone, Phone]
await vanish([ann], [ben], 'the leader of two vanishes')
await askForSeat(ann, ben)
await workOffline(ann, ben)
for (const phone of [ann, ben]) await phone.kill()

const groups = [
  [2, 1, false],
  [3, 2, true],
  [3, 2, false],
  [5, 3, true],
  [5, 3, false],
] as const
for (const [all, gone, withLeader] of isThorough ? groups : []) {
  const phones = await meet(all)
  if (!withLeader) phones.reverse()
  const story = `${gone} of ${all} vanish, ${withLeader ? 'with' : 'without'} the leader`
  await vanish(phones.slice(0, gone), phones.slice(gone), story)
  for (const phone of phones) await phone.kill()
}
expect(Phone.errors).toEqual([])
process.exit(0)
