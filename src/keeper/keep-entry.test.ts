/** What happens between a keeper and a page or guest that has just come. */
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import WebSocket from 'ws'
import { GuestView } from '../guests/guest/view.js'
import { visitOn } from '../guests/guest/visit.js'
import { guestPlatformWith } from '../node/platform.js'
import { type Enter, signalingVersion } from '../signaling/protocol.js'
import { startOffice, until } from './test-serving.js'

const slow = { timeout: 120_000 }

/** A guest that asks for the title as soon as it can. The frames of its link wait until `release()`. */
function knock(ticket: string, signaling: string) {
  const held: (() => void)[] = []
  let isHolding = true
  class HeldSocket extends WebSocket {
    override send(frame: string | Uint8Array): void {
      if (isHolding && typeof frame !== 'string') held.push(() => super.send(frame))
      else super.send(frame)
    }
  }
  const platform = { ...guestPlatformWith(null), createSocket: (url: string) => new HeldSocket(url) as never }
  const visiting = visitOn(platform, ticket, { signaling, onWaiting: () => {}, onError: () => {} })
  const asked = visiting.then((table) => ({ table, title: table.observe('title') }))
  const release = (): void => {
    isHolding = false
    for (const send of held.splice(0)) send()
  }
  onTestFinished(() => void visiting.then((table) => table.leave()))
  return { asked, held, release, firstFlight: until(() => expect(held).not.toEqual([])) }
}

describe('W2: the guest of a keeper', slow, () => {
  it('asks for its view once, together with the first frame of its link', async () => {
    const office = await startOffice()
    const { ticket } = await office.found()
    await office.allClosed()
    const asks = vi.spyOn(GuestView.prototype, 'linked')
    const { asked, held, release, firstFlight } = knock(ticket, office.server.url)

    await firstFlight
    expect(held).toHaveLength(2)
    const { table, title } = await asked
    expect(table.role).toBe('reader')
    release()
    await title.loaded

    expect(title.current).toBe('board')
    expect(asks).toHaveBeenCalledOnce()
  })

  it('gets no view if its ticket ends while that frame travels', async () => {
    const office = await startOffice()
    const { address, ticket } = await office.found()
    const { asked, held, release, firstFlight } = knock(ticket, office.server.url)
    await firstFlight
    expect(held).toHaveLength(2)

    await office.server.withRoom(address, ({ guests }) => guests.revoke(ticket))
    release()

    await expect((await asked).title.loaded).rejects.toMatchObject({ name: 'TicketError', reason: 'revoked' })
  })

  it("is welcomed only after that frame if it needs one of the ticket's uses", async () => {
    const office = await startOffice()
    const { address } = await office.found()
    const ticket = await office.server.withRoom(address, ({ guests }) => guests.invite({ uses: 1 }))
    const { asked, held, release, firstFlight } = knock(ticket, office.server.url)

    await firstFlight
    expect(held).toHaveLength(1)
    release()

    await (await asked).title.loaded
  })
})

it('M7: a keeper whose founder is silent logs that it lacks the room, and no lost quorum', slow, async () => {
  const { server, lines } = await startOffice()
  const enter: Enter = { type: 'enter', version: signalingVersion, room: 'new', peerId: 'ann', browserId: 'laptop' }
  const socket = new WebSocket(server.url).on('open', () => socket.send(JSON.stringify(enter)))
  onTestFinished(() => socket.close())

  await until(() => expect(lines.join()).toContain('ann'))

  expect(lines).toContain('the room "new" is not stored yet, and waits for an answer from ann')
  expect(lines.join()).not.toContain('quorum')
})
