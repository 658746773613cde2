import { JSDOM } from 'jsdom'
import { expect, it, onTestFinished, vi } from 'vitest'
import { planWitnessedTrip } from '../../src/mailbox/test-trip.js'
import { type OpenRecord, type Records, recordsOf, showBanner } from '../../src/records/index.js'
import { peoplePrefix } from '../../src/shared/people.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

const page = 'docs/reference/records.md'

it('shows the editor, and saves a plain form', async () => {
  const { window } = new JSDOM()
  for (const name of ['document', 'MutationObserver', 'CSSStyleSheet']) vi.stubGlobal(name, window[name])
  const { enter, until, done } = await planWitnessedTrip()
  const { room } = await enter('ann')
  await done(room.variables(peoplePrefix).get('ann').set('Ann'))
  const form = document.body.appendChild(document.createElement('form'))
  const input = form.appendChild(Object.assign(document.createElement('input'), { name: 'phone' }))
  const [show, save] = [vi.fn(), vi.fn((_id, values) => ({ values, version: 2 }))]
  const load = () => ({ values: { phone: '111' }, version: 1 })
  const { customers, record } = await evaluate<{ customers: Records<object>; record: OpenRecord }>(
    blockOf(page, 'recordsOf'),
    { openRoom: async () => room, recordsOf, showBanner, form, load, save, show },
    '{ customers, record }',
  )
  onTestFinished(customers.close)
  await until(() => input.value === '111')
  input.value = '222'
  input.dispatchEvent(new window.Event('input', { bubbles: true }))
  await until(() => show.mock.lastCall?.[0] === 'Ann')
  form.requestSubmit()
  await until(() => record.current.notice === 'saved')
  expect(save.mock.calls).toEqual([[7, { phone: '222' }, 1]])
  expect(form.firstElementChild?.shadowRoot?.querySelector('[role=status]')?.textContent).toBe('Saved.')
})

itRunsEveryBlock(page, { 'form.setFieldValue': '`src/records/tanstack.test.ts` runs all stories with it' })
