/** What a release's servers and browsers have stored of passes (`record-passes.ts`), in today's code. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { inviteLink } from '../../src/app/index.js'
import { Door } from '../../src/app/link/door.js'
import { endTickets } from '../../src/app/link/end-tickets.js'
import { findRoom } from '../../src/app/link/known-rooms.js'
import { openWindow, planVisits } from '../../src/app/test-window.js'
import { mailbox } from '../../src/mailbox/index.js'
import { askForPass } from '../../src/mailbox/storage/pass.js'
import { proofOf } from '../../src/shared/secret-proof.js'
import { newFolder } from '../../src/signaling/mailbox/test-mailbox.js'
import { Bench } from '../../src/signaling/test-kit.js'
import { todaysServers } from './mailbox-code.js'
import type { RecordedPasses } from './record-passes.js'
import { box, copyOf, idsIn, openObjectStorage, unpackDirectory } from './stored-boxes.js'
import { startWorker } from './worker-in-node.js'

const bench = new Bench()
afterEach(() => bench.dispose())

describe.each(['0.15.0', '0.16.0'])('%s has left', (release) => {
  const file = new URL(`passes-${release}.json.gz`, import.meta.url)
  const recorded: RecordedPasses = JSON.parse(gunzipSync(readFileSync(file)).toString())
  const { rooms, secret, link, texts, more } = recorded
  const [pass = '', earlier = ''] = recorded.passes

  async function expectPasses(url: string): Promise<void> {
    const statesOf = (room: string) => Promise.all([pass, earlier, ''].map((token) => askForPass({ url, room, token })))
    const storageOf = (address: string, token: string) =>
      todaysServers.httpStorage({ url, address, token: async () => token })
    expect(await statesOf(rooms.replaced)).toEqual(['fits', 'replaced', 'replaced'])
    expect(await statesOf(rooms.deleted)).toEqual(['deleted', 'deleted', 'deleted'])
    expect(await statesOf(rooms.first)).toEqual(['none', 'none', 'none'])
    for (const address of [rooms.replaced, rooms.first])
      expect(await idsIn(storageOf(address, pass))).toEqual([copyOf('ann').id])
    for (const address of [rooms.replaced, rooms.deleted])
      await expect(storageOf(address, earlier).list(box)).rejects.toMatchObject({ reason: 'denied' })
  }

  it('[X5] a directory in which a replaced link and a deleted room stay shut', async () => {
    const directory = unpackDirectory(recorded.directory, newFolder())
    await expectPasses((await bench.server({ mailbox: { directory } })).url)
  })

  it('[X6] the same in the tables of a Durable Object', async () => {
    // With the real date the boxes would expire. The object's timers end with the fake ones.
    vi.useFakeTimers({
      now: recorded.at,
      toFake: ['Date', 'setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'],
    })
    const database = join(newFolder(), 'object.sqlite')
    writeFileSync(database, recorded.database, 'base64')
    const storage = openObjectStorage(database)
    const worker = startWorker(todaysServers, storage)
    onTestFinished(() => {
      vi.useRealTimers()
      worker.close()
      storage.close()
    })
    await expectPasses(worker.url)
  })

  it('a listed room that shows its new link once, and gives its pass to a server that has lost its disk', async () => {
    onTestFinished(() => void vi.unstubAllGlobals())
    const { url } = await bench.server({ mailbox: { directory: newFolder() } })
    const { localStorage } = openWindow('/', async () => {})
    for (const [key, text] of Object.entries(texts)) localStorage.setItem(key, text)
    const known = findRoom(secret) ?? expect.fail('the room is not listed')
    const door = Door.of('trip', known, rooms.replaced, { signaling: url, mailbox: mailbox(url) })
    expect([door?.takeNews(), door?.takeNews(), await door?.try('')]).toEqual([true, false, true])
    expect(await askForPass({ url, room: rooms.replaced, token: pass })).toBe('fits')
  })

  it.each([
    ['a link `SECRET-PASS`', link, {}],
    ['a listed room', '/', texts],
    ['a listed room that the link with an earlier pass opens', link.replace(pass, earlier), texts],
  ])('%s, whose invite has the present pass', async (_, url, local) => {
    const { open, storageOf } = await planVisits()
    for (const [key, text] of Object.entries<string>(local)) storageOf('phone').setItem(key, text)
    const { room } = await open('phone', url)
    expect([inviteLink(room), link]).toEqual([link, `https://app.test/#invite=${secret}-${pass}`])
  })

  if (!more) return

  it('[X5] a `proof`, without which a server sets no first pass', async () => {
    const { url } = await bench.server({ mailbox: { directory: newFolder() } })
    const request = { url, room: rooms.replaced, token: '', next: pass }
    await expect(askForPass(request)).rejects.toThrow()
    expect(await askForPass({ ...request, proof: more.proof })).toBe('fits')
    expect(await proofOf('trip', secret)).toBe(more.proof)
  })

  it('a listed room with `endsTickets`, whose tickets are then revoked', async () => {
    const { open, storageOf, done, until } = await planVisits()
    for (const [key, text] of Object.entries(texts)) storageOf('phone').setItem(key, text)
    const { room } = await open('phone')
    const ticket = 'comity:guests/door/ticket/1'
    await done(room.store.set(ticket, { user: 'eve' }))
    await done(endTickets('trip', secret, pass, room))
    await until(() => !findRoom(secret)?.endsTickets)
    expect((await done(room.store.get(ticket)))?.value).toBe('revoked')
  })

  it('a listed room with `ended`, which the menu marks', async () => {
    const { open, storageOf, until } = await planVisits()
    for (const [key, text] of Object.entries(more.shutOut)) storageOf('phone').setItem(key, text)
    const { press, bar } = await open('phone', '/#new')
    await press('Menu')
    await until(() => bar()?.textContent?.includes('This link was replaced'))
  })
})
