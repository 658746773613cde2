/** The tickets, games, browsers and messages of guests that a release has left (`record-guests.ts`), in today's code. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it, onTestFinished } from 'vitest'
import { guestAddress } from '../../src/guests/index.js'
import { readAnswer, readGuestMessage, readHello, readMemberMessage } from '../../src/guests/messages.js'
import { readTicket, writeTicket } from '../../src/guests/ticket.js'
import { createNodeRooms } from '../../src/node/rooms.js'
import { replicate } from '../../src/reducer/index.js'
import { readList } from '../../src/reducer/stored/deleted.js'
import { decodeValue } from '../../src/shared/value.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'
import { type GuestFacts, roomName, rules, type Stored, serve, visitWith } from './stored-guests.js'

describe.each(['0.6.0', '0.7.0'])('the guests of release %s', (release) => {
  const read = (name: string): Buffer => readFileSync(new URL(`guests-${release}/${name}`, import.meta.url))
  const facts = JSON.parse(read('facts.json').toString()) as GuestFacts
  const { secret, tickets, browsers } = facts

  async function open(source: string, dice?: string) {
    const server = await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0 })
    onTestFinished(() => server.close())
    const directory = temporaryPath()
    if (source === 'directory')
      writeFileSync(join(directory, 'rooms.mdb'), gunzipSync(read('rooms.mdb.gz')), { mode: 0o600 })
    const options = { directory, secret, signaling: server.url, webrtc: false, user: 'host' }
    const room = await createNodeRooms().join(roomName, options)
    onTestFinished(() => room.leave())
    if (source === 'export')
      expect((await room.import(gunzipSync(read('export.bin.gz')), { tickets: true })).skipped).toEqual([])
    const visit = async (ticket: string, stored: Stored = {}) => {
      const table = await visitWith({ ...stored }, ticket, server.url)
      onTestFinished(() => table.leave())
      return table
    }
    return { room, visit, ...(await serve(room, dice)) }
  }

  it('have the same address, and their tickets the same text', async () => {
    expect(await guestAddress({ name: roomName, secret })).toBe(facts.address)
    for (const text of Object.values(tickets)) expect(writeTicket(readTicket(text))).toBe(text)
  })

  it.each([
    ['hello', readHello],
    ['answer', readAnswer],
    ['guest', readGuestMessage],
    ['member', readMemberMessage],
  ] as const)('have messages of the kind %s that are read with all their fields', (kind, readMessage) => {
    const messages = JSON.parse(read('messages.json').toString()) as Record<typeof kind, string[]>
    for (const bytes of messages[kind].map((text) => new Uint8Array(Buffer.from(text, 'base64'))))
      expect(readMessage(bytes)).toMatchObject(decodeValue(bytes) as object)
  })

  describe.each(['directory', 'export'])('in a room from its %s', (source) => {
    it('are admitted and refused as before', async () => {
      const { guests, visit } = await open(source)
      expect(guests.tickets.current).toHaveLength(facts.listed.length)
      for (const ticket of facts.listed) expect(guests.tickets.current).toContainEqual(expect.objectContaining(ticket))
      expect((await visit(tickets.open)).role).toBe('player')
      expect((await visit(tickets.named)).user).toBe('zoe')
      for (const ticket of [tickets.once, tickets.kept])
        expect((await visit(ticket, browsers.ann)).user).toBe(facts.userOfAnn)
      await expect(visit(tickets.once)).rejects.toMatchObject({ reason: 'used-up' })
      await expect(visit(tickets.kept)).rejects.toMatchObject({ reason: 'revoked' })
      await expect(visit(tickets.revoked)).rejects.toMatchObject({ reason: 'revoked' })
      await expect(visit(tickets.open, browsers.ben)).rejects.toMatchObject({ reason: 'removed' })
    })

    it('find their game, and saved actions count once, with the secret dice that the release gave them', async () => {
      const { game, visit, errors } = await open(source)
      expect(game.confirmed).toEqual(facts.rolls)
      const played = (await visit(tickets.once, browsers.ann)).game('dice')
      await played.dispatch('third')
      expect(played.current).toEqual([...facts.laterRolls, [facts.userOfAnn, 'third', expect.any(Number)]])
      expect(played.dropped).toEqual([])
      expect(errors).toEqual([])
    })

    it("get the same dice after the app has changed to 'secret-no-reroll'", async () => {
      const { game, visit, errors } = await open(source, 'secret-no-reroll')
      expect(game.confirmed).toEqual(facts.rolls)
      const played = (await visit(tickets.once, browsers.ann)).game('dice')
      await played.dispatch('third')
      expect(played.current).toEqual([...facts.laterRolls, [facts.userOfAnn, 'third', expect.any(Number)]])
      expect(errors).toEqual([])
    })

    it('find a deleted game empty, and its deletion stays listed beside a later one', async () => {
      const { room, game } = await open(source)
      const deleted = replicate(room, 'deleted', rules)
      await deleted.loaded
      expect(deleted.confirmed).toEqual([])
      await game.delete()
      expect(await readList(room.store)).toMatchObject({ deletions: [...facts.deletions, {}], isCut: false })
    })
  })
})
