/** The table on workerd, and what only the Durable Object has to do. */
import { afterEach, describe, expect, it } from 'vitest'
import { httpStorage } from '../../src/mailbox/storage/http.js'
import { askForPass } from '../../src/mailbox/storage/pass.js'
import {
  box,
  type Copy,
  changePass,
  copyOf,
  privateRoom,
  put,
  sha256,
} from '../../src/signaling/mailbox/test-mailbox.js'
import { headLine } from '../../src/signaling/mailbox-protocol.js'
import { writePacket } from '../../src/signaling/packet.js'
import { Bench, enterMessage } from '../../src/signaling/test-kit.js'
import { isThorough } from '../thorough.js'
import { expectNoTimer, startWorkerd } from './kit.js'
import { itHasPasses } from './passes.js'
import { itServes, largest, mailboxUrl, randomCopy, type Start, storageAt } from './table.js'

const bench = new Bench()
afterEach(() => bench.dispose())
const [one, two] = [copyOf('one'), copyOf('two')]

const start: Start = async (options = {}) => {
  const workerd = await startWorkerd({ options })
  const restart = async (changed = {}): Promise<void> => {
    await workerd.kill()
    workerd.setOptions({ ...options, ...changed })
    await workerd.start()
  }
  return { url: workerd.url, restart }
}

describe('the table', () => itServes(start))

describe('passes', () => {
  const [room, otherRoom, pass] = [privateRoom('1'), privateRoom('2'), 'a'.repeat(32)]
  itHasPasses(start)

  it('outlast unused boxes, and cost a visit no written row', async () => {
    const workerd = await startWorkerd({ options: { mailbox: { limits: { unusedMs: 300 } } } })
    const { url } = workerd
    await changePass(url, room, '', pass)
    await put(storageAt(url, otherRoom), one)
    const lookForCopy = () =>
      storageAt(url)
        .list(box)
        .then(() => storageAt(url, otherRoom).get(box, one.id))
    await expect.poll(lookForCopy, { timeout: 20_000 }).toBeUndefined()
    await workerd.reset()
    const { rowsWritten } = await workerd.counts()
    expect(await askForPass({ url, room, token: '' })).toBe('replaced')
    expect(await workerd.counts()).toMatchObject({ rowsWritten, timers: 0 })
  })

  it('the clean-up finishes a deletion that has ended after its mark, and spares a replaced room', async () => {
    const workerd = await startWorkerd()
    const { url } = workerd
    for (const address of [room, otherRoom]) await put(storageAt(url, address), one)
    await changePass(url, otherRoom, '', pass)
    await workerd.refuse('deletes')
    await expect(changePass(url, room, '', null)).rejects.toMatchObject({ reason: 'unreachable' })
    await workerd.refuse('nothing')
    expect(await workerd.countBoxes(room)).toBe(1)
    await workerd.passDay()
    await storageAt(url).list(box)
    expect([await workerd.countBoxes(room), await workerd.countBoxes(otherRoom)]).toEqual([0, 1])

    await httpStorage({ url, address: otherRoom, token: () => pass }).put('c'.repeat(32), one.id, one.bytes, [])
    await changePass(url, otherRoom, pass, null)
    expect(await workerd.countBoxes(otherRoom)).toBe(0)
  })

  it('a storage that cannot be read keeps an old link from the members, and one that takes no writes changes no pass', async () => {
    const workerd = await startWorkerd()
    const { url } = workerd
    await changePass(url, room, '', pass)
    await workerd.refuse('writes')
    await expect(askForPass({ url, room, token: pass, next: null })).rejects.toMatchObject({
      reason: 'limit',
      refusal: 'writes',
    })
    await bench.entered(url, room, 'ada', { token: pass })
    await workerd.refuse('all')
    await workerd.reset()
    await bench.entered(url, room, 'ben', { token: pass })
    const removed = await bench.raw(url)
    removed.send(enterMessage(room, 'removed'))
    expect(await removed.take('error')).toMatchObject({ code: 'server-error' })
    await workerd.refuse('nothing')
    await bench.entered(url, room, 'ada', { token: pass })
  })
})

it("lets in only its own origin by default, logs that refusal, and names the app's STUN server", async () => {
  const workerd = await startWorkerd()
  const { url, origin } = workerd
  await (await bench.raw(url, { origin })).settle()
  expect(await (await bench.raw(url, { origin: 'https://example.org' })).take('error')).toMatchObject({
    code: 'origin',
  })
  await expect.poll(() => workerd.log).toContain('refused a page with origin')
  const { answer } = await bench.entered(url, 'room', 'ada')
  expect(answer.ice).toEqual({ servers: [{ urls: ['stun:127.0.0.1:3478'] }] })
})

it('does not load with an option that it lacks, or with an early date', async () => {
  await expect(startWorkerd({ options: { keep: {} } })).rejects.toThrow('keep: comity/cloudflare has no such option')
  await expect(startWorkerd({ compatibilityDate: '2026-02-09' })).rejects.toThrow('expected 2026-02-10 or later')
  await bench.entered((await startWorkerd({ compatibilityDate: '2026-02-10' })).url, 'room', 'ada')
})

it('writes two rows for a copy and none for a visit, and leaves no timer', async () => {
  const workerd = await startWorkerd()
  const storage = storageAt(workerd.url)
  await storage.list(box)
  await put(storage, one)
  const { rowsWritten } = await workerd.counts()
  await storage.list(box)
  await storage.get(box, one.id)
  await put(storage, two, one)
  expect(await workerd.counts()).toMatchObject({ rowsWritten: rowsWritten + 2, timers: 0 })
})

it('stores a crowd of new rooms with fewer writes than changes, and the last of them too', async () => {
  const workerd = await startWorkerd()
  const rooms = Array.from({ length: 60 }, (_, number) => `room ${number}`)
  const found = async (room: string): Promise<void> => {
    const peer = await bench.entered(workerd.url, room, 'ada')
    peer.send({ type: 'register', roomId: room, existing: false })
    await peer.take('registered')
  }
  await Promise.all(rooms.map(found))
  // The timers of the pings and of the look for an empty object remain.
  await expect.poll(async () => (await workerd.counts()).timers, { timeout: 20_000 }).toBe(2)
  // Each room has changed twice, and a write has two rows.
  expect((await workerd.counts()).rowsWritten).toBeLessThan(4 * rooms.length)
  await workerd.reset()
  for (const room of rooms) expect((await bench.entered(workerd.url, room, 'ben')).answer.roomId).toBe(room)
})

it('deletes an unused box, and keeps one that is only read', async () => {
  const workerd = await startWorkerd({ options: { mailbox: { limits: { unusedMs: 300 } } } })
  const { url } = workerd
  const [used, unused] = [storageAt(url), storageAt(url, 'other')]
  for (const storage of [used, unused]) await put(storage, one)
  await expect.poll(() => used.list(box).then(() => unused.get(box, one.id)), { timeout: 20_000 }).toBeUndefined()
  expect(await used.get(box, one.id)).toEqual(one.bytes)
  await expect.poll(() => workerd.log).toContain(sha256('"other"').slice(0, 32) + box)
})

it.each([
  ['addressBoxesPerDay', 1],
  ['addressBytesPerDay', 5],
])('keeps the count for %s when it is evicted', async (name, value) => {
  const workerd = await startWorkerd({ options: { mailbox: { limits: { [name]: value } } } })
  await put(storageAt(workerd.url), one)
  await workerd.reset()
  await expect(put(storageAt(workerd.url, 'other'), one)).rejects.toThrow(`${name}=${value}`)
  await put(storageAt(workerd.url), two, one)
})

it('keeps the old copy if the storage fails within a put', async () => {
  const workerd = await startWorkerd()
  const storage = storageAt(workerd.url)
  await put(storage, one)
  await workerd.refuse('lastWrite')
  await expect(put(storage, two, one)).rejects.toThrow('the quota is spent')
  expect(await storage.get(box, one.id)).toEqual(one.bytes)
})

it.each(['writes', 'all'] as const)(
  'starts while the storage refuses %s, and waits for rooms that it may have missed',
  async (what) => {
    const workerd = await startWorkerd()
    const storage = storageAt(workerd.url)
    await put(storage, one)
    await workerd.refuse(what)
    await workerd.reset()
    const ada = await bench.entered(workerd.url, 'room', 'ada')
    ada.send({ type: 'register', roomId: 'new', existing: false })
    await ada.take('wait')
    ada.send({ type: 'register', roomId: 'old', existing: true })
    expect(await ada.take('registered')).toMatchObject({ roomId: 'old' })
    if (what === 'writes') expect(await storage.list(box)).toEqual([one.id])
    else await expect(storage.list(box)).rejects.toThrow('storage has failed')
    await workerd.refuse('nothing')
    await put(storage, two, one)
    expect(workerd.log).toContain('the quota is spent')
  },
)

it('cuts a client that relays without a pause, and other rooms go on', async () => {
  const { url } = await startWorkerd({ options: { limits: { relayBytesBurst: 1 } } })
  const bystander = await bench.entered(url, 'other', 'ada')
  const { socket, closed } = await bench.entered(url, 'room', 'ben', { relays: true })
  for (let count = 0; count < 100; count++)
    socket.send(writePacket({ peerId: 'cy', lane: 'bulk', body: new Uint8Array(60_000) }))
  expect(await closed).toMatchObject({ reason: 'rate' })
  await bystander.settle()
})

describe.runIf(isThorough)('at length', () => {
  it('takes ten uploads of 8 MiB at once with less memory than their sum, and serves them', async () => {
    const workerd = await startWorkerd()
    const storage = storageAt(workerd.url)
    const copies = Array.from({ length: 10 }, () => randomCopy(largest))
    await storage.list(box)
    const before = workerd.peakMegabytes
    // A page tries again when the server is busy.
    const until = (call: () => Promise<unknown>) => expect.poll(call, { timeout: 120_000 })
    const upload = async ({ id, bytes }: Copy, sender: number): Promise<number> => {
      const head = headLine({ type: 'put', room: 'room', box, id, bytes: bytes.length, replaces: [] })
      const init = { method: 'POST', headers: { 'cf-connecting-ip': `192.0.2.${sender}` } }
      return (await fetch(mailboxUrl(workerd.url), { ...init, body: Buffer.concat([Buffer.from(head), bytes]) })).status
    }
    await Promise.all(copies.map((copy, sender) => until(() => upload(copy, sender)).toBe(200)))
    expect(workerd.peakMegabytes - before).toBeLessThan((copies.length * largest) / 2 ** 20)
    await Promise.all(copies.map(({ id }) => until(async () => sha256((await storage.get(box, id)) ?? '')).toBe(id)))
  })

  it('stops its timers after the last socket breaks, and starts again without that room', async () => {
    const workerd = await startWorkerd()
    const ada = await bench.entered(workerd.url, 'room', 'ada')
    ada.send({ type: 'register', roomId: 'first', existing: false })
    await ada.take('registered')
    expect((await workerd.counts()).timers).toBeGreaterThan(0)
    ada.socket.terminate()
    await expectNoTimer(workerd)
    expect((await bench.entered(workerd.url, 'room', 'ben')).answer.roomId).toBeNull()
  })
})
