/** The HTTP format of mailboxes, between the page of a release and today's server, and the reverse. */
import { describe, expect, it, onTestFinished } from 'vitest'
import { importRelease } from '../../bench/release.js'
import { firstList } from '../../src/mailbox/storage/first-list.js'
import { httpStorage } from '../../src/mailbox/storage/http.js'
import { askForPass } from '../../src/mailbox/storage/pass.js'
import { createToken, requireToken } from '../../src/signaling/index.js'
import { lockDirectory } from '../../src/signaling/mailbox/directory-lock.js'
import { changePass, newFolder, privateRoom } from '../../src/signaling/mailbox/test-mailbox.js'
import { isInHistory, previousRelease } from './builds.js'
import { loadServerCode, type ServerCode, todaysServers } from './mailbox-code.js'
import { box, copyOf, idsIn, openRoom, put } from './stored-boxes.js'

const key = 'a key that is long enough for the tokens of this test'

describe.each([previousRelease].filter(isInHistory))('[X5] release %s', (release) => {
  let loaded: Promise<ServerCode> | undefined

  it("as the server says that it has no passes, and names its fullness as today's does", async () => {
    loaded ??= loadServerCode(release)
    const mailbox = { directory: newFolder(), limits: { bytes: 1 } }
    const server = await (await loaded).createSignalingServer({ host: '127.0.0.1', port: 0, mailbox, revocable: false })
    onTestFinished(() => server.close())
    const { url } = server
    expect(await askForPass({ url, room: '1'.repeat(32), token: '', next: null })).toBe('unsupported')
    const storage = todaysServers.httpStorage({ url, address: openRoom })
    await expect(put(storage, copyOf('first'))).rejects.toMatchObject({ reason: 'limit', refusal: 'bytes' })
  })

  it.each(['page', 'server'])('as the %s replaces a pass, and deletes a room', async (side) => {
    loaded ??= loadServerCode(release)
    const today = { askForPass }
    const [pages, servers] =
      side === 'page'
        ? [await importRelease<typeof today>(release, ['src/mailbox/storage/pass.ts']), todaysServers]
        : [today, await loaded]
    const mailbox = { directory: newFolder() }
    const server = await servers.createSignalingServer({ host: '127.0.0.1', port: 0, mailbox, revocable: true })
    onTestFinished(() => server.close())
    const [place, pass] = [{ url: server.url, room: privateRoom('1') }, '2'.repeat(32)]
    const states = [await pages.askForPass({ ...place, token: '' })]
    states.push(await changePass(server.url, place.room, '', pass))
    for (const asked of [{}, { token: pass, next: null }, { token: pass }])
      states.push(await pages.askForPass({ ...place, token: '', ...asked }))
    expect(states).toEqual(['none', 'fits', 'replaced', 'fits', 'deleted'])
  })

  it("as the server keeps today's from its directory by `server.lock`, until it has stopped", async () => {
    loaded ??= loadServerCode(release)
    const directory = newFolder()
    const server = await (await loaded).createSignalingServer({ host: '127.0.0.1', port: 0, mailbox: { directory } })
    onTestFinished(() => server.close())
    await expect(lockDirectory(directory, 0)).rejects.toMatchObject({ code: 'EBUSY' })
    await server.close()
    onTestFinished(await lockDirectory(directory, 0))
  })

  it('as the server adds the copies that its page lacks to a list', async () => {
    loaded ??= loadServerCode(release)
    const mailbox = { directory: newFolder() }
    const server = await (await loaded).createSignalingServer({ host: '127.0.0.1', port: 0, mailbox })
    onTestFinished(() => server.close())
    const [storage, copy] = [httpStorage({ url: server.url, address: openRoom }), copyOf('first')]
    await put(storage, copy)
    expect(await storage.listBeyond?.(box, [copyOf('other').id])).toEqual({
      ids: [copy.id],
      copies: new Map([[copy.id, copy.bytes]]),
    })
    expect(await firstList({ url: server.url, address: openRoom, box })).toEqual(new Map([[copy.id, copy.bytes]]))
    expect(await storage.get(box, copy.id)).toEqual(copy.bytes)
  })

  it.each(['page', 'server'])("as the %s stores, replaces and is refused beside today's code", async (side) => {
    loaded ??= loadServerCode(release)
    const [pages, servers] = side === 'page' ? [await loaded, todaysServers] : [todaysServers, await loaded]
    const mailbox = { directory: newFolder(), limits: { copyBytes: 200_000, copies: 2 } }
    const server = await servers.createSignalingServer({
      host: '127.0.0.1',
      port: 0,
      mailbox,
      authorize: requireToken(key),
    })
    onTestFinished(() => server.close())
    const storageFor = (room: string) =>
      pages.httpStorage({
        url: server.url,
        address: openRoom,
        token: async () => createToken({ key, room, ttl: 600_000 }),
      })
    const storage = storageFor(openRoom)
    const [first, second, large] = [copyOf('first'), copyOf('second'), copyOf('large', 200_000)]

    expect(await idsIn(storage)).toEqual([])
    await put(storage, first)
    await put(storage, second)
    await put(storage, large, first)
    expect(await idsIn(storage)).toEqual([second.id, large.id].sort())
    expect(await storage.get(box, first.id)).toBeUndefined()

    const reasonOf = (call: Promise<unknown>) => call.catch(({ reason }) => reason)
    expect([
      await reasonOf(put(storage, first)),
      await reasonOf(put(storage, { ...first, id: copyOf('other').id }, second)),
      await reasonOf(put(storage, copyOf('large', 200_001), large)),
      await reasonOf(storageFor('another room').list(box)),
    ]).toEqual(['limit', 'damaged', 'too-large', 'denied'])
    expect(await idsIn(storage)).toEqual([second.id, large.id].sort())
  })
})
