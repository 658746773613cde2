import { Buffer } from 'node:buffer'
import { linked, settle } from '../../contract/link-cases.js'
import { expect } from '../kit.js'
import { closeTabs, test } from './tab.js'
import { toText } from './text.js'

test.afterAll(closeTabs)

const goodbye = toText(Buffer.from('goodbye'))

test('the channels are transferred: consensus traffic does not wait for a blocked page', async ({ openPair }) => {
  const pair = await openPair('transferred')
  const { ab } = await linked(pair)
  expect(ab.kind).toBe('webrtc')
  await pair.b.ask((page) => page.evaluate(() => window.tab.toWorker({ type: 'echo' })))
  const measure = { type: 'measure', linkId: ab.id, everyMs: 20, forMs: 1_500 } as const
  await pair.a.ask((page) => page.evaluate((message) => window.tab.toWorker(message), measure))
  const blocked = await Promise.all([pair.a, pair.b].map((tab) => tab.page.evaluate(() => window.tab.block(1_200))))
  const { trips } = await pair.a.until('measured')
  const meanwhile = trips.filter((trip) => blocked.every(({ from, until }) => from < trip.from && trip.until < until))
  expect(meanwhile.length).toBeGreaterThan(10)
})

test('the kind says which thread carries the bytes', async ({ openPair }) => {
  const relayed = await openPair('relayed')
  expect((await linked(relayed)).ab.kind).toBe('webrtc-relayed')
})

test('[M1] a page that closes sends its goodbye, and the other worker hears the close at once', async ({
  openPair,
}) => {
  const pair = await openPair('transferred')
  const { b } = await linked(pair)
  await settle(200)
  await pair.a.page.evaluate((frame) => window.tab.sayGoodbyeOnHide(frame), goodbye)
  const from = Date.now()
  await pair.a.page.close({ runBeforeUnload: false })
  await b.until('b to be down', () => b.downs.length > 0)
  console.log(`closed page noticed after ${Date.now() - from} ms`)
  const frame = await pair.b.until('page-frame')
  expect([frame.from, frame.content]).toEqual(['peer-a', goodbye])
  expect(b.downs).toEqual(['remote'])
})

test('[M1] a page frame goes to the other page both ways while connected', async ({ openPair }) => {
  const pair = await openPair('transferred')
  await linked(pair)
  const send = (to: string) => (page: typeof pair.a.page) =>
    page.waitForFunction(([peer, frame]) => window.tab.sendPageFrame(peer, frame), [to, goodbye] as const)
  await pair.a.ask(send('peer-b'))
  await pair.b.ask(send('peer-a'))
  expect([(await pair.a.until('page-frame')).from, (await pair.b.until('page-frame')).from]).toEqual([
    'peer-b',
    'peer-a',
  ])
})

test('a mesh destroyed at once is a close for the other side', async ({ openPair }) => {
  const pair = await openPair('transferred')
  const { b } = await linked(pair)
  await pair.a.page.evaluate(() => window.tab.destroyMesh())
  await b.until('b to be down', () => b.downs.length > 0)
  expect(b.downs).toEqual(['remote'])
})

test('redials as long as the peer is wanted, and not longer', async ({ openPair }) => {
  const pair = await openPair('transferred')
  const { a, b } = await linked(pair)
  // Asked of the side that answers: it has to ask for the dial.
  await pair.b.page.evaluate(() => window.tab.closeConnections())
  await a.until('a new link', () => a.ups.length === 2)
  await b.until('a new link', () => b.ups.length === 2)
  expect([a.downs.length, b.downs]).toEqual([1, ['local']])
  await pair.a.page.evaluate(() => window.tab.setPeers([]))
  await b.until('b to be down', () => b.downs.length === 2)
  await settle(1_000)
  // M1: neither takes it for a goodbye of a peer that lives on.
  expect([a.ups.length, a.downs[1], b.ups.length, b.downs[1]]).toEqual([2, 'lost', 2, 'lost'])
})

for (const side of ['a', 'b'] as const) {
  test(`a spoiled description from ${side} costs one attempt`, async ({ openPair }) => {
    const pair = await openPair('transferred')
    await pair[side].page.evaluate(() => window.tab.spoilSignals(1))
    const { a, b } = await linked(pair)
    await settle(300)
    expect([a.downs, b.downs]).toEqual([[], []])
  })
}
