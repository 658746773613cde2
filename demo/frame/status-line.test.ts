import { expect, it, onTestFinished, vi } from 'vitest'
import { planTrip } from '../../src/mailbox/test-trip.js'
import { blankPage } from '../../test/recipes/harness.js'
import { StatusLine } from './status-line.js'

it('does not ask a page that is offline, or has just had company, to open a second tab', async () => {
  const { enter, network, until } = await planTrip()
  const [document, navigator] = [blankPage(), { onLine: true }]
  document.body.innerHTML = '<p id="status-line"></p><p id="status-text"></p><button id="status-reload"></button>'
  const { HTMLElement, HTMLButtonElement } = document.defaultView ?? expect.fail()
  const globals = { document, navigator, HTMLElement, HTMLButtonElement, addEventListener() {}, setInterval() {} }
  const ann = await enter('ann')
  for (const [name, value] of Object.entries(globals)) vi.stubGlobal(name, value)
  onTestFinished(() => void vi.unstubAllGlobals())
  const line = new StatusLine('', true, false)
  line.follow(ann.room as never, { name: String } as never)
  const shown = () => {
    line.render()
    return [
      document.getElementById('status-line')?.dataset['tone'],
      document.getElementById('status-text')?.textContent,
    ]
  }
  expect(shown()).toEqual(['calm', expect.stringContaining('No other member yet')])

  await enter('ben')
  await until(() => ann.room.members.current.length === 2)
  network.goOffline('ann')
  await ann.set('milk', 1)
  await until(() => ann.room.members.current.length === 1 && ann.room.leader)
  expect(shown()).toEqual(['rest', 'No other member is connected now.'])
  navigator.onLine = false
  expect(shown()).toEqual(['rest', expect.stringContaining('This browser is offline')])
})
