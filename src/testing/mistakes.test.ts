/** Calls that look right to a new user, and do something else. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { Doc } from 'yjs'
import type { Waiting } from '../index.js'
import { ComityProvider } from '../yjs/index.js'
import { createNetwork, type TestNetwork } from './index.js'

let network: TestNetwork
let warnings: string[]

beforeEach(() => {
  network = createNetwork()
  warnings = []
  vi.spyOn(console, 'warn').mockImplementation((text) => warnings.push(text))
})
afterEach(async () => {
  await network.close()
  vi.restoreAllMocks()
})

it.each(['password', 'passphrase', 'roomKey'])('join() with %s says that only secret closes a room', async (key) => {
  const joining = network.page().join('r', { [key]: 'sesame' })
  await expect(joining).rejects.toThrow(new RegExp(`options.${key}.*options.secret`))
})

it('a provider with the password of y-webrtc says the same', async () => {
  new ComityProvider(await network.page().join('r'), 'd', new Doc(), { password: 'sesame' } as never).destroy()
  expect(warnings).toEqual([expect.stringMatching(/is open.*options\.password.*options\.secret/)])
})

it('send() to a user warns once, and send() to a page that does not listen or has left does not', async () => {
  const ann = await network.page().join('r', { user: 'ann' })
  const ben = await network.page().join('r', { user: 'ben' })
  await network.settle()
  const { send } = ann.channel('c')
  await send(1, { to: [ben.peerId, 'a peer that has left'] })
  expect(warnings).toEqual([])
  ben.channel('c').listen(() => {})
  expect(await send(1, { to: 'ben' })).toEqual({ delivered: [], unknown: ['ben'] })
  await send(1, { to: [ben.peerId, 'ben'] })
  expect(warnings).toEqual([expect.stringMatching(/options\.to.*user.*peerId/)])
})

it('a fence for a variable is refused, and the error names the store', async () => {
  const room = await network.page().join('r')
  const options = { fence: await room.locks.acquire('x') } as never
  const variable = room.variable('x')
  await expect(variable.set(1, options)).rejects.toThrow(/options\.fence.*room\.store/)
  await expect(Reflect.apply(variable.delete, variable, [options])).rejects.toThrow(/options\.fence.*room\.store/)
})

it('a fence for a counter or a calendar is refused, and the error names the store', async () => {
  const room = await network.page().join('r')
  const options = { fence: await room.locks.acquire('x') } as never
  const counter = room.counter('x')
  await expect(Reflect.apply(counter.add, counter, [1, options])).rejects.toThrow(/options\.fence.*room\.store/)
  await expect(room.calendar('x/').book({ start: 0, end: 1 }, options)).rejects.toThrow(/options\.fence.*room\.store/)
})

it("onWaiting names continueAfter to a lone page with 'continue' for which no call waits", async () => {
  const pages = ['ann', 'ben', 'cy'].map((browser) => network.page(browser))
  for (const page of pages) await page.join('r')
  await network.settle()
  for (const page of pages) page.crash()
  await network.advance(60_000)
  const heard: Waiting[] = []
  const onWaiting = (why: Waiting): void => void heard.push(why)
  const room = await network.page('ben').join('r', { partition: 'continue', until: 'local', onWaiting })
  await network.advance(30_000)
  expect(room.status).toBe('no-quorum')
  expect(heard.at(-1)?.message).toBeUndefined()
  expect(heard.at(-1)).toMatchObject({ reason: 'no-quorum', hint: expect.stringContaining('continueAfter') })
  const written = room.store.set('k', 1)
  await network.advance(20_000)
  await written
  expect(room.status).toBe('ready')
})
