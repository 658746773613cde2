/** What a server promises of passes, in each runtime. */
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { json } from 'node:stream/consumers'
import { afterEach, expect, it, onTestFinished } from 'vitest'
import { httpStorage } from '../../src/mailbox/storage/http.js'
import { askForPass, type PassState } from '../../src/mailbox/storage/pass.js'
import type { MailboxStorage } from '../../src/shared/mailbox.js'
import { box, changePass, copyOf, privateRoom, put } from '../../src/signaling/mailbox/test-mailbox.js'
import { headLine } from '../../src/signaling/mailbox-protocol.js'
import { refusals } from '../../src/signaling/protocol.js'
import { Bench, enterMessage, type RawClient } from '../../src/signaling/test-kit.js'
import { mailboxUrl, type Start } from './table.js'

const [room, otherRoom] = [privateRoom('1'), privateRoom('2')]
const [passA, passB] = ['a'.repeat(32), 'b'.repeat(32)]
const versionsBox = 'c'.repeat(32)
const [one, two] = [copyOf('one'), copyOf('two')]
const denied = { name: 'MailboxError', reason: 'denied' }

async function expectSentAway(client: RawClient): Promise<void> {
  expect(await client.take('error')).toMatchObject({ code: 'unauthorized' })
  expect((await client.closed).code).toBe(refusals.unauthorized)
}

/** Declares the tests. */
export function itHasPasses(start: Start): void {
  const bench = new Bench()
  afterEach(() => bench.dispose())

  async function open(options: Parameters<Start>[0] = {}) {
    const server = await start(options)
    const { url } = server
    const ask = (token: string, at = room): Promise<PassState> => askForPass({ url, room: at, token })
    return {
      url,
      ask,
      change: (token: string, next: string | null, at = room) => changePass(url, at, token, next),
      boxes: (token: string, address = room): MailboxStorage => httpStorage({ url, address, token: () => token }),
      enter: (id: string, token: string, more = {}) => bench.entered(url, room, id, { token, ...more }),
      async expectRefused(token: string): Promise<void> {
        const client = await bench.raw(url)
        client.send(enterMessage(room, 'late', { token }))
        await expectSentAway(client)
      },
      async restart(changed?: Parameters<Start>[0]): Promise<void> {
        await server.restart(changed)
        // The test's idle sockets are those of the earlier process.
        await expect.poll(() => ask(''), { timeout: 10_000 }).toBeDefined()
      },
    }
  }

  it('[X5] a new pass keeps the content, and shuts out the old link, also after a restart', async () => {
    const { ask, change, boxes, enter, expectRefused, restart } = await open()
    await put(boxes(''), one)
    expect(await ask('')).toBe('none')
    const removed = await enter('removed', '', { relays: true })
    expect(await change('', passA)).toBe('fits')
    await expectSentAway(removed)
    await restart()

    expect([await ask(''), await ask(passA), await change('', passB), await change('', null)]).toEqual([
      'replaced',
      'fits',
      'replaced',
      'replaced',
    ])
    await expectRefused('')
    await expect(boxes('').list(box)).rejects.toMatchObject(denied)
    await expect(boxes('').get(box, one.id)).rejects.toMatchObject(denied)
    await expect(put(boxes(''), two, one)).rejects.toMatchObject(denied)
    expect(await boxes(passA).get(box, one.id)).toEqual(one.bytes)
    const member = await enter('member', passA)
    expect(await change(passA, passB)).toBe('fits')
    await expectSentAway(member)
    expect([await ask(passA), await ask('', otherRoom)]).toEqual(['replaced', 'none'])
  })

  it('a pass that is set again sends away only the sockets that lack it', async () => {
    const { change, enter } = await open()
    const [member, removed] = [await enter('member', passA), await enter('removed', '')]
    expect(await change(passA, passA)).toBe('fits')
    await expectSentAway(removed)
    expect(await member.take('peer-left')).toMatchObject({ peerId: 'removed' })
    // A browser sends a request again when its socket has broken.
    expect([await change(passA, passA), await change('', passA)]).toEqual(['fits', 'fits'])
    await member.settle()
  })

  it('of the changes that arrive at once, one wins', async () => {
    const { ask, change, boxes } = await open()
    await put(boxes(''), one)
    const passes = [...'abcdef'].map((digit) => digit.repeat(32))
    const answers = await Promise.all(passes.map((next) => change('', next)))
    expect(answers.filter((answer) => answer === 'fits')).toHaveLength(1)
    expect(await Promise.all(passes.map((pass) => ask(pass)))).toEqual(answers)
  })

  it('[X5] neither an upload under way nor a later page fills a deleted room', async () => {
    const { url, ask, change, boxes, enter, expectRefused, restart } = await open()
    for (const name of [box, versionsBox]) await boxes('').put(name, one.id, one.bytes, [])
    await put(boxes('', otherRoom), one)
    const upload = request(mailboxUrl(url), { method: 'POST' })
    onTestFinished(() => void upload.destroy())
    const head = headLine({ type: 'put', room, box, id: two.id, bytes: two.bytes.length, replaces: [] })
    await new Promise((resolve) => upload.write(head, resolve))
    const member = await enter('member', '')

    expect(await change('', null)).toBe('fits')
    const [answer] = await once(upload.end(two.bytes), 'response')
    expect(await json(answer as IncomingMessage)).toMatchObject({ refused: 'unauthorized' })
    await expectSentAway(member)
    await restart()
    expect([await ask(''), await change(passA, passA), await change('', null)]).toEqual(Array(3).fill('deleted'))
    await expectRefused('')
    await expect(put(boxes(''), one)).rejects.toMatchObject(denied)
    expect(await boxes('', otherRoom).list(box)).toEqual([one.id])
  })

  it.each([passA, null])("[X5] a client with only the room's address cannot set the pass %s", async (next) => {
    const { url, ask, change, boxes, enter } = await open()
    const member = await enter('member', '')
    const expectNoChange = async (): Promise<void> => {
      for (const proof of [{}, { proof: '2'.repeat(128) }, { proof: room.repeat(4) }])
        await expect(askForPass({ url, room, token: passA, next, ...proof })).rejects.toMatchObject({
          ...denied,
          message: expect.stringContaining("no proof of the room's secret"),
        })
      expect(await ask('')).toBe('none')
    }
    await expectNoChange()
    // The stranger's box is the room's first.
    await boxes('').put(versionsBox, two.id, two.bytes, [])
    await put(boxes(''), one)
    await expectNoChange()
    await member.settle()
    expect([await boxes('').list(box), await change('', next)]).toEqual([[one.id], 'fits'])
  })

  it('[X5] stored passes count with revocable: false, which refuses each change', async () => {
    const { ask, change, boxes, enter, expectRefused, restart } = await open()
    await put(boxes(''), one)
    await Promise.all([change('', passA), change('', null, otherRoom)])
    await restart({ revocable: false })
    expect([await ask(''), await ask(passA), await ask('', otherRoom)]).toEqual(['replaced', 'fits', 'deleted'])
    await expectRefused('')
    await expect(boxes('').list(box)).rejects.toMatchObject(denied)
    await expect(put(boxes('', otherRoom), one)).rejects.toMatchObject(denied)
    await enter('member', passA)
    expect([await change(passA, passB), await change(passA, null), await ask('', privateRoom('3'))]).toEqual(
      Array(3).fill('unsupported'),
    )
    expect(await boxes(passA).list(box)).toEqual([one.id])
  })

  it('an open room has no pass, and with revocable: false no room gets one', async () => {
    const { url, change, boxes, enter, restart } = await open()
    await put(boxes('', 'trip'), one)
    expect([await change('', passA, 'trip'), await change('', null, 'trip')]).toEqual(['unsupported', 'unsupported'])
    expect(await boxes('', 'trip').list(box)).toEqual([one.id])
    await restart({ revocable: false })
    const answer = await fetch(mailboxUrl(url), { method: 'POST', body: headLine({ type: 'pass', room, next: null }) })
    expect([answer.status, await answer.json()]).toEqual([200, { pass: 'unsupported' }])
    await enter('ada', '')
  })

  it('the first pass of a room without a box counts as a new box, and a stored room can be shut beyond that limit', async () => {
    const { ask, change, boxes } = await open({ mailbox: { limits: { addressBoxesPerDay: 4, roomBoxes: 1 } } })
    await put(boxes(''), one)
    for (const digit of '345') expect(await change('', passA, privateRoom(digit))).toBe('fits')
    await expect(change('', null, otherRoom)).rejects.toMatchObject({ reason: 'limit', refusal: 'addressBoxesPerDay' })
    expect([await ask('', otherRoom), await change('', passA), await change(passA, null)]).toEqual([
      'none',
      'fits',
      'fits',
    ])
  })

  it.each([passA, null])(
    "[U5] the pass %s of the guests' address, which a guest could set in 0.15.0, keeps no page from it",
    async (next) => {
      const { change, boxes, enter } = await open()
      const member = await enter('member', passB, { browserId: 'member' })
      await put(boxes(''), one)
      await change('', next)
      const guest = await enter('guest', '', { browserId: 'guest' })
      guest.send({ type: 'signal', to: 'member', data: 'hello' })
      expect(await member.take('signal')).toMatchObject({ from: 'guest' })
    },
  )

  it('a removed page that enters as a guest meets no member of the room', async () => {
    const { change, enter } = await open()
    await change('', passA)
    const member = await enter('member', passA)
    const removed = await enter('removed', '', { browserId: 'guest' })
    removed.send({ type: 'signal', to: 'member', data: 'hello' })
    await removed.settle()
    await member.settle()
    expect([removed.answer.peers, member.inbox.all.map(({ type }) => type)]).toEqual([[], ['entered', 'pong']])
  })
}
