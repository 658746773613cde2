import { expect, it, onTestFinished } from 'vitest'
import { createNodeRooms } from '../node/rooms.js'
import { createNetwork } from '../testing/index.js'
import { checkJoin } from './options.js'

const dated = { defaults: '2027-01', onWaiting() {} } as const

function open() {
  const network = createNetwork()
  onTestFinished(() => network.close())
  return network
}

it('the set of 2027-01 stands for these options of join, and a given one wins', () => {
  const set = { until: 'local', partition: 'reopen', merge: 'keys', largeStore: true, warnOfUnsaved: true }
  expect(checkJoin('room', { ...dated, until: undefined })).toMatchObject(set)
  const given = { until: 'ready', partition: 'pause', merge: 'store', largeStore: false, warnOfUnsaved: false }
  const { defaults: _, ...joining } = checkJoin('room', { defaults: '2027-01', ...given })
  expect(joining).toEqual(checkJoin('room', {}))
})

it.each(['2027-03', 'constructor', true, null])('refuses the date %s, and names the known ones', (defaults) => {
  expect(() => checkJoin('room', { defaults })).toThrow(
    new TypeError(`options.defaults: expected '2027-01' or '2027-02', got ${defaults}`),
  )
})

it('a second handle is refused as if it had spelled the options out', async () => {
  const page = open().page()
  await page.join('plain')
  await expect(page.join('plain', dated)).rejects.toMatchObject({ name: 'OptionsMismatchError', option: 'partition' })
  await page.join('dated', dated)
  expect((await page.join('dated')).settings).toMatchObject({ partition: 'continue', reopens: true })
})

it('quick updates travel as fewer writes, unless batch is false', async () => {
  const { store } = await open().page().join('room', dated)
  const writes = async (options: object) => {
    const all = await Promise.all(Array.from({ length: 5 }, () => store.update<number>('n', (n = 0) => n + 1, options)))
    return new Set(all.map(({ revision }) => revision)).size
  }
  expect(await writes({})).toBeLessThan(3)
  expect(await writes({ batch: false })).toBe(5)
  expect((await store.get('n'))?.value).toBe(10)
})

it("a new browser's variables load with the room's values, unless until is local", async () => {
  const network = open()
  const room = await network.page().join('room', { ...dated, create: false })
  const [title, all] = [room.variable('title'), room.variables('')]
  await room.variable('title', { until: 'local' }).loaded
  expect([title.isLoaded, all.isLoaded]).toEqual([false, false])
  await (await network.page().join('room', dated)).variable('title').set('Monday')
  await Promise.all([title.loaded, all.loaded])
  expect([title.current, all.current.size]).toEqual(['Monday', 1])
})

it('in Node, join still waits for the room, and never forks it', async () => {
  const room = await createNodeRooms().join('room', { ...dated, webrtc: false })
  onTestFinished(() => room.leave())
  expect([room.status, room.settings.partition]).toEqual(['ready', 'pause'])
})
