import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join as joinPath } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import { createSecret, forget, join, type NodeJoinOptions, type Room, roomAddress } from '../node/index.js'
import { type Hurry, useQuickTime } from '../node/test-time.js'
import {
  createSignalingServer,
  createToken,
  type KeepOptions,
  requireToken,
  type SignalingServerOptions,
} from '../signaling/index.js'
import { Directory } from '../storage/lmdb/directory.js'
import { full } from '../storage/lmdb/faults.js'
import { temporaryPath } from '../storage/lmdb/test-directories.js'
import { KeptRoom } from './keep-room.js'

let directory: string
let lines: string[]
let endings: (() => Promise<unknown>)[]
const patiently = { timeout: 60_000 }

beforeEach(() => {
  directory = mkdtempSync(joinPath(tmpdir(), 'comity-kept-'))
  lines = []
  endings = []
})

afterEach(async () => {
  vi.restoreAllMocks()
  for (const end of endings.reverse()) await end()
  rmSync(directory, { recursive: true })
}, 60_000)

async function serve(keep: Partial<KeepOptions> = {}, options: SignalingServerOptions = {}) {
  const log = (line: string) => void lines.push(line)
  const server = await createSignalingServer({
    port: 0,
    host: '127.0.0.1',
    ...options,
    keep: { directory, log, ...keep },
  })
  endings.push(() => server.close())
  /** A new peer in memory, which takes the room with it when it leaves. */
  const visit = async (name: string, more: NodeJoinOptions = {}): Promise<Room> => {
    // A `join` that a failed test leaves pending would fail each later test of that room.
    const stop = new AbortController()
    endings.push(async () => stop.abort())
    const room = await join(name, { create: true, signaling: server.url, webrtc: false, signal: stop.signal, ...more })
    endings.push(() => room.leave())
    return room
  }
  const write = async (name: string, more: NodeJoinOptions = {}) => {
    const room = await visit(name, more)
    await room.store.set('title', `of ${name}`)
    await room.leave()
  }
  const read = async (name: string, more: NodeJoinOptions = {}) => {
    const room = await visit(name, more)
    const found = await room.store.get('title')
    await room.leave()
    return found?.value
  }
  const allClosed = () => vi.waitFor(() => expect(server.metrics().keptOpenRooms).toBe(0), patiently)
  return { server, visit, write, read, allClosed }
}

describe('[M7] a server that keeps rooms', () => {
  it("keeps the founder's settings and writes over a closing and a restart, and never founds twice", async () => {
    const first = await serve({ limits: { lingerMs: 1 } }, { limits: { roomLeftMs: 1, roomIdleMs: 1 } })
    await first.write('minutes', { timing: { lease: 7_000 } })
    await first.allClosed()
    expect(await first.read('minutes')).toBe('of minutes')
    await first.allClosed()
    await first.server.close()
    const second = await serve()
    expect(second.server.metrics()).toMatchObject({ keptRooms: 1, keptOpenRooms: 0 })
    const room = await second.visit('minutes')
    expect([(await room.store.get('title'))?.value, room.settings.timing.lease]).toEqual(['of minutes', 7_000])
    expect(room.members.current.find(({ keeper }) => keeper)?.peerId).toBe(room.leader)
    const text = await (await fetch(`${second.server.url.replace('ws', 'http')}/metrics`)).text()
    expect(text).toContain('comity_signaling_kept_open_rooms gauge\ncomity_signaling_kept_open_rooms 1\n')
    expect(lines).toEqual([])
  })

  it.each(everyNth(['an open', 'a private'], 2, 1))(
    '[N5] shows pages of %s room a write that it could not merge, until one dismisses it',
    async (kind) => {
      const secret = kind === 'a private' ? await createSecret('minutes') : undefined
      const keep = secret ? { secretOf: async () => ({ name: 'minutes', secret }) } : {}
      const page = secret ? { secret } : {}
      const founder = { ...page, directory: temporaryPath() }
      const before = await join('minutes', founder)
      await before.store.set('title', 'of the founder')
      await before.leave()
      // Of two foundings in one second either may go on.
      const second = Math.floor(Date.now() / 1_000)
      await vi.waitUntil(() => Date.now() / 1_000 >= second + 1, patiently)

      const turnedOn = await serve(keep)
      await turnedOn.write('minutes', page)
      const ann = await turnedOn.visit('minutes', founder)
      const write = { key: 'title', value: 'of minutes', reason: 'changed' }
      await vi.waitFor(() => expect(ann.unmerged.current).toMatchObject([write]), patiently)
      await ann.leave()
      await turnedOn.server.close()

      const restarted = await serve(keep)
      const bob = await restarted.visit('minutes', page)
      await vi.waitFor(() => expect(bob.unmerged.current).toMatchObject([write]), patiently)
      await bob.dismiss(bob.unmerged.current.map(({ id }) => id))
      await bob.leave()
      await restarted.server.close()

      // Only the keeper's disk can tell the founder of the dismissal.
      const again = await (await serve(keep)).visit('minutes', founder)
      await again.unmerged.loaded
      await vi.waitFor(() => expect(again.unmerged.current).toEqual([]), patiently)
      expect((await again.store.get('title'))?.value).toBe('of the founder')
      expect(lines).toEqual(Array(2).fill(expect.stringContaining('has unmerged writes')))
    },
    120_000,
  )

  it('has the rooms of founders that leave as soon as they have joined', async () => {
    const { visit, write } = await serve()
    const names = ['a', 'b', 'c', 'd']
    await Promise.all(names.map(async (name) => (await visit(name)).leave()))
    await Promise.all(names.map((name) => write(name)))
    expect(lines).toEqual([])
  })

  it('opens a room whose id the server still has', async () => {
    const { write, read, allClosed } = await serve({ limits: { lingerMs: 1 } }, { limits: { roomLeftMs: 600_000 } })
    await write('minutes')
    await allClosed()
    expect([await read('minutes'), lines]).toEqual(['of minutes', []])
  })

  describe('lets no page found a stored room again', () => {
    const forgetful = { limits: { roomLeftMs: 1, roomIdleMs: 1 } }
    const claim = async (room: Room) => room.store.compareAndSet('winner', { revision: 0 }, room.peerId)
    let hurry: Hurry
    beforeEach(() => {
      hurry = useQuickTime()
    })

    /** Resolves with the page's `join` once the page has heard why it waits. */
    async function waitingFor(why: string, visit: (name: string, more: NodeJoinOptions) => Promise<Room>) {
      const onWaiting = vi.fn()
      const joined = visit('minutes', { onWaiting })
      const told = { reason: 'no-member', missing: [], message: expect.stringContaining(why) }
      const heard = vi.waitFor(() => expect(onWaiting).toHaveBeenCalledWith(told), patiently)
      expect(await hurry(Promise.race([joined.then(() => 'founded'), heard.then(() => 'waits')]))).toBe('waits')
      return { joined }
    }

    /** Makes each write wait until the returned function is called. */
    function hangDisk() {
      let mend = () => {}
      const mended = new Promise<void>((resolve) => {
        mend = resolve
      })
      const { transact } = Directory.prototype
      vi.spyOn(Directory.prototype, 'transact').mockImplementation(async function (this: Directory, ...given) {
        await mended
        return transact.apply(this, given)
      })
      return mend
    }

    function fillDisk() {
      const spy = vi.spyOn(Directory.prototype, 'transact').mockRejectedValue(full(directory))
      return () => spy.mockRestore()
    }

    /**
     * Resolves when the keeper has left the next room that it closes. `allClosed` resolves earlier, while a page can
     * still meet that keeper. For the server the closing ends only with `held`.
     */
    function nextClosing(held?: Promise<void>) {
      const { close } = KeptRoom.prototype
      return new Promise<void>((resolve) => {
        vi.spyOn(KeptRoom.prototype, 'close').mockImplementationOnce(async function (this: KeptRoom) {
          await close.call(this)
          resolve()
          await held
        })
      })
    }

    it.each([
      ['is full', 'its disk is full', fillDisk],
      ['hangs', 'has not opened it yet', hangDisk],
    ])('while its disk %s', { timeout: 120_000 }, async (_, why, breakDisk) => {
      const { visit } = await serve({ limits: { lingerMs: 1 } }, forgetful)
      const closed = nextClosing()
      const ann = await visit('minutes')
      expect(await claim(ann)).toBe(true)
      await ann.leave()
      await closed
      const { joined } = await waitingFor(why, visit).finally(breakDisk())
      const ben = await hurry(joined)
      const onError = vi.fn()
      ben.addEventListener('error', onError)
      expect([await claim(ben), onError.mock.calls]).toEqual([false, []])
    })

    it.runIf(isThorough)('if its disk begins to hang as the last page has left', async () => {
      const { visit } = await serve({ limits: { lingerMs: 1 } }, forgetful)
      const ann = await visit('minutes')
      expect(await claim(ann)).toBe(true)
      await ann.leave()
      const mend = hangDisk()
      const ben = await hurry(visit('minutes', { onWaiting: mend })).finally(mend)
      expect(await claim(ben)).toBe(false)
    })

    it.runIf(isThorough)('while its last closing hangs', async () => {
      const { visit, write, read } = await serve({ limits: { lingerMs: 1 } }, forgetful)
      let mend = () => {}
      const closed = nextClosing(
        new Promise((resolve) => {
          mend = resolve
        }),
      )
      await write('minutes')
      await closed
      const { joined } = await waitingFor('has not opened it yet', visit).finally(mend)
      await (await joined).leave()
      expect(await read('minutes')).toBe('of minutes')
    })

    it('without its secret, until forget() has deleted it', async () => {
      const secret = await createSecret('minutes')
      const first = await serve({ secretOf: () => ({ name: 'minutes', secret }) })
      await first.write('minutes', { secret })
      await first.server.close()
      const second = await serve()
      const stop = new AbortController()
      const { joined } = await waitingFor('has no secret', (name, more) =>
        second.visit(name, { ...more, secret, signal: stop.signal }),
      )
      stop.abort()
      await expect(joined).rejects.toThrow()
      await second.server.close()
      await forget('minutes', { directory, secret, acceptDataLoss: true })
      const third = await serve()
      expect([third.server.metrics().keptRooms, await third.read('minutes', { secret })]).toEqual([0, undefined])
    })
  })

  describe('tells a page that it does not keep the room', () => {
    /** The messages of the `error` events from now on. */
    function errorsOf(room: Room): string[] {
      const errors: string[] = []
      room.addEventListener('error', ({ detail }) => errors.push(`${detail.name}: ${detail.message}`))
      return errors
    }
    const told = (errors: string[], why: string) =>
      vi.waitFor(
        () => expect(errors).toEqual([expect.stringMatching(`^StorageError: a keeper does not keep.*${why}`)]),
        10_000,
      )

    it.each(everyNth(['rooms', 'bytes', 'openRooms'], 3))('at its limit %s, and so each later page', async (limit) => {
      const { visit } = await serve({ limits: { [limit]: 1 } })
      const ofKept = limit === 'bytes' ? [] : errorsOf(await visit('first'))
      await told(errorsOf(await visit('second')), `${limit}=1`)
      await told(errorsOf(await visit('second', { directory: temporaryPath(), until: 'local' })), `${limit}=1`)
      expect(ofKept).toEqual([])
    })

    it('without its secret', async () => {
      const { visit } = await serve()
      await told(errorsOf(await visit('minutes', { secret: await createSecret('minutes') })), 'has no secret')
    })

    it.each(['before', 'after'])('if its disk is full %s the founding', async (when) => {
      const { visit } = await serve()
      const fill = () => vi.spyOn(Directory.prototype, 'transact').mockRejectedValue(full(directory))
      if (when === 'before') fill()
      const room = await visit('minutes')
      const errors = errorsOf(room)
      if (when === 'after') fill()
      room.store.set('title', 'unkept').catch(() => {})
      await told(errors, 'its disk is full')
    })

    it.runIf(isThorough)('if no link to the keeper comes up', async () => {
      const hurry = useQuickTime()
      const { visit } = await serve({}, { relay: false })
      const errors = errorsOf(await hurry(visit('minutes')))
      await vi.waitFor(() => expect(errors).toContainEqual(expect.stringContaining('has not joined yet')), 10_000)
    })
  })

  it('founds and stores nothing for a page with create: false', async () => {
    const hurry = useQuickTime()
    const { server, visit, allClosed } = await serve({ limits: { lingerMs: 1 } })
    const heard = vi.fn()
    const room = await visit('minutes', { create: false, until: 'local', onWaiting: heard })
    await hurry(
      vi.waitFor(
        () => expect(heard).toHaveBeenCalledWith(expect.objectContaining({ reason: 'no-member', missing: [] })),
        patiently,
      ),
    )
    await room.leave()
    await allClosed()
    expect(server.metrics()).toMatchObject({ keptRooms: 0, registrations: 0 })
  })

  it('keeps a private room only with its secret', async () => {
    const [secret, other] = [await createSecret('minutes'), await createSecret('minutes')]
    const address = await roomAddress('minutes', secret)
    const secretOf = async (asked: string) => (asked === address ? { name: 'minutes', secret } : null)
    const { server, write, read } = await serve({ secretOf })
    await write('minutes', { secret })
    await write('minutes', { secret: other })
    expect(await read('minutes', { secret })).toBe('of minutes')
    expect(server.metrics()).toMatchObject({ keptRooms: 1, keptOpenRooms: 1, keptDeclined: 1 })
    expect(lines).toEqual([expect.stringContaining('has no secret')])
  })

  it('lets no page in while secretOf fails, since the room may be stored', async () => {
    const { visit } = await serve({ secretOf: () => Promise.reject(new Error('the database is down')) })
    await expect(visit('minutes', { secret: await createSecret('minutes') })).rejects.toMatchObject({
      name: 'SignalingError',
    })
    expect(lines).toEqual([expect.stringContaining('the database is down')])
  })

  it('opens no room for a page without a token, and needs none itself', async () => {
    const key = 'k'.repeat(32)
    const { server, write, read } = await serve({}, { authorize: requireToken(key) })
    await expect(write('minutes')).rejects.toMatchObject({ name: 'RoomAuthError' })
    expect(server.metrics().keptOpenRooms).toBe(0)
    const token = () => createToken({ key, room: 'minutes', ttl: 600_000 })
    await write('minutes', { token })
    expect(await read('minutes', { token })).toBe('of minutes')
  })

  it('keeps no further room at its limit of rooms or bytes, and evicts none', async () => {
    for (const limits of [{ rooms: 1 }, { bytes: 1 }]) {
      const { server, write, read, allClosed } = await serve({ limits: { ...limits, lingerMs: 1 } })
      if (limits.rooms) await write('first')
      await write('second')
      expect(lines.pop()).toBe(
        `the room "second" is not kept: the keeper has reached its limit ${Object.keys(limits)}=1`,
      )
      expect(await read('first')).toBe('of first')
      expect(server.metrics()).toMatchObject({ keptRooms: 1, keptDeclined: 1 })
      await allClosed()
      await server.close()
    }
  })

  it.runIf(isThorough)(
    'at its limit of open rooms closes an unused one, or else refuses the page of a stored room',
    async () => {
      const first = await serve({ limits: { lingerMs: 1 } })
      await Promise.all([first.write('first'), first.write('second')])
      await first.allClosed()
      await first.server.close()
      const { visit, read } = await serve({ limits: { openRooms: 1 } })
      const room = await visit('second')
      await expect(visit('first')).rejects.toMatchObject({ message: expect.stringContaining('openRooms=1') })
      await room.leave()
      expect(await vi.waitFor(() => read('first'), patiently)).toBe('of first')
    },
  )

  it('refuses Redis', async () => {
    await expect(serve({}, { redis: { url: 'redis://127.0.0.1:1' } })).rejects.toThrow('run comity keep')
  })

  it.each<[object, string]>([
    [{ directory: '' }, 'keep.directory'],
    [{ limits: { rooms: 0 } }, 'keep.limits.rooms'],
    [{ limits: { room: 1 } }, 'keep.limits.room:'],
    [{ secretOf: 'file' }, 'keep.secretOf'],
  ])('refuses %j', async (keep, message) => {
    await expect(serve(keep)).rejects.toThrow(message)
  })
})
