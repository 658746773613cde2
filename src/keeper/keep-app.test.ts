import { cpSync } from 'node:fs'
import { join as joinPath } from 'node:path'
import { describe, expect, it, vi } from 'vitest'
import WebSocket from 'ws'
import * as Y from 'yjs'
import { everyNth, isThorough } from '../../test/thorough.js'
import { guestAddress } from '../guests/index.js'
import { ServerPlace } from '../guests/places/server.js'
import { forget } from '../node/index.js'
import { useQuickTime } from '../node/test-time.js'
import { replicate } from '../reducer/index.js'
import { createPlatform } from '../signaling/client/platform.js'
import { createSignalingServer, type KeepOptions, type ServedRoom } from '../signaling/index.js'
import { Directory } from '../storage/lmdb/directory.js'
import { full } from '../storage/lmdb/faults.js'
import { LmdbStorage } from '../storage/lmdb/log.js'
import type { WriteBatch } from '../storage/storage.js'
import { shareBoard, startOffice, until } from './test-serving.js'

const slow = { timeout: 120_000 }
const never = new Promise<never>(() => {})
const pass = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))

async function append({ document }: ServedRoom, more: string): Promise<void> {
  const { doc, flush } = await document<Y.Doc>('text')
  doc.getText().insert(doc.getText().length, more)
  await flush()
}

describe('[W1] a keeper runs the code of the app', slow, () => {
  it("gives out no text that the app's undo manager keeps, also after a restart", async () => {
    const office = await startOffice()
    const { address } = await office.found()
    await office.server.withRoom(address, async ({ document }) => {
      const { doc, flush } = await document<Y.Doc>('text')
      const text = doc.getText()
      new Y.UndoManager(text)
      text.insert(5, ' hunter2 of May')
      text.delete(5, 8)
      await flush()
    })
    await office.restart()
    const reader = await office.edit(address)
    reader.provider.destroy()
    const exported = Buffer.from(await reader.room.export())
    expect([exported.includes('of May'), exported.includes('hunter2')]).toEqual([true, false])
  })

  it('has one copy for pages, guests and the app, and stores the edits of all', async () => {
    const office = await startOffice()
    const { address, ticket } = await office.found('board', 'author')
    const [ann, client] = [await office.edit(address), await office.look(ticket)]
    await ann.shows('board')
    ann.text.insert(5, ' page')
    await client.shows('board page')
    await office.server.withRoom(address, (served) => append(served, ' app'))
    await Promise.all([ann.shows('board page app'), client.shows('board page app')])
    ann.provider.awareness.setLocalState({ name: 'Ann' })
    client.provider.awareness.setLocalState({ name: 'Client' })
    for (const { provider } of [ann, client])
      await until(() =>
        expect([...provider.awareness.getStates().values()].map(({ name }) => name).sort()).toEqual(['Ann', 'Client']),
      )
    expect(office.server.metrics().keptOpenDocuments).toBe(1)
    expect(ann.room.members.current).toHaveLength(2)
    await ann.room.leave()
    client.text.insert(14, ' guest')
    await client.provider.flush()
    await office.server.withRoom(address, (served) => append(served, ' alone'))
    client.guest.leave()
    await office.restart()
    await (await office.edit(address)).shows('board page app guest alone')
    expect(office.lines).toEqual([])
  })

  it.runIf(isThorough)('deals a game to a guest while no page is there', async () => {
    const office = await startOffice({
      serve(served) {
        const game = replicate(served.room, 'count', { initial: 0, reduce: (sum: number, step: number) => sum + step })
        served.guests.shareGame('count', game, { view: (sum) => sum, mayAct: () => true })
        return shareBoard(served)
      },
    })
    const { ticket } = await office.found()
    for (const sum of [2, 4]) {
      await office.allClosed()
      const { guest } = await office.look(ticket)
      const game = guest.game<number, number>('count')
      await game.dispatch(2)
      await until(() => expect(game.current).toBe(sum))
      guest.leave()
    }
  })

  it('runs serve again, with its locks free, if the app leaves the room or destroys a document', async () => {
    const hurry = useQuickTime()
    let holders = 0
    const office = await startOffice({
      serve(served) {
        served.room.locks.request('job', () => ++holders && never).catch(() => {})
        return shareBoard(served)
      },
    })
    const { address, ticket } = await office.found()
    const client = await office.look(ticket)
    await office.edit(address)
    const before = holders
    await office.server.withRoom(address, ({ room }) => room.leave())
    await hurry(until(() => expect(holders).toBe(before + 1)))
    await office.server.withRoom(address, async ({ document }) => (await document<Y.Doc>('text')).doc.destroy())
    await hurry(until(() => expect(holders).toBe(before + 2)))
    await office.server.withRoom(address, (served) => append(served, '!'))
    await hurry(client.shows('board!'))
  })

  it('[U9] admits no guest without serve, also while withRoom has the room open', async () => {
    const office = await startOffice({ serve: undefined as never })
    const { address, ticket } = await office.found()
    const heard: unknown[] = []
    await office.server.withRoom(address, async () => {
      office.look(ticket, { onWaiting: ({ reason }) => heard.push(reason) }).then(
        () => heard.push('admitted'),
        () => {},
      )
      await until(() => expect(['no-member', 'admitted']).toContain(heard.at(-1)))
    })
    expect(heard).not.toContain('admitted')
  })

  it.runIf(isThorough)('names the cause when withRoom cannot have a room', async () => {
    const office = await startOffice({ serve: undefined as never, limits: { openRooms: 1 } })
    const { server } = office
    const { address } = await office.found()
    await office.allClosed()
    const use = vi.fn()
    await expect(server.withRoom(7 as never, use)).rejects.toThrow('address: expected')
    await expect(server.withRoom(address, 7 as never)).rejects.toThrow('use: expected a function')
    await expect(server.withRoom('new', use)).rejects.toThrow('a page has to join it first')
    await expect(server.withRoom(address, ({ document }) => document(7 as never))).rejects.toThrow(TypeError)
    await expect(server.withRoom(address, () => never, { signal: AbortSignal.timeout(1) })).rejects.toMatchObject({
      name: 'TimeoutError',
    })
    await office.allClosed()
    await office.edit('open')
    await expect(server.withRoom('open', ({ guests }) => guests)).rejects.toThrow('expected a private room')
    await expect(server.withRoom(address, use)).rejects.toMatchObject({ code: 'limit-exceeded', limit: 'openRooms' })
    office.secrets.clear()
    await expect(server.withRoom(address, use)).rejects.toThrow('has no secret')
    expect(use).not.toHaveBeenCalled()
  })

  it('opens no room with the secret of another one', async () => {
    const office = await startOffice()
    const [plans, wages] = [await office.found('plans'), await office.found('wages')]
    await office.allClosed()
    office.secrets.set(plans.address, { name: 'wages', secret: wages.secret })
    await expect(office.server.withRoom(plans.address, ({ name }) => name)).rejects.toThrow(
      'the secret of another room',
    )
  })

  it('refuses wrong options, and withRoom without a keeper or after close', async () => {
    await expect(createSignalingServer({ keep: { directory: 'unused', serve: 1 as never } })).rejects.toThrow(
      'keep.serve',
    )
    await expect(
      createSignalingServer({ keep: { directory: 'unused', trustStoredTickets: 'no' as never } }),
    ).rejects.toThrow('keep.trustStoredTickets')
    const plain = await createSignalingServer({ port: 0, host: '127.0.0.1' })
    await expect(plain.withRoom('a', () => {}).finally(() => plain.close())).rejects.toThrow('the option keep')
    const { server } = await startOffice()
    await server.close()
    await expect(server.withRoom('a', () => {})).rejects.toMatchObject({ code: 'room-left' })
  })
})

describe('[W2] a guest opens its room', slow, () => {
  it.each(everyNth([false, true], 2, 1))(
    'at night after a restart, and keeps it open until it leaves (WebRTC: %s)',
    async (webrtc) => {
      const serve = vi.fn(shareBoard)
      const office = await startOffice({ serve })
      const { ticket } = await office.found()
      await office.restart()
      serve.mockClear()
      const { guest, shows } = await office.look(ticket, { webrtc })
      await shows('board')
      // A guest with a direct link leaves the server.
      if (webrtc) await until(() => expect(office.server.metrics().peers).toBe(2))
      await pass(100)
      await until(() => expect(guest.observe('title').current).toBe('board'))
      expect(serve.mock.calls.map(([{ signal }]) => signal.aborted)).toEqual([false])
      guest.leave()
      await office.allClosed()
      expect(serve.mock.calls.map(([{ signal }]) => signal.aborted)).toEqual([true])
      expect(office.lines).toEqual([])
    },
  )

  it.runIf(isThorough)('leaves no timer and no socket when the room has closed', async () => {
    const hurry = useQuickTime()
    const office = await startOffice()
    const { guest, provider, shows } = await office.look((await office.found()).ticket)
    await shows('board')
    provider.destroy()
    guest.leave()
    await office.allClosed()
    // The server pings its sockets by one timer.
    await hurry(until(() => expect([vi.getTimerCount(), office.server.metrics().connections]).toEqual([1, 0])))
  })

  it('serves a guest and withRoom at each instant of the closing', async () => {
    const office = await startOffice()
    const { address, ticket } = await office.found()
    let text = 'board'
    for (let ms = 10; ms <= 40; ms += isThorough ? 2 : 10) {
      await pass(ms)
      await office.server.withRoom(address, (served) => append(served, '.'))
      text += '.'
      await pass(ms)
      const { guest, shows } = await office.look(ticket)
      await shows(text)
      guest.leave()
    }
    expect(office.lines).toEqual([])
  })

  it.runIf(isThorough)('has 140 stored rooms open at once', { timeout: 400_000 }, async () => {
    const office = await startOffice()
    const tickets: string[] = []
    for (let n = 0; n < 140; n++) tickets.push((await office.found(`board ${n}`)).ticket)
    await office.restart({ limits: { lingerMs: 400_000 } })
    for (const [n, ticket] of tickets.entries()) {
      const { guest, shows } = await office.look(ticket)
      await shows(`board ${n}`)
      guest.leave()
    }
    expect(office.server.metrics().keptOpenRooms).toBe(140)
    expect(office.lines).toEqual([])
  })

  it('names an ended ticket, and closes the room again', async () => {
    const office = await startOffice()
    const { address, ticket } = await office.found()
    await office.server.withRoom(address, ({ guests }) => guests.revoke(ticket))
    await office.restart()
    await expect(office.look(ticket)).rejects.toMatchObject({ name: 'TicketError', reason: 'revoked' })
    await office.allClosed()
  })

  it.runIf(isThorough)(
    'closes the room on a guest that shows no ticket, and opens it when that guest dials again',
    async () => {
      const hurry = useQuickTime()
      const serve = vi.fn(shareBoard)
      const office = await startOffice({ serve })
      const address = await guestAddress((await office.found()).ticket)
      await office.allClosed()
      serve.mockClear()
      const platform = createPlatform({ createSocket: (url) => new WebSocket(url) }) as never
      const events = { changed: () => {}, signal: () => {}, frame: () => {} }
      const place = new ServerPlace(
        office.server.url,
        { platform, address, id: 'silent', side: 'guest', events },
        { token: undefined, serverRelay: true },
      )
      await hurry(until(() => expect(serve).toHaveBeenCalledTimes(2))).finally(() => place.close())
    },
  )

  it("learns the guests' address of a room from an earlier release, and deletes it with the room", async () => {
    const office = await startOffice()
    const { address, secret, ticket } = await office.found()
    await office.allClosed()
    const disk = await Directory.open(office.directory)
    await disk.transact([], (records) => {
      records.delete(['guests'])
      for (const { key } of records.list(['kept'])) records.put(key, true)
    })
    await office.server.withRoom(address, () => {})
    await office.restart()
    await (await office.look(ticket)).shows('board')
    await office.server.close()
    await forget('board', { directory: office.directory, secret, acceptDataLoss: true })
    expect(disk.read((records) => records.count(['guests']))).toBe(0)
    await disk.close()
  })
})

describe("[W3] one room's trouble stays in that room", slow, () => {
  const fail = (): never => {
    throw new Error('no database')
  }

  it.each(
    everyNth(
      [
        ['throws', fail, 'has failed: Error: no database'],
        ['rejects', () => Promise.reject(Object.create(null)), 'has failed'],
        ['never settles', () => never, 'has not ended within 10 s'],
      ] as const,
      3,
    ),
  )('if serve %s', async (_, broken, line) => {
    const hurry = useQuickTime()
    const office = await startOffice()
    const [bad, good] = [await office.found('bad'), await office.found('good')]
    await office.restart({ serve: (served) => (served.name === 'bad' ? broken() : shareBoard(served)) })
    const looking = office.look(bad.ticket)
    await (await office.look(good.ticket)).shows('good')
    await (await office.edit(bad.address)).shows('bad')
    const { errors } = await hurry(looking)
    await hurry(until(() => expect(errors).toMatchObject([{ reason: 'not-shared' }])))
    expect(office.lines).toEqual([expect.stringContaining(line)])
  })

  it('lets a guest wait for a slow serve without an error', async () => {
    const hurry = useQuickTime()
    const office = await startOffice()
    const { ticket } = await office.found()
    await office.restart({ serve: (served) => pass(8_000).then(() => shareBoard(served)) })
    const { shows, errors } = await hurry(office.look(ticket))
    await shows('board')
    expect([...errors, ...office.lines]).toEqual([])
  })

  it.runIf(isThorough)('logs a view and an observer that throw, and stores the edit', async () => {
    const office = await startOffice({
      async serve(served) {
        served.guests.share('broken', served.room.variable('title'), { view: fail })
        ;(await served.document<Y.Doc>('text')).doc.getText().observe(fail)
        await shareBoard(served)
      },
    })
    const { address, ticket } = await office.found()
    const { guest, shows } = await office.look(ticket)
    await expect(guest.observe('broken').loaded).rejects.toMatchObject({ reason: 'view' })
    const ann = await office.edit(address)
    await ann.shows('board')
    ann.text.insert(5, '!')
    await Promise.all([ann.provider.flush(), shows('board!')])
    expect(office.lines.filter((line) => line.includes('no database'))).toHaveLength(2)
  })

  it.each(everyNth(['page', 'guest', 'app'] as const, 3, 1))(
    'serves the last stored state of a board that the %s has overfilled',
    async (author) => {
      const hurry = useQuickTime()
      const office = await startOffice({ limits: { documentBytes: 1_000, lingerMs: 60_000 } })
      const { address, ticket } = await office.found('board', 'author')
      const tooMuch = 'x'.repeat(2_000)
      if (author === 'app')
        await expect(office.server.withRoom(address, (served) => append(served, tooMuch))).rejects.toMatchObject({
          limit: 'documentBytes',
        })
      else {
        const writer = await (author === 'page' ? office.edit(address) : office.look(ticket))
        await writer.shows('board')
        writer.text.insert(0, tooMuch)
        await expect(hurry<unknown>(writer.provider.flush())).rejects.toMatchObject({ code: expect.any(String) })
        if (author === 'page') await hurry((await hurry(office.look(ticket))).shows('board'))
        writer.text.delete(0, tooMuch.length)
      }
      await hurry((await hurry(office.look(ticket))).shows('board'))
      expect(office.lines).toContainEqual(expect.stringContaining('documentBytes=1000'))
      await hurry(until(() => office.server.withRoom(address, (served) => append(served, ''))))
    },
  )

  it('names a full disk, and serves the same guest again when there is space', async () => {
    const hurry = useQuickTime()
    const office = await startOffice({ limits: { lingerMs: 60_000 } })
    const { address, ticket } = await office.found()
    const client = await office.look(ticket)
    await client.shows('board')
    const { server } = office
    const disk = vi.spyOn(Directory.prototype, 'transact').mockRejectedValue(full(office.directory))
    for (let call = 0; call < 2; call++)
      await expect(server.withRoom(address, ({ guests }) => guests.invite())).rejects.toMatchObject({ reason: 'quota' })
    disk.mockRestore()
    await hurry(until(() => server.withRoom(address, (served) => append(served, '!'))))
    await hurry(client.shows('board!'))
  })
})

describe('[W4] after all editors have vanished and the server has crashed', slow, () => {
  /** A peer stores its commit index a few ms after an answer (R2). This holds that back, so that the crash comes first. */
  function holdCommitsUntilNextEntry(): void {
    const { write } = LmdbStorage.prototype
    const held = new Map<LmdbStorage, WriteBatch[]>()
    vi.spyOn(LmdbStorage.prototype, 'write').mockImplementation(async function (this: LmdbStorage, batch) {
      const batches = [...(held.get(this) ?? []), batch]
      held.set(this, batches)
      if (batch.groups.some(({ entries }) => entries.length > 0))
        await Promise.all(batches.splice(0).map((one) => write.call(this, one)))
    })
  }

  /** Makes the keeper's disk the slowest, so that two editors commit without it. */
  function slowDown(directory: string): void {
    const { transact } = Directory.prototype
    vi.spyOn(Directory.prototype, 'transact').mockImplementation(async function (this: Directory, prefix, run) {
      if (this.path === directory) await pass(200)
      return transact.call(this, prefix, run)
    })
  }

  function copyDisk(from: string, to: string): void {
    cpSync(from, to, { recursive: true, filter: (path) => !/lock|sock/.test(path.slice(from.length)) })
  }

  /** Restarts from the disk as it is right after the last call, on a port that the editors do not know. */
  async function crash(keep: Pick<KeepOptions, 'trustStoredTickets'>, last: 'invite' | 'revoke') {
    const office = await startOffice(keep)
    const { address, ticket: ended } = await office.found()
    const editors = []
    for (const name of ['ann', 'bob'])
      editors.push(await office.edit(address, { directory: joinPath(office.folder, name) }))
    const directory = joinPath(office.folder, 'crashed')
    const ticket = await office.server.withRoom(address, async ({ room, guests }) => {
      await until(() => expect(room.members.current.filter(({ role }) => role === 'voter')).toHaveLength(3))
      if (last === 'invite') await guests.revoke(ended)
      slowDown(office.directory)
      const made = await guests.invite()
      holdCommitsUntilNextEntry()
      if (last === 'revoke') await guests.revoke(ended)
      copyDisk(office.directory, directory)
      return made
    })
    for (const { room } of editors) await room.leave()
    vi.restoreAllMocks()
    await office.restart({ directory, ...keep })
    return { office, address, ticket, ended }
  }

  it.each(everyNth([{}, { trustStoredTickets: false }], 2))(
    'a guest waits, and hears why, with the options %j',
    async (keep) => {
      const { office, ticket } = await crash(keep, 'revoke')
      const reasons: unknown[] = []
      office.look(ticket, { onWaiting: (why) => reasons.push(why?.reason) }).then(
        () => reasons.push('admitted'),
        () => {},
      )
      await until(() => expect(['no-quorum', 'admitted']).toContain(reasons.at(-1)))
      expect(reasons).not.toContain('admitted')
    },
  )

  it.each(['invite', 'revoke'] as const)(
    'trustStoredTickets admits only valid tickets, and gives no lock (last call: %s)',
    async (last) => {
      const { office, address, ticket, ended } = await crash({ trustStoredTickets: true }, last)
      await expect(office.look(ended)).rejects.toMatchObject({ reason: 'revoked' })
      const { guest, shows } = await office.look(ticket, { signal: AbortSignal.timeout(60_000) })
      await shows('board')
      await until(() => expect(guest.observe('title').current).toBe('board'))
      await office.server.withRoom(address, async ({ room, guests }) => {
        await expect(room.locks.request('part', { whenNoQuorum: 'reject' }, () => {})).rejects.toMatchObject({
          code: 'no-quorum',
        })
        guests.revoke(ticket).catch(() => {})
        await until(() => expect(guest.error).toMatchObject({ reason: 'revoked' }))
        await room.recover({ acceptDataLoss: true })
        await room.locks.request('part', () => {})
      })
    },
  )

  it('trustStoredTickets knows the last end in each of several rooms, of whatever kind', async () => {
    const keep = { trustStoredTickets: true }
    const office = await startOffice(keep)
    const rooms = []
    const editors = []
    for (const reason of ['revoked', 'removed']) {
      const { address, ticket: valid } = await office.found(reason)
      for (const name of ['ann', 'bob'])
        editors.push(await office.edit(address, { directory: joinPath(office.folder, `${name} ${reason}`) }))
      const ended = await office.server.withRoom(address, async ({ room, guests }) => {
        await until(() => expect(room.members.current.filter(({ role }) => role === 'voter')).toHaveLength(3))
        return { eve: await guests.invite({ user: 'eve' }), joe: await guests.invite({ user: 'joe' }) }
      })
      rooms.push({ address, reason, valid, ended })
    }
    holdCommitsUntilNextEntry()
    for (const { address, reason, ended } of rooms)
      for (const [user, ticket] of Object.entries(ended))
        await office.server.withRoom(address, ({ guests }) =>
          reason === 'removed' ? guests.remove(user) : guests.revoke(ticket),
        )
    const directory = joinPath(office.folder, 'crashed')
    copyDisk(office.directory, directory)
    for (const { room } of editors) await room.leave()
    vi.restoreAllMocks()

    await office.restart({ directory, ...keep })

    for (const { reason, valid, ended } of rooms) {
      for (const ticket of Object.values(ended))
        await expect(office.look(ticket).then(() => 'admitted')).rejects.toMatchObject({ reason })
      await (await office.look(valid)).shows(reason)
    }
  })
})
