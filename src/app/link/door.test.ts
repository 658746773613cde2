import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { roomAddress } from '../../index.js'
import { mailbox } from '../../mailbox/index.js'
import { askForPass } from '../../mailbox/storage/pass.js'
import { newFolder } from '../../signaling/mailbox/test-mailbox.js'
import { Bench } from '../../signaling/test-kit.js'
import { openWindow } from '../test-window.js'
import { Door } from './door.js'
import { findRoom, type KnownRoom, makeRoom } from './known-rooms.js'

const bench = new Bench()
afterEach(() => bench.dispose())

async function planDoor() {
  onTestFinished(() => void vi.unstubAllGlobals())
  const { url } = await bench.server({ mailbox: { directory: newFolder() } })
  openWindow('/', async () => {})
  const { secret } = await makeRoom('trip')
  const room = await roomAddress('trip', secret)
  const listed = () => findRoom(secret) as KnownRoom
  const send = fetch
  return {
    newTab: () => Door.of('trip', listed(), room, { signaling: url, mailbox: mailbox(url) }) as Door,
    listed,
    pass: () => listed().passes?.[0] ?? '',
    stateOf: (token: string) => askForPass({ url, room, token }),
    /** The server gets each request of `work`, and the page no answer. */
    async loseAnswers(work: () => Promise<void>): Promise<void> {
      vi.stubGlobal('fetch', (...request: Parameters<typeof fetch>) =>
        send(...request).then(() => Promise.reject(new TypeError('the line is down'))),
      )
      await expect(work()).rejects.toMatchObject({ reason: 'unreachable' })
      vi.stubGlobal('fetch', send)
    },
  }
}

it.each([1, 2, 8])('after %i presses without an answer she has the new link, and is told once', async (presses) => {
  const { newTab, pass, stateOf, loseAnswers } = await planDoor()
  const door = newTab()
  for (let i = 0; i < presses; i += 1) await loseAnswers(() => door.replace())
  expect(await door.try('')).toBe(true)
  expect([await stateOf(pass()), await stateOf('')]).toEqual(['fits', 'replaced'])
  expect([door.takeNews(), door.takeNews()]).toEqual([true, false])
})

it('the tab in which she has pressed tells her, also if another tab has found the link first', async () => {
  const { newTab, loseAnswers } = await planDoor()
  const [hers, other] = [newTab(), newTab()]
  await loseAnswers(() => hers.replace())
  await other.try('')
  other.takeNews()
  await hers.try('')
  expect(hers.takeNews()).toBe(true)
})

it('sets no pass again that has been in use, also if the bar has never shown its link', async () => {
  const { newTab, pass, stateOf } = await planDoor()
  await newTab().replace()
  const [first, door] = [pass(), newTab()]
  const kept = { ...localStorage }
  // Another member replaces that link, and sends her the new one.
  await newTab().replace()
  const second = pass()
  for (const [key, text] of Object.entries<string>(kept)) localStorage.setItem(key, text)
  await door.try(second)
  await door.replace()
  expect(await Promise.all([first, second, pass()].map(stateOf))).toEqual(['replaced', 'replaced', 'fits'])
})

it("marks the room's row while the server refuses this browser, also without a visit", async () => {
  const { newTab, pass, listed } = await planDoor()
  const kept = { ...localStorage }
  await newTab().replace()
  const replaced = pass()
  for (const [key, text] of Object.entries<string>(kept)) localStorage.setItem(key, text)
  await newTab().try('')
  expect(listed().ended).toBe('replaced')
  await newTab().try(replaced)
  expect(listed().ended).toBeUndefined()
  await newTab().delete()
  expect(listed().ended).toBe('deleted')
})
