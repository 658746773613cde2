// @vitest-environment jsdom
import { expect, it, vi } from 'vitest'
import { createNetwork } from '../testing/index.js'
import { inspect } from './index.js'

it("runs in an app's unit tests, and gives each room a place of its own in the corner", async () => {
  await using network = createNetwork()
  const page = network.page()
  const [first, second] = [await page.join('first'), await page.join('second')]
  const roots = () => [...document.body.children].map((host) => host.shadowRoot?.querySelector<HTMLElement>('.root'))
  const slots = () => roots().map((root) => root?.style.getPropertyValue('--slot'))
  const stop = inspect(first)
  using _second = inspect(second, { open: true })
  await second.locks.acquire('doc')
  await vi.waitFor(() => expect(roots()[1]?.textContent).toContain('lock “doc”'), 60_000)
  expect(slots()).toEqual(['0', '1'])
  stop()
  using _again = inspect(first)
  expect(slots()).toEqual(['1', '0'])
})
