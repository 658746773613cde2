/** A window without the Navigation API. `test/package/routers.test.ts` has real routers, with and without it. */
import { expect, it, onTestFinished, vi } from 'vitest'
import { createSecret } from '../../index.js'
import { openWindow, planVisits } from '../test-window.js'
import { AddressFollower } from './follow-address.js'
import { isSecretOf, listRooms } from './known-rooms.js'

const [own, other] = [await createSecret('trip'), await createSecret('trip')]

/** A page that was opened with that anchor, and shows the room `own`. */
function follow(atStart = `#invite=${own}`) {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers().unstubAllGlobals())
  const tab = openWindow(`/${atStart}`, async () => {})
  const end = new AbortController()
  const follower = new AddressFollower('trip', end.signal)
  tab.history.replaceState(null, '', `#invite=${own}`)
  follower.start(own)
  /** Secrets are checked in the order of their calls, so this one ends after the follower's. */
  const pause = async () => {
    vi.runAllTimers()
    await isSecretOf('trip', own)
    await new Promise(setImmediate)
  }
  return { ...tab, pause, leave: () => end.abort() }
}

it.each([
  ['/about?day=2', `/about?day=2#invite=${own}`],
  ['/#/about', `/#/about?invite=${own}`],
])('gives %s its invite back, and takes that away when the room is left', async (route, becomes) => {
  const { followRoute, pause, location, leave } = follow()
  followRoute(route)
  await pause()
  expect(location.href).toBe(`https://app.test${becomes}`)
  leave()
  expect(location.href).toBe(`https://app.test${route}`)
})

it('leaves the invite that the page was opened with', async () => {
  const { pause, location, leave } = follow()
  await pause()
  leave()
  expect(location.hash).toBe(`#invite=${own}`)
})

it('adds the invite at once when the person turns to the address bar', () => {
  const { history, dispatch, location } = follow()
  history.replaceState({}, '', '/about')
  dispatch(new Event('blur'))
  expect(location.href).toBe(`https://app.test/about#invite=${own}`)
})

it.each(['#new', `#invite=${other}`, `#${other}`, `#/plan?invite=${other}`, '#invite=cut'])(
  'reloads once for %s, from a router or from the address bar',
  async (anchor) => {
    for (const way of ['followRoute', 'setAnchor'] as const) {
      const tab = follow()
      tab[way](anchor)
      await tab.pause()
      // The person has refused the reload, and clicks on.
      tab.dispatch(new Event('click'))
      await tab.pause()
      expect(tab.location.reload).toHaveBeenCalledOnce()
    }
  },
)

it.each(['#pricing', `#invite=${own}.`, '#507f1f77bcf86cd799439011', `#${'5'.repeat(40)}`])(
  'stays in the room for %s',
  async (anchor) => {
    const { setAnchor, pause, location } = follow()
    setAnchor(anchor)
    await pause()
    expect([location.hash, location.reload.mock.calls]).toEqual([anchor, []])
  },
)

it('does not reload an app that leaves its room with its route', async () => {
  const { followRoute, pause, location, leave } = follow()
  followRoute(`/#invite=${other}`)
  vi.advanceTimersByTime(150)
  leave()
  await pause()
  expect([location.hash, location.reload.mock.calls]).toEqual([`#invite=${other}`, []])
})

it('takes no `#new` that a router has put back for a wish, but one of a plain link', async () => {
  const { followRoute, setAnchor, dispatch, history, pause, location } = follow('#new')
  const pop = (state: unknown) => dispatch(Object.assign(new Event('popstate'), { state }))
  followRoute('#new')
  await pause()
  expect(location.hash).toBe(`#invite=${own}`)
  history.replaceState({}, '', '#new')
  pop({})
  expect([location.hash, location.reload.mock.calls]).toEqual([`#invite=${own}`, []])
  history.replaceState({}, '', '#new')
  pop(null)
  setAnchor('#new')
  expect(location.reload).toHaveBeenCalledOnce()
})

it("a reload at an id of the app opens the tab's room", async () => {
  const { open } = await planVisits()
  const { sessionStorage, close } = await open('ann')
  await close()
  const { location } = await open('ann', '/#507f1f77bcf86cd799439011', {}, { sessionStorage })
  expect([location.hash, (await listRooms('trip')).length]).toEqual(['#507f1f77bcf86cd799439011', 1])
})

it('has its own link again after the person has stayed at "Leave site?", and lets her pick that room again', async () => {
  const { setAnchor, dispatch, pause, location } = follow()
  location.reload.mockImplementation(() => {
    const asking = new Event('beforeunload', { cancelable: true })
    dispatch(asking)
    asking.preventDefault()
  })
  for (const reloads of [1, 2]) {
    setAnchor(`#invite=${other}`)
    await pause()
    expect([location.hash, location.reload.mock.calls.length]).toEqual([`#invite=${own}`, reloads])
  }
})

it("does not throw if its timer outlasts the globals of an app's test", async () => {
  const { followRoute, pause, location } = follow()
  followRoute(`/#invite=${other}`)
  vi.unstubAllGlobals()
  await pause()
  expect(location.reload).toHaveBeenCalledOnce()
})
