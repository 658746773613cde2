import { expect, it, vi } from 'vitest'
import { Doc } from 'yjs'
import { isThorough } from '../../../test/thorough.js'
import { peerOf } from '../../client/entry-peer.js'
import type { Room } from '../../client/room.js'
import { serveGuests } from '../../guests/index.js'
import { keepVersions } from '../../versions/index.js'
import { ComityProvider } from '../../yjs/index.js'
import { inviteLink, nameRoom, observePeople, observeSummary, openRoom, roomsOf } from '../index.js'
import { planVisits } from '../test-window.js'
import { options, planVersions } from './test-versions.js'

const saysLook = [expect.stringMatching(/^Version of .*\d/), 'Changes here are not kept.']

async function planLooks() {
  const plan = planVersions(await planVisits())
  const dayOf = async (room: Room) => (await plan.done(room.store.get('day')))?.value
  /** Ann presses "Look", and the new tab has not called `openRoom` yet. */
  async function loadLook(prepare?: Parameters<typeof plan.makeMistake>[0]) {
    const ann = await plan.makeMistake(prepare)
    const sessionStorage = (await plan.pressLook(ann)) ?? expect.fail('no tab has opened')
    return { ann, tab: plan.load('ann', ann.location.href, { sessionStorage }) }
  }
  async function look(prepare?: Parameters<typeof plan.makeMistake>[0]) {
    const { ann, tab } = await loadLook(prepare)
    const copy: Room = await plan.done(openRoom('trip', options))
    return { ann, tab, copy }
  }
  return { ...plan, dayOf, loadLook, look }
}

it('gives the app the version in a new tab, keeps no change, and shows the version again after a reload', async () => {
  const { look, dayOf, done, open, network } = await planLooks()
  const { ann, tab, copy } = await look()
  expect([await dayOf(copy), tab.texts('.facts p')]).toEqual(['Monday', saysLook])
  expect(tab.texts('.controls button')).toEqual(['Restore for everyone', 'Close'])
  expect(Object.keys(ann.sessionStorage).filter((key) => key.includes('look'))).toEqual([])

  const stored = { ...tab.localStorage }
  await done(copy.store.set('day', 'Sunday'))
  nameRoom(copy, 'An old title')
  await network.advance(60_000)
  expect([await dayOf(copy), await dayOf(ann.room), { ...tab.localStorage }]).toEqual(['Sunday', 'Friday', stored])
  expect([copy.user, observePeople(copy).current.get(copy.user)?.name]).toEqual([ann.room.user, 'Ann'])
  expect([inviteLink(copy), observeSummary(copy).current.text]).toEqual([inviteLink(ann.room), saysLook[1]])

  await tab.close()
  const reloaded = await open('ann', tab.location.href, options, { sessionStorage: tab.sessionStorage })
  expect([await dayOf(reloaded.room), reloaded.texts('.facts p')]).toEqual(['Monday', saysLook])
  await reloaded.press('Close')
  expect(window.close).toHaveBeenCalledOnce()
})

it("restores the version from its tab, without that tab's changes, and undoes that", async () => {
  const { look, dayOf, done, choose, until } = await planLooks()
  const { ann, tab, copy } = await look()
  await done(copy.store.set('day', 'Sunday'))
  await tab.press('Restore for everyone')
  await until(() => tab.texts('.panel p').includes('Take the room back to this version? You can undo that.'))
  expect(await dayOf(ann.room)).toBe('Friday')
  await choose(tab, 'Restore for everyone', 1)
  await until(() => tab.texts('button').includes('Undo'))
  expect([await dayOf(ann.room), tab.texts('.facts p')]).toEqual(['Monday', saysLook])
  await tab.press('Undo')
  await until(() => tab.texts('.panel p').includes('The restore is undone.'))
  expect(await dayOf(ann.room)).toBe('Friday')

  for (let i = 0; i < 2; i++) await tab.press('Restore for everyone')
  await until(() => tab.texts('.panel button').includes('Restore for everyone'))
})

it('has the text of a Yjs document, and sends no edit of it', async () => {
  const { look, until, network, doubles } = await planLooks()
  doubles.keepsDocuments = true
  const [real, shown] = [new Doc(), new Doc()]
  const { copy } = await look(async ({ room }) => {
    const provider = new ComityProvider(room, 'note', real)
    await until(() => provider.synced)
    real.getText().insert(0, 'Pack the tent')
  })
  real.getText().delete(0, 5)
  new ComityProvider(copy, 'note', shown)
  await until(() => shown.getText().length > 0)
  shown.getText().insert(0, 'Do not ')
  await network.advance(10_000)
  expect([`${shown.getText()}`, `${real.getText()}`]).toEqual(['Do not Pack the tent', 'the tent'])
})

it.runIf(isThorough)('lets workers and leaders rest, and says so once for each', async () => {
  const { look, done, network, warnings } = await planLooks()
  const { copy } = await look(({ room }) => done(room.queue('mails/').push('Hello')))
  const [ran, end] = [vi.fn(), new AbortController()]
  const [queue, election] = [copy.queue('mails/'), copy.election('host')]
  const loops = [queue.work(ran, { concurrency: 2, signal: end.signal }), election.lead(ran)]
  const calls = Promise.allSettled([queue.take({ signal: end.signal }).then(ran), election.stand().then(ran)])
  await network.advance(60_000)
  expect([ran.mock.calls, (await done(copy.store.entries('mails/'))).length]).toEqual([[], 1])
  expect(warnings.filter((text) => text.includes('earlier version'))).toEqual([
    'comity: the room "trip" is an earlier version in this tab, so the queue "mails/" hands out no task.',
    'comity: the room "trip" is an earlier version in this tab, so the election "host" gets no leader.',
  ])
  end.abort()
  await done(copy.leave())
  await done(Promise.all(loops))
  expect(await done(calls)).toMatchObject([{ reason: end.signal.reason }, { reason: { code: 'room-left' } }])
})

it('lets an app serve guests, whose door stays shut', async () => {
  const { look, network } = await planLooks()
  const { copy } = await look()
  // A browser's platform has no signaling of its own.
  const platform = peerOf(copy).platform as unknown as { guestPlatform(): object }
  const simulated = platform.guestPlatform()
  platform.guestPlatform = () => ({ ...simulated, signaling: undefined })
  const onError = vi.fn()
  const guests = serveGuests(copy, { onError })
  await network.advance(30_000)
  expect([guests.online.current, onError.mock.calls]).toEqual([[], []])
})

it('leaves the tasks of a queue that only the app in that tab has opened', async () => {
  const { look, done, choose, until } = await planLooks()
  const { ann, tab, copy } = await look(({ room }) => done(room.store.set('mails/1', 'Hello')))
  await done(ann.room.store.delete('mails/1'))
  copy.queue('mails/')
  await tab.press('Restore for everyone')
  await until(() => tab.texts('.panel p').includes('The room’s queued tasks stay as they are now.'))
  await choose(tab, 'Restore for everyone', 1)
  await until(() => tab.texts('button').includes('Undo'))
  expect(await done(ann.room.store.entries('mails/'))).toEqual([])
})

it.runIf(isThorough).each(['refuses a tab', 'is a WebView', 'shows an installed app'])(
  'uses the present tab if the browser %s',
  async (how) => {
    const { makeMistake, pressLook, open, dayOf } = await planLooks()
    const ann = await makeMistake()
    const isInstalled = how === 'shows an installed app'
    vi.stubGlobal('matchMedia', (query: string) => ({ matches: isInstalled && query === '(display-mode: standalone)' }))
    expect(await pressLook(ann, { opensTabs: isInstalled, isWebView: how === 'is a WebView' })).toBeUndefined()
    const reload = async (tab: Pick<typeof ann, 'location' | 'close' | 'sessionStorage'>) => {
      expect(tab.location.reload).toHaveBeenCalledOnce()
      await tab.close()
      return open('ann', tab.location.href, options, { sessionStorage: tab.sessionStorage })
    }
    const looking = await reload(ann)
    expect(await dayOf(looking.room)).toBe('Monday')
    await looking.press('Close')
    expect(window.close).not.toHaveBeenCalled()
    const back = await reload(looking)
    expect(await dayOf(back.room)).toBe('Friday')
    await back.shows('Saved')
  },
)

it.runIf(isThorough)('forgets the look of a person who has refused the reload', async () => {
  const { makeMistake, pressLook, open, dayOf } = await planLooks()
  const ann = await makeMistake()
  await pressLook(ann, { opensTabs: false })
  ann.dispatch(new Event('keydown'))
  await ann.close()
  const next = await open('ann', ann.location.href, options, { sessionStorage: ann.sessionStorage })
  expect(await dayOf(next.room)).toBe('Friday')
})

it.runIf(isThorough)('gives the app no room while the version cannot be read, and says why', async () => {
  const { loadLook, network, until, done, dayOf } = await planLooks()
  const { tab } = await loadLook()
  network.goOffline('ann')
  const opened = vi.fn((room: Room) => room)
  const opening = openRoom('trip', options).then(opened)
  await until(() => tab.texts('button').includes('Try again'))
  expect(tab.texts('.facts p')[1]).toBe('The server does not answer. Try again when you are online.')
  expect([tab.texts('.controls button'), opened.mock.calls]).toEqual([['Try again', 'Close'], []])
  network.goOnline('ann')
  await tab.press('Try again')
  expect(await dayOf(await done(opening))).toBe('Monday')
})

it.runIf(isThorough).each(['a deleted version', 'a mark that is no JSON'])('offers "Close" for %s', async (fault) => {
  const { loadLook, until, done } = await planLooks()
  const { ann, tab } = await loadLook()
  const marks = () => Object.keys(tab.sessionStorage).filter((key) => key.startsWith('comity:look/'))
  if (fault === 'a deleted version') await done(keepVersions(ann.room).delete([ann.id]))
  else tab.sessionStorage.setItem(marks()[0] ?? '', '{')
  const end = new AbortController()
  const opening = openRoom('trip', { ...options, signal: end.signal })
  await until(() => tab.texts('.facts p').includes('This version is not there any more.'))
  await tab.press('Close')
  expect(marks()).toEqual([])
  end.abort()
  await expect(done(opening)).rejects.toBe(end.signal.reason)
})

it.runIf(isThorough)('ends the look on a page that has no mailbox, so that "Reload" leads back', async () => {
  const { loadLook, done } = await planLooks()
  const { tab } = await loadLook()
  await expect(done(openRoom('trip', { server: false }))).rejects.toMatchObject({ reason: 'no-mailbox' })
  expect(tab.texts('button')).toContain('Reload')
  expect(Object.keys(tab.sessionStorage).filter((key) => key.startsWith('comity:look/'))).toEqual([])
})

it.runIf(isThorough)('looks at only that room of `roomsOf`, also when the app comes back to it', async () => {
  const { loadLook, done, dayOf } = await planLooks()
  const { ann, tab } = await loadLook()
  const rooms = roomsOf('trip', { versions: true, link: (invite) => `/board#${invite}` })
  const first = await done(rooms.open(ann.location.hash))
  expect([await dayOf(first), inviteLink(first)]).toEqual(['Monday', expect.stringContaining('/board#')])
  await done(first.leave())
  expect(tab.bar()).toBeUndefined()

  const other = await done(rooms.open((await rooms.create()).invite))
  await done(other.store.set('day', 'Tuesday'))
  await tab.shows('Saved')
  await done(other.leave())

  const again = await done(rooms.open(ann.location.hash))
  expect([await dayOf(again), tab.texts('.facts p'), rooms.current.length]).toEqual(['Monday', saysLook, 2])
})
