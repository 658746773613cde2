/** The table's page of examples/cards in jsdom. Ann plays on the table's device, and Ben on a phone. */
import { act, fireEvent, render, screen } from '@testing-library/react'
import { expect, it, vi } from 'vitest'
import { Place } from '../../examples/cards/src/place'
import { type Move, rules, type View, version, viewOf } from '../../examples/cards/src/rules'
import { openTable } from '../../examples/cards/src/table-page'
import { planTaps } from './taps'

async function seat() {
  const taps = planTaps()
  const confirm = vi.spyOn(window, 'confirm').mockReturnValue(false)
  taps.network.page('table').install()
  const page = await openTable(new URLSearchParams('new'))
  taps.stopTime()
  render(page)
  await taps.press('Play on this device')
  fireEvent.change(screen.getByLabelText('Your name'), { target: { value: 'Ann' } })
  await taps.press('Take a seat')
  const ticket = screen.getByLabelText<HTMLInputElement>('Scan to play').value.split('ticket=')[1] as string
  const phone = await taps.network.page('ben').visit(ticket)
  const ben = phone.game<View, Move>('cards', { version })
  await act(() => ben.dispatch({ type: 'sit', name: 'Ben' }))
  return { ...taps, confirm, phone, ben }
}

const news = (): string | null | undefined => document.querySelector('.felt header p')?.textContent

it('a tap that was meant for the last screen does nothing on the next, and a skipped turn is said', async () => {
  const { network, press, tapLate, confirm, phone } = await seat()
  await press('Deal')
  await tapLate('.controls button')
  expect([news(), confirm.mock.calls]).toEqual(['The cards are dealt.', []])
  await press('Draw a card')
  await tapLate('.place button')
  expect(news()).toBe('Ann drew a card.')

  // Without Ben, each turn comes back to Ann at once.
  phone.leave()
  await act(() => network.advance(10_000))
  await press('Pass')
  await tapLate('.place button, .controls button')
  expect(news()).toBe('Ann passed. Ben is away, and was skipped.')
  await press('Skip Ann')
  await tapLate('.controls button')
  expect([news(), confirm.mock.calls]).toEqual(['Ann was skipped. Ben is away, and was skipped.', []])
})

it('a double tap on an eight leaves it chosen, and a later tap puts it back', async () => {
  const { stopTime, press, tapLate } = planTaps()
  const lobby = viewOf(rules.initial, { user: 'ann' })
  const view: View = { ...lobby, phase: 'playing', turn: 'ann', top: '5 of hearts', hand: ['8 of clubs'] }
  stopTime()
  const dispatch = vi.fn()
  render(<Place view={view} user="ann" dispatch={dispatch} />)
  await press('8 of clubs')
  await tapLate('.hand button')
  expect(screen.queryByText('Next suit')).not.toBeNull()
  await press('8 of clubs')
  expect([screen.queryByText('Next suit'), dispatch.mock.calls]).toEqual([null, []])
})

it('"Start a new table" asks first', async () => {
  const { confirm } = await seat()
  fireEvent.click(screen.getByText('Start a new table'))
  expect(location.hash).toBe('')
  expect(confirm).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('Start a new table?'))
  confirm.mockReturnValue(true)
  fireEvent.click(screen.getByText('Start a new table'))
  expect(location.hash).toBe('#new')
})
