/** What a call without options does. */
import { expect, it, onTestFinished } from 'vitest'
import { mailbox } from '../mailbox/index.js'
import { createNodeRooms } from '../node/rooms.js'
import { createRepeatingNetwork } from '../testing/test-repeating.js'
import { checkJoin } from './options.js'

const dated = { defaults: '2027-02', onWaiting() {} } as const
const mailed = { signaling: 'wss://a.example', mailbox: mailbox('wss://a.example') }

function open() {
  const network = createRepeatingNetwork()
  onTestFinished(() => network.close())
  return network
}

it('a page waits for its room and pauses without a majority, unless it has a mailbox or the date', () => {
  expect(checkJoin('room', {})).toMatchObject({ until: 'ready', partition: 'pause', relayFirst: false })
  expect(checkJoin('room', mailed)).toMatchObject({ until: 'local', partition: 'reopen', relayFirst: true })
  const spelled = checkJoin('room', { until: 'local', partition: 'reopen' })
  expect(checkJoin('room', { defaults: '2027-02', until: undefined })).toEqual(spelled)
})

it('an option that is given wins', () => {
  expect(checkJoin('room', { defaults: '2027-02', until: 'ready', partition: 'pause' })).toEqual(checkJoin('room', {}))
  const given = { until: 'ready', relayFirst: false, merge: 'store' }
  const joining = checkJoin('room', { ...mailed, ...given, warnOfUnsaved: false })
  expect(joining).toMatchObject(given)
  expect(joining.warnOfUnsaved).toBeUndefined()
})

it.each(['pause', 'continue'])('refuses the partition %s beside a mailbox', (partition) => {
  expect(() => checkJoin('room', { ...mailed, partition })).toThrow(
    new TypeError(`options.partition: expected 'reopen' beside a mailbox, got ${partition}`),
  )
})

it.each(['2027-01', 'constructor', true])('refuses the date %s, and names the known one', (defaults) => {
  expect(() => checkJoin('room', { defaults })).toThrow(
    new TypeError(`options.defaults: expected '2027-02', got ${defaults}`),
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
  const { store } = await open().page().join('room')
  const writes = async (options?: object) => {
    const all = await Promise.all(Array.from({ length: 5 }, () => store.update<number>('n', (n = 0) => n + 1, options)))
    return new Set(all.map(({ revision }) => revision)).size
  }
  expect(await writes()).toBeLessThan(3)
  expect(await writes({ batch: false })).toBe(5)
  expect((await store.get('n'))?.value).toBe(10)
})

it("a slider's updates keep up with the hand, so a tab that closes a second later loses none", async () => {
  const network = createRepeatingNetwork({ latency: 50 })
  onTestFinished(() => network.close())
  const [ann, page] = [await network.page().join('room'), network.page()]
  const { store } = await page.join('room')
  await network.settle()
  for (let i = 0; i < 120; i++) {
    void store.update<number>('n', (n = 0) => n + 1)
    await network.advance(16)
  }
  await network.advance(1_000)
  page.close()
  expect((await ann.store.get('n'))?.value).toBe(120)
})

it("a newcomer's first append keeps the list", async () => {
  const network = createRepeatingNetwork({ latency: 50 })
  onTestFinished(() => network.close())
  const ann = await network.page().join('room')
  await ann.variable('list').set(['tea', 'milk'])
  const list = (await network.page().join('room', { until: 'local' })).variable<string[]>('list', { initial: [] })
  await list.loaded
  await list.set([...list.current, 'jam'])
  await network.settle()
  expect(list.current).toEqual(['tea', 'milk', 'jam'])
})

it("a new browser's variables load with the room's values, unless until is local", async () => {
  const network = open()
  const room = await network.page().join('room', { until: 'local', create: false, onWaiting() {} })
  const [title, all] = [room.variable('title'), room.variables('')]
  await room.variable('title', { until: 'local' }).loaded
  expect([title.isLoaded, all.isLoaded]).toEqual([false, false])
  await (await network.page().join('room')).variable('title').set('Monday')
  await Promise.all([title.loaded, all.loaded])
  expect([title.current, all.current.size]).toEqual(['Monday', 1])
})

it('in Node, join waits for the room, and forks it only from a mailbox', async () => {
  const room = await createNodeRooms().join('room', { ...dated, webrtc: false, create: true })
  onTestFinished(() => room.leave())
  expect([room.status, room.settings.partition]).toEqual(['ready', 'pause'])
  expect(checkJoin('room', mailed, true)).toMatchObject({ until: 'ready', partition: 'reopen' })
})
