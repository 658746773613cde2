// @vitest-environment jsdom
/** The keys that `bind` of a release has written (`test/released/record-histories.ts`), in today's form. */
import { expect, it, onTestFinished } from 'vitest'
import { resumeTrip } from '../../test/released/stored-histories.js'
import { formHtml } from '../../test/released/stored-mailbox.js'
import { bind } from './index.js'

it.each(['0.16.0', '0.17.0'])('each kind of control shows what %s has stored for it', async (release) => {
  const { enter, network } = await resumeTrip('form', {}, release)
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
