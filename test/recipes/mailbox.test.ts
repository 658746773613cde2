import { expect, it } from 'vitest'
import { observeSummary } from '../../src/app/index.js'
import type { Room } from '../../src/index.js'
import * as entry from '../../src/mailbox/index.js'
import { planTrip, TestStorage } from '../../src/mailbox/test-trip.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

const manual = 'docs/guide/mailbox.md'

/** A page with the first sample. `line` is the text of its bar. */
async function openTickets({ network, done }: Awaited<ReturnType<typeof planTrip>>, name: string) {
  const page = network.page(name)
  const { button, room } = await done(
    evaluate<{ button: HTMLElement; room: Room }>(blockOf(manual, 'tickets'), { join: page.join }, '{ button, room }'),
  )
  const summary = observeSummary(room)
  return { page, button, room, line: () => summary.current.text }
}

it('gives people who come in turn one ticket each, and none while the mailbox fails', async () => {
  const trip = await planTrip()
  const { network, until } = trip
  for (const [i, name] of ['ann', 'ben', 'ann', 'cat'].entries()) {
    const { page, button, line } = await openTickets(trip, name)
    await until(() => line().startsWith('Saved'))
    if (name === 'cat') network.cutMailbox()
    button.click()
    await until(() => line().startsWith('Saving…'))
    if (name === 'cat') {
      await network.advance(20_000)
      expect(button.textContent).not.toBe('Ticket 4')
      network.healMailbox()
    }
    await until(() => line() === 'Saved')
    expect(button.textContent).toBe(`Ticket ${i + 1}`)
    page.crash()
  }
})

it('says "Saved" only after the work of an earlier visit has gone out', async () => {
  const trip = await planTrip()
  const { network, until } = trip
  const first = await openTickets(trip, 'ann')
  await until(() => first.line() === 'Saved')
  network.cutMailbox()
  await trip.done(first.room.store.set('note', 'of Ann'))
  await until(() => first.line().startsWith('Only on this device'))
  first.page.crash()
  network.healMailbox()
  await network.advance(3_000)
  const back = await openTickets(trip, 'ann')
  await until(() => back.line().startsWith('Saved'))
  back.page.crash()
  await network.advance(3_000)
  const ben = await openTickets(trip, 'ben')
  await until(() => ben.line().startsWith('Saved'))
  expect(await trip.done(ben.room.store.get('note'))).toMatchObject({ value: 'of Ann' })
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

itRunsEveryBlock(manual)
