// @vitest-environment jsdom
import { expect, it, vi } from 'vitest'
import { serveGuests } from '../guests/index.js'
import { createSecret } from '../index.js'
import { createRepeatingNetwork } from '../testing/test-repeating.js'
import { inspect } from './index.js'

it("runs in an app's unit tests, and gives each room a place of its own in the corner", async () => {
  await using network = createRepeatingNetwork()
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

it('lists the guests of all members, with their names as text', async () => {
  await using network = createRepeatingNetwork()
  const secret = await createSecret('board')
  const [own, other] = [await network.page().join('board', { secret }), await network.page().join('board', { secret })]
  await network.page().visit(await serveGuests(other).invite({ user: 'joe', role: 'reader' }))
  const guests = serveGuests(own)
  using _panel = inspect(own, { open: true })
  const root = document.body.lastElementChild?.shadowRoot
  const section = [...(root?.querySelectorAll('details') ?? [])].find((one) => one.textContent?.startsWith('Guests'))
  section?.setAttribute('open', '')

  await network.page().visit(await guests.invite({ user: '<b>eve</b>', role: 'author' }))

  await vi.waitFor(
    () =>
      expect(section?.textContent).toMatch(
        /<b>eve<\/b>author\w{6}(webrtc|at another member)joereader\w{6}at another member/,
      ),
    60_000,
  )
})
