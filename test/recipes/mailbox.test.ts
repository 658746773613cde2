import { expect, it } from 'vitest'
import { observeSummary } from '../../src/app/index.js'
import type { Room } from '../../src/index.js'
import * as entry from '../../src/mailbox/index.js'
import { planTrip, TestStorage } from '../../src/mailbox/test-trip.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

const manual = ['docs/guide/mailbox.md', 'docs/reference/mailbox.md']

/** A page with the first sample. `line` is the text of its bar. */
async function openTickets({ network, done }: Awaited<ReturnType<typeof planTrip>>, name: string) {
  const page = network.page(name)
  const { button, room } = await done(
    evaluate<{ button: HTMLElement; room: Room }>(blockOf(manual, 'tickets'), { join: page.join }, '{ button, room }'),
  )
  const summary = observeSummary(room)
  return { page, button, line: () => summary.current.text }
}

it('gives people who come in turn one ticket each, and says when only this device has one', async () => {
  const trip = await planTrip()
  const { network, until } = trip
  for (const [i, name] of ['ann', 'ben', 'ann', 'cat'].entries()) {
    const { page, button, line } = await openTickets(trip, name)
    await until(() => line().startsWith('Saved'))
    if (name === 'cat') network.cutMailbox()
    button.click()
    await until(() => line().startsWith('Saving…'))
    await until(() => !line().startsWith('Saving…'))
    expect(button.textContent).toBe(`Ticket ${i + 1}`)
    expect(line()).toMatch(name === 'cat' ? /^Only on this device/ : /^Saved$/)
    page.crash()
  }
})

it('says "Saved" only after the work of an earlier visit has gone out', async () => {
  const trip = await planTrip()
  const { network, until } = trip
  const first = await openTickets(trip, 'ann')
  await until(() => first.line() === 'Saved')
  network.cutMailbox()
  first.button.click()
  await until(() => first.line().startsWith('Only on this device'))
  expect(first.button.textContent).toBe('Ticket 1')
  first.page.crash()
  network.healMailbox()
  await network.advance(3_000)
  const back = await openTickets(trip, 'ann')
  await until(() => back.line().startsWith('Saved'))
  back.page.crash()
  await network.advance(3_000)
  const ben = await openTickets(trip, 'ben')
  ben.button.click()
  await until(() => ben.button.textContent?.startsWith('Ticket'))
  expect(ben.button.textContent).toBe('Ticket 2')
})

it("passes work on through the app's own storage", async () => {
  const { enter, network } = await planTrip()
  const options = { mailbox: entry.mailbox(new TestStorage()) }
  network.cutMailbox()
  const ann = await enter('ann', options)
  await ann.set('city', 'Porto')
  await ann.saved()
  await ann.crash()
  expect(await (await enter('ben', options)).store()).toEqual({ city: 'Porto' })
})

it('[X7][X8] her call has won and saved follows, but only his seat is ever shown as final', async () => {
  const { enter, network, done, until } = await planTrip()
  const saved = ({ room }: { room: Room }) => until(() => entry.observeSaving(room).current.state === 'saved')
  async function showSeat({ room }: { room: Room }) {
    const shown: string[] = []
    const show = (text: string) => shown.at(-1) !== text && shown.push(text)
    const take = await evaluate<() => Promise<boolean>>(blockOf(manual, 'seat/7'), { ...entry, room, show }, 'take')
    return { shown, take }
  }
  const ann = await enter('ann')
  await saved(ann)
  const hers = await showSeat(ann)
  ann.room.unmerged.subscribe((writes) => void ann.room.dismiss(writes.map(({ id }) => id)))
  expect(await done(hers.take())).toBe(true)
  network.goOffline('ann')
  const ben = await enter('ben')
  const his = await showSeat(ben)
  expect(await done(his.take())).toBe(true)
  await saved(ben)
  network.goOnline('ann')
  await saved(ann)
  expect(hers.shown).toEqual(['Free', 'Yours, but not final yet', 'Taken'])
  expect([his.shown.includes('Taken'), his.shown.at(-1)]).toEqual([false, 'Yours'])
})

itRunsEveryBlock(manual)
