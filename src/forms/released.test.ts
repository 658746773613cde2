// @vitest-environment jsdom
/** The keys that `bind` of a release has written (`test/released/record-histories.ts`), in today's form. */
import { expect, it, onTestFinished } from 'vitest'
import { resumeTrip } from '../../test/released/stored-histories.js'
import { formHtml } from '../../test/released/stored-mailbox.js'
import { bind } from './index.js'

it('each kind of control shows what 0.16.0 has stored for it', async () => {
  const { enter, network } = await resumeTrip('form', {}, '0.16.0')
  const { room, store } = await enter('ben')
  const form = document.body.appendChild(document.createElement('form'))
  form.innerHTML = formHtml
  onTestFinished(bind(form, room, 'form/'))
  await network.settle()
  expect(decodeURIComponent(`${new URLSearchParams([...new FormData(form)] as string[][])}`)).toBe(
    'note=By+train&nights=3&paid=on&gear=tent&class=second&city=Porto&days=sun&who=Ann&diet=vegan',
  )
  expect(await store()).toEqual({
    'form/note': 'By train',
    'form/nights': 3,
    'form/paid': true,
    'form/gear/tent': true,
    'form/class': 'second',
    'form/city': 'Porto',
    'form/days/sun': true,
    'form/guest': { who: 'Ann', 'diet/vegan': true },
  })
})
