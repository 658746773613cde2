/** The page of examples/chess in jsdom. Ann uses it, and Ben's page dispatches directly. */
import { waitFor, within } from '@testing-library/react'
import { createSecret } from 'comity'
import { openRoom } from 'comity/app'
import { replicate } from 'comity/reducer'
import { expect, it, onTestFinished, vi } from 'vitest'
import html from '../../examples/chess/index.html?raw'
import { initial, migrate, reduce, version, type Word } from '../../examples/chess/rules.js'
import { planTaps } from './taps'

// jsdom has no modal dialogs.
HTMLDialogElement.prototype.showModal = function () {
  this.open = true
}

async function giveName(name: string): Promise<void> {
  const field = await waitFor(
    () => {
      const bar = document.querySelector('[data-comity-bar]')?.shadowRoot?.querySelector('section') as HTMLElement
      return within(bar).getByLabelText<HTMLInputElement>('Your name')
    },
    { timeout: 60_000 },
  )
  field.value = name
  field.form?.requestSubmit()
}

it('a tap that was meant for the last screen does nothing on the next', async () => {
  const { network, stopTime, press, tapLate } = planTaps()
  const secret = await createSecret('chess')
  network.page('ben').install()
  const room = await openRoom('chess', { secret, user: 'Ben', bar: false, askName: () => ({ name: 'Ben' }) })
  const ben = replicate(room, 'game', { initial, reduce, version, migrate })
  await ben.dispatch({ type: 'sit', name: 'Ben' })
  const say = (word: Word): Promise<void> => ben.dispatch({ ...word, turn: ben.current.turn })

  network.page('ann').install()
  history.replaceState(null, '', `/#${secret}`)
  document.body.replaceChildren(...new DOMParser().parseFromString(html, 'text/html').body.children)
  const intervals = vi.spyOn(globalThis, 'setInterval')
  const opening = import('../../examples/chess/view.js')
  await Promise.all([opening, giveName('Ann')])
  const timers = intervals.mock.results.map(({ value }) => value)
  onTestFinished(() => timers.forEach(clearInterval))
  await waitFor(() => expect(document.querySelector('aside[aria-disabled=true]')).toBeNull(), { timeout: 60_000 })
  stopTime()
  async function expectNoEffect(selector = 'aside button'): Promise<void> {
    await network.settle()
    const before = ben.confirmed
    await tapLate(selector)
    expect([ben.confirmed, document.querySelector('dialog[open]')]).toEqual([before, null])
  }

  await press('Play Black')
  await expectNoEffect()
  await press('Offer a draw')
  await expectNoEffect()
  await press('Withdraw')
  await expectNoEffect()
  // His offer comes under her finger.
  await say({ type: 'offer', wish: 'draw' })
  await expectNoEffect()
  await press('Accept')
  await expectNoEffect()
  expect(ben.confirmed.result?.by).toBe('agreement')
  await press('Ask for a rematch')
  await say({ type: 'accept', wish: 'rematch' })
  await expectNoEffect()

  const submitted = vi.fn((event: Event) => event.preventDefault())
  addEventListener('submit', submitted)
  await press('Resign')
  await tapLate('dialog[open] button')
  expect(submitted).not.toHaveBeenCalled()
  await press('Yes, resign')
  expect(submitted).toHaveBeenCalledOnce()
})
