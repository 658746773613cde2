import * as React from 'react'
import { flushSync } from 'react-dom'
import { expect, it, vi } from 'vitest'
import { serveGuests, type Visit } from '../../src/guests/index.js'
import * as limits from '../../src/guests/limits.js'
import { createSecret } from '../../src/index.js'
import { useGuestGame } from '../../src/react/index.js'
import { eventually, render } from '../../src/react/test-render.js'
import { replicate } from '../../src/reducer/index.js'
import { createNetwork } from '../../src/testing/index.js'
import { tableOf } from './blocks.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

// Only the DOM of jsdom: as an environment it also replaces `URL` and `Uint8Array`, which the harness needs.
await vi.hoisted(async () => {
  const { JSDOM } = await import('jsdom')
  const { window } = new JSDOM()
  for (const name of ['window', 'document', 'navigator']) vi.stubGlobal(name, window[name])
})

const page = 'docs/guide/hidden-cards.md'
const rulesAndView = () => evaluate<object>(blockOf(page, 'const rules'), {}, '{ rules, view }')

it('a phone draws a card, and plays it in React', async () => {
  await using network = createNetwork()
  const room = await network.page().join('cards', { secret: await createSecret('cards') })
  const ticket = await evaluate(
    blockOf(page, 'const ticket'),
    { ...(await rulesAndView()), room, serveGuests, replicate },
    'ticket',
  )
  const shown = { showHand: vi.fn(), showError: vi.fn(), showWaiting: vi.fn() }
  const given = { ...shown, ticket, visit: network.page().visit, signaling: '/signal' }
  const table = await evaluate<Visit>(blockOf(page, 'showHand'), given, 'table')
  const card = shown.showHand.mock.lastCall?.[0].hand[0]
  for (const action of [null, { type: 'play', card: card + 1 }])
    await expect(table.game('cards').dispatch(action)).rejects.toThrow('You cannot do that')

  const Hand = await evaluate<React.FC<{ table: Visit }>>(
    blockOf(page, 'function Hand'),
    { ...shown, React, useGuestGame },
    'Hand',
  )
  const { element, until } = render(React.createElement(Hand, { table }))
  await until(String(card))
  flushSync(() => element.querySelector('button')?.click())
  expect(element.querySelector('button')?.disabled).toBe(true)
  await eventually(() => expect(element.querySelector('button')).toBeNull())

  expect(shown.showHand).toHaveBeenLastCalledWith({ hand: [], top: card })
  expect(shown.showError).not.toHaveBeenCalled()
})

it('the test of the view passes, and fails for a view that returns the whole state', async () => {
  const run = async (changes: object) => {
    const test = vi.fn()
    const given = {
      ...(await rulesAndView()),
      ...changes,
      test,
      expect,
      createSecret,
      createNetwork,
      serveGuests,
      replicate,
    }
    await evaluate(blockOf(page, 'createNetwork()'), given)
    await test.mock.lastCall?.[1]()
  }
  await run({})
  await expect(run({ view: (state: unknown) => state })).rejects.toMatchObject({ actual: { deck: expect.any(Array) } })
})

it('[U13] the reference has the values of the limits', () => {
  expect(tableOf('docs/reference/guest-games.md', 'Limits').map(([, value]) => Number(value))).toEqual([
    ...[limits.actionBytesMax / 1024, limits.pendingMax, limits.actionRate.perSecond],
    ...[limits.authorRate.burst, limits.droppedMax],
  ])
})

itRunsEveryBlock(page)
