/** The calls that a page makes in the task in which its `join` resolves. */
import { describe, expect, it, onTestFinished } from 'vitest'
import * as Y from 'yjs'
import type { Room } from '../../src/index.js'
import { fairWeather } from '../../src/simulation/doubles/network.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { ComityProvider } from '../../src/yjs/index.js'
import { everyNth, isThorough } from '../thorough.js'
import { Story } from './story.js'

function documentOf(room: Room, text: string): { text: Y.Text; provider: ComityProvider } {
  const doc = new Y.Doc()
  onTestFinished(() => doc.destroy())
  doc.getText().insert(0, text)
  return { text: doc.getText(), provider: new ComityProvider(room, 'notes', doc) }
}

/** A room in which each page listens to the channel `chat`. `tabsOfBrowsers` as for `story.open`. */
async function listeners(tabsOfBrowsers: readonly number[], remoteDelay: number, connect = 20) {
  const weather = { ...fairWeather, remoteDelay, connect }
  const story = new Story(`${tabsOfBrowsers} ${remoteDelay} ${connect}`, { registrar: true, weather })
  const tabs = await story.open(...tabsOfBrowsers)
  const heard = tabs.map(({ page }) => {
    const values: unknown[] = []
    page.room.channel('chat').listen((value) => values.push(value))
    return values
  })
  const afterJoin = <T>(calls: (room: Room) => Promise<T>, browser = story.sim.createBrowser()): Promise<T> => {
    const { room } = story.sim.openTab(browser).page
    return story.settle(
      room.ready.then(() => calls(room)),
      30_000,
    )
  }
  return { story, tabs, heard, afterJoin, peerIds: tabs.map(({ page }) => page.peerId).sort() }
}

const rooms = isThorough ? [[1], [2], [1, 1], [1, 1, 1], [1, 1, 1, 1, 1]] : [[1, 1, 1]]
const lines = isThorough
  ? [1, 8, 40, 150].flatMap((delay) => [20, 300].map((connect) => [delay, connect] as const))
  : ([[40, 300]] as const)

describe.each(rooms.map((room) => [room]))('a page that has just joined browsers with %j tabs', (tabsOfBrowsers) => {
  it.each(lines)('reaches all of them, %i ms away and connected in %i ms', async (delay, connect) => {
    const { story, tabs, heard, afterJoin, peerIds } = await listeners(tabsOfBrowsers, delay, connect)
    const [first] = tabs as [SimTab]
    const texts = tabs.map(({ page }) => documentOf(page.room, 'x').text)
    for (const { page } of tabs) page.room.presence.declare('here')
    const { store, locks } = first.page.room
    await story.settle(Promise.all([first.page.room.variable('v').set(1), store.set('k', 1), locks.acquire('door')]))
    await story.pass(2_000)
    const calls = async (room: Room): Promise<void> => {
      expect(room.members.current.map(({ peerId }) => peerId).sort()).toEqual([...peerIds, room.peerId].sort())
      expect([...room.presence.current.keys()].sort()).toEqual(peerIds)
      expect(peerIds).toContain(room.leader)
      const chat = room.channel('chat')
      const variable = room.variable('v')
      const { text, provider } = documentOf(room, 'n')
      const [toAll, toOne, ...others] = await Promise.all([
        chat.send('all'),
        chat.send('one', { to: first.page.peerId }),
        variable.synced.then(() => variable.current),
        room.store.get('k', { consistency: 'local' }).then((found) => found?.value),
        room.locks.query().then(({ held }) => held.some(({ name }) => name === 'door')),
        room.locks.acquire('own').then(({ state }) => state),
        room.metrics().then(({ voters }) => voters.length > 0),
        provider.flush().then(() => texts.every((one) => one.toString().includes('n'))),
        new Promise((resolve) => provider.on('synced', () => resolve(text.length))),
        room.variable('own').set(1, { acks: 'all' }),
        chat.send('last'),
      ])
      expect([[...toAll.delivered].sort(), toAll.unknown]).toEqual([peerIds, []])
      expect(toOne).toEqual({ delivered: [first.page.peerId], unknown: [] })
      expect(others.slice(0, 7)).toEqual([1, 1, true, 'held', true, true, tabs.length + 1])
      await room.leave()
    }
    await afterJoin(calls, tabsOfBrowsers[0] === 2 ? first.browser : undefined)
    expect(heard).toEqual(tabs.map((tab) => (tab === first ? ['all', 'one', 'last'] : ['all', 'last'])))
  })
})

describe('a message that is sent right after `join`', () => {
  it.each(everyNth([1, 8, 40], 3, 2))(
    'reaches a page to which only the leader has a link, %i ms away',
    async (delay) => {
      const { story, tabs, heard, afterJoin } = await listeners([1, 1, 1], delay)
      const browser = story.sim.createBrowser()
      for (const tab of tabs) if (tab !== story.leaderOf(tabs)) story.sim.ether.estrange(tab.browser.id, browser.id)
      await afterJoin((room) => room.channel('chat').send('hello'), browser)
      expect(heard).toEqual(tabs.map(() => ['hello']))
    },
  )

  it('is not held up by a page that stands still', async () => {
    const { story, tabs, heard, afterJoin } = await listeners([1, 1, 1], 40)
    const frozen = tabs.find((tab) => tab !== story.leaderOf(tabs)) as SimTab
    const { sent } = await afterJoin(async (room) => {
      frozen.freeze(60_000)
      return { sent: room.channel('chat').send('hello') }
    })
    await story.until(() => heard.flat().length === 2, 1_000)
    expect((await story.settle(sent, 15_000)).delivered).toHaveLength(2)
  })

  it('settles if no page listens, and does not reach a page that listens later', async () => {
    const { story, tabs, afterJoin, peerIds } = await listeners([1], 40)
    const sent = await afterJoin((room) =>
      Promise.all([room.channel('news').send(1), room.channel('news').send(2, { to: peerIds })]),
    )
    expect(sent).toEqual([
      { delivered: [], unknown: [] },
      { delivered: [], unknown: peerIds },
    ])
    const heard: unknown[] = []
    tabs[0]?.page.room.channel('news').listen((value) => heard.push(value))
    await story.pass(1_000)
    expect(heard).toEqual([])
  })

  it('is dropped when its signal aborts', async () => {
    const { heard, afterJoin } = await listeners([1], 150)
    await afterJoin(async (room) => {
      const controller = new AbortController()
      const aborted = room.channel('chat').send(new Uint8Array(100_000), { signal: controller.signal })
      controller.abort(new Error('no more'))
      await expect(aborted).rejects.toThrow('no more')
      await room.channel('chat').send('next')
    })
    expect(heard).toEqual([['next']])
  })

  it('arrives if the page has used the channel before its room was ready', async () => {
    const { story, heard } = await listeners([1], 150)
    const { room } = story.sim.openTab(story.sim.createBrowser()).page
    const chat = room.channel('chat')
    await story.settle(room.ready.then(() => chat.send('hello')))
    expect(heard).toEqual([['hello']])
  })
})
