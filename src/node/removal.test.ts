/** Removing a person in place, with real sockets and WebRTC. `Office` calls `useQuickTime()`. */
import { expect, it, onTestFinished } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import { guestAddress, serveGuests } from '../guests/index.js'
import { createSignalingServer } from '../signaling/index.js'
import { enterMessage, RawClient } from '../signaling/test-kit.js'
import { temporaryPath } from '../storage/lmdb/test-directories.js'
import { forget, RemovedError, visit } from './index.js'
import { ignore, linkOf, name, Office, pass, until, votersOf } from './test-office.js'

async function plainServer(): Promise<string> {
  const server = await createSignalingServer({ port: 0, host: '127.0.0.1' })
  onTestFinished(() => server.close())
  return server.url
}

it('[W6] a removed page gives up its lock and its vote, ends with RemovedError, and can be let in again', async () => {
  const office = await Office.open()
  const directory = temporaryPath()
  const [bob, ann] = [await office.join('bob', { directory }), await office.join('ann')]
  await until(() => votersOf(ann) === 2)
  const held = await bob.locks.acquire('title')
  const wasLostFirst = ann.locks.request('title', () => held.signal.aborted)

  await office.remove('bob')

  expect(bob.status).toBe('failed')
  expect(bob.error).toBeInstanceOf(RemovedError)
  expect(await Promise.race([wasLostFirst, 'Ann still waits'])).toBe(true)
  await ann.store.set('later', 1)
  await bob.leave()
  await expect(office.join('bob')).rejects.toBeInstanceOf(RemovedError)
  await forget(name, { directory, secret: office.secret, acceptDataLoss: true })
  office.gone.clear()
  expect((await (await office.join('bob', { directory })).store.get('later'))?.value).toBe(1)
})

it('[W5] [W6] a leaver that ignores all notices loses each path, also those of a peer that it has smuggled in', async () => {
  const office = await Office.open({ isKept: true })
  const [ann, cy] = [await office.join('ann'), await office.join('cy')]
  const [line, ownServer] = [await office.line({ isDeaf: true }), await plainServer()]
  const direct = await office.joinDeaf('bob', { signaling: [line.url, ownServer] })
  const relayed = await office.joinDeaf('bob', { webrtc: false, role: 'learner' })
  const smuggled = await office.join('eve', { admission: 'any', signaling: ownServer, create: false, role: 'learner' })
  await until(() => linkOf(ann, direct) === 'webrtc' && linkOf(ann, relayed) && linkOf(ann, smuggled))
  const held = await direct.locks.acquire('title')
  const stateAtHandOver = ann.locks.request('title', () => held.state)
  line.setUp(false)

  await office.remove('bob')

  line.setUp(true)
  await office.expectApart([ann, cy], [direct, relayed, smuggled])
  expect(await office.hurry(stateAtHandOver)).toMatch(/lost|unsure/)
})

it.runIf(isThorough)(
  '[W5] [W6] an outage of the server cuts no link, and a page that has missed a removal hears of it after a restart',
  async () => {
    const office = await Office.open()
    const line = await office.line()
    const [ann, cy] = [await office.join('ann'), await office.join('cy', { signaling: line.url })]
    const bob = await office.joinDeaf('bob')
    await until(() => [linkOf(ann, cy), linkOf(cy, bob)].every((link) => link === 'webrtc') && votersOf(cy) === 3)
    const links = new Set()
    const stop = ann.members.subscribe(() => links.add(linkOf(ann, cy)))
    line.setUp(false)
    await office.remove('bob')
    await office.server.close()
    for (const room of [ann, cy]) await room.locks.request('title', ignore)
    expect(linkOf(cy, bob)).toBe('webrtc')

    await office.start()
    line.setUp(true)

    await until(() => linkOf(cy, bob) !== 'webrtc')
    stop()
    expect([...links]).toEqual(['webrtc'])
    await office.expectApart([ann, cy], [bob])
  },
)

it.runIf(isThorough)('[W6] a guest of the leaver moves to another member, and offline edits arrive', async () => {
  const office = await Office.open()
  const directory = temporaryPath()
  const [ann, bob] = [await office.join('ann'), await office.join('bob')]
  await (await office.join('cy', { directory })).leave()
  const line = await office.line()
  line.setUp(false)
  const cy = await office.join('cy', { directory, signaling: line.url, until: 'local' })
  await cy.variable('title').set('written offline')
  const guests = serveGuests(bob, { onError: ignore })
  guests.share('title', bob.variable('title'))
  const client = await visit(await guests.invite(), { signaling: office.server.url, onWaiting: ignore })
  onTestFinished(() => client.leave())
  await client.observe('title').loaded
  serveGuests(ann).share('title', ann.variable('title'))

  await office.remove('bob')
  line.setUp(true)

  await until(() => client.observe('title').current === 'written offline')
  expect(bob.error).toBeInstanceOf(RemovedError)
})

it("[W6] a keeper's server takes no removed user as a member at the guests' address, also if that is open to all", async () => {
  const office = await Office.open({ isKept: true })
  await office.join('ann')
  const address = await guestAddress({ name, secret: office.secret })
  async function serveAs(token: string): Promise<RawClient> {
    const client = new RawClient(office.server.url)
    await client.opened
    client.send(enterMessage(address, token, { browserId: 'member', token }))
    return client
  }
  const [bob, cy] = [await serveAs('bob'), await serveAs('cy')]
  await Promise.all([bob.take('entered'), cy.take('entered')])

  await office.hurry(office.remove('bob'))

  await bob.closed
  expect((await (await serveAs('bob')).closed).reason).toContain('has removed this user')
  await cy.settle()
})

it.for(
  everyNth(
    [
      { leader: 'the keeper', isKept: true },
      { leader: 'the other page', isKept: false },
    ],
    2,
    1,
  ),
)('[W6] the room goes on without a deaf leaver that was one of two voters, beside $leader', async ({ isKept }) => {
  const office = await Office.open({ isKept })
  const founder = isKept ? null : await office.join('ann')
  const bob = await office.joinDeaf('bob')
  const ann = founder ?? (await office.join('ann', { role: 'learner' }))
  await until(() => votersOf(ann) === 2)
  await bob.locks.acquire('title')
  await office.remove('bob')
  await office.expectApart([ann], [bob])
  await office.hurry(ann.locks.request('title', ignore))
})

it.runIf(isThorough)(
  '[W6] a deaf leaver that leads two voters keeps its majority, so the other page recovers',
  async () => {
    const office = await Office.open()
    const [bob, ann] = [await office.joinDeaf('bob'), await office.join('ann')]
    await until(() => votersOf(ann) === 2)
    await ann.store.set('before', 1)
    await office.remove('bob')
    await office.hurry(pass(30_000))
    expect(ann.status).toBe('no-quorum')
    await office.hurry(ann.recover({ acceptDataLoss: true }))
    await office.expectApart([ann], [bob])
    expect((await ann.store.get('before'))?.value).toBe(1)
  },
)

it('[W5] a page and a server that disagree on the option say so', async () => {
  const office = await Office.open()
  const refusal = (text: string) => ({ name: 'RoomAuthError', message: expect.stringContaining(text) })
  const signaling = await plainServer()
  await expect(office.join('ann', { admission: 'any' })).rejects.toMatchObject(refusal("join with admission: 'server'"))
  await expect(office.join('ann', { signaling })).rejects.toMatchObject(refusal('a signaling server with userOf'))
  await expect(office.join('')).rejects.toMatchObject(refusal('knows no user'))
  await expect(office.join('ann', { signaling: [signaling, office.server.url] })).rejects.toThrow(
    'expected one signaling server',
  )
})

it('the check of these tests hears a page that was not removed, by each means', async () => {
  const office = await Office.open()
  const [ann, bob] = [await office.join('ann'), await office.join('bob')]
  await expect(office.expectApart([ann], [bob])).rejects.toMatchObject({
    actual: ['variable', 'store', 'document', 'presence'],
  })
})
