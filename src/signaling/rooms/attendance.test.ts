import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, describe, expect, it } from 'vitest'
import { newFolder } from '../mailbox/test-mailbox.js'
import { Bench, FakePlatform, TestClient } from '../test-kit.js'
import { Attendance, dialAgainMs } from './attendance.js'
import { readStateFile } from './state-file.js'

const bench = new Bench()
afterEach(() => bench.dispose())

async function isUnsure({ url }: { url: string }, room: string, peerId = 'newcomer'): Promise<boolean> {
  const client = bench.client([url], peerId, { room })
  await client.take('up')
  return client.isUnsure
}

describe('[X2] a restarted server', () => {
  it.each([
    ['closed', 'state.json'],
    ['killed', 'state.json'],
    ['closed', 'attendance.json'],
    ['killed', 'attendance.json'],
  ])('that was %s with %s is unsure only of rooms whose browsers are not back', async (end, file) => {
    const serve = (directory: string): ReturnType<Bench['server']> =>
      bench.server({
        settleMs: 2_000,
        ...(file === 'state.json' ? { stateFile: join(directory, file) } : { mailbox: { directory } }),
      })
    const [before, after] = [newFolder(), newFolder()]
    const savedRooms = async (): Promise<unknown> =>
      (await readStateFile(join(before, file)))?.attendees?.map(([room]) => room)
    const first = await serve(before)
    await bench.entered(first.url, 'used', 'ann')
    const ben = await bench.entered(first.url, 'left', 'ben')
    ben.send({ type: 'register', roomId: 'id', existing: true })
    await expect.poll(savedRooms, { timeout: 10_000 }).toEqual(['used', 'left'])
    ben.send({ type: 'leave' })
    await expect.poll(savedRooms, { timeout: 10_000 }).toEqual(['used'])
    if (end === 'closed') await first.close()
    copyFileSync(join(before, file), join(after, file))

    const next = await serve(after)
    expect(await Promise.all(['used', 'left', 'new'].map((room) => isUnsure(next, room)))).toEqual([true, false, false])
    expect(await isUnsure(next, 'used', 'ann')).toBe(false)
  })

  it('is unsure of each room in a state file of 0.10.0', async () => {
    const stateFile = join(newFolder(), 'state.json')
    writeFileSync(stateFile, '{"comitySignaling":1,"rooms":[["used","id"]]}\n')
    const server = await bench.server({ stateFile })
    expect([await isUnsure(server, 'used'), await isUnsure(server, 'new')]).toEqual([true, false])
  })

  it('without a state is unsure only if its mailbox has a box', async () => {
    const [used, unused] = [newFolder(), join(newFolder(), 'new')]
    mkdirSync(join(used, 'b'.repeat(64)))
    writeFileSync(join(used, 'attendance.json'), 'damaged')
    const servers = await Promise.all(
      [used, unused].map((directory) => bench.server({ settleMs: 2_000, mailbox: { directory } })),
    )
    expect(await Promise.all(servers.map((server) => isUnsure(server, 'room')))).toEqual([true, false])
  })

  it('passes the awaited browsers on to its next run, until their time is over', () => {
    const first = new Attendance([], 0)
    first.enter({ room: 'used', browserId: 'ann' })
    const second = new Attendance(first.save(0), 0)
    expect(new Attendance(second.save(dialAgainMs - 1), 0).unsureMs('used', 0)).toBe(dialAgainMs)
    expect(second.save(dialAgainMs)).toEqual([])
    expect(second.unsureMs('used', dialAgainMs)).toBe(0)
  })
})

describe('[X2] a client', () => {
  function connect(): [FakePlatform, TestClient] {
    const platform = new FakePlatform()
    const client = new TestClient(['ws://server'], 'ann', { ...platform })
    client.connect()
    return [platform, client]
  }

  it('is unsure for as long as its server says', () => {
    const [platform, client] = connect()
    platform.last.open()
    platform.last.receive({ type: 'entered', serverId: 's', peers: [], roomId: null, unsureMs: 900 })
    platform.advance(899)
    expect(client.isUnsure).toBe(true)
    platform.advance(1)
    expect(client.isUnsure).toBe(false)
  })

  it('dials within the time that a server waits, at whichever instant an outage ends', () => {
    const [platform] = connect()
    platform.last.enter()
    while (platform.now() < 120_000) {
      platform.last.fail()
      platform.advance(50)
    }
    const times = [...platform.sockets.map(({ dialedAt }) => dialedAt), platform.now()]
    expect(Math.max(...times.map((at, index) => at - (times[index - 1] ?? 0)))).toBeLessThan(dialAgainMs)
  })
})
