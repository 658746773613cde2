/** The client's end of shared sockets, with a clock and sockets that the test controls. */
import { describe, expect, it } from 'vitest'
import { closeCodes } from '../protocol.js'
import { pingFrame, pongFrame, writeControl } from '../stream-frame.js'
import { FakePlatform, FakeSocket, TestClient } from '../test-kit.js'
import { backOffMinMs, dialMs, pingMs, pongMs } from './dial-times.js'
import { SocketPool } from './socket-pool.js'

const entered = JSON.stringify({ type: 'entered', serverId: 's', peers: [], roomId: null })

class TextSocket extends FakeSocket {
  readonly texts: string[] = []

  override send(text: string): void {
    this.texts.push(text)
  }
}

function createPage() {
  const platform = new FakePlatform()
  const sockets: TextSocket[] = []
  const pool = new SocketPool((url) => sockets[sockets.push(new TextSocket(url, platform.now())) - 1] as TextSocket)
  const join = (room: string): TestClient => {
    const client = new TestClient(['ws://server'], 'ann', { ...platform, room, createSocket: (url) => pool.open(url) })
    client.connect()
    return client
  }
  const advance = async (ms: number): Promise<void> => {
    platform.advance(ms)
    await Promise.resolve()
  }
  return { sockets, pool, join, advance }
}

/** Three rooms that have entered on one socket, a second after each other. */
async function createSharingPage() {
  const page = createPage()
  const rooms = [page.join('a')]
  const socket = page.sockets[0] as TextSocket
  socket.open()
  socket.receiveText(writeControl({ type: 'shared', rooms: 32 }))
  socket.receiveText(entered)
  for (const number of [1, 2]) {
    await page.advance(1_000)
    rooms.push(page.join(`room ${number}`))
    await page.advance(0)
    socket.receiveText(pongFrame)
    socket.receiveText(`${number}${entered}`)
  }
  socket.texts.length = 0
  return { ...page, socket, rooms, ups: () => rooms.map(({ up }) => up) }
}

describe('before the server has answered', () => {
  it('the first room enters in the first frame, as on a socket of its own', () => {
    const { sockets, join } = createPage()
    for (const room of ['a', 'b']) join(room)
    sockets[0]?.open()
    expect(sockets.map(({ texts }) => texts.map((text) => JSON.parse(text)))).toMatchObject([
      [{ type: 'enter', version: 1, room: 'a', shares: true }],
    ])
  })

  it('a server that does not share gets a socket for each room, all dialed at once', () => {
    const { sockets, join } = createPage()
    const rooms = ['a', 'b', 'c'].map(join)
    sockets[0]?.enter()
    expect(sockets).toHaveLength(3)
    for (const socket of sockets.slice(1)) socket.enter()
    expect(rooms.map(({ up }) => up)).toEqual([true, true, true])
  })

  it('a room that is left hands the dial to the others', () => {
    const { sockets, join } = createPage()
    const [first] = ['a', 'b', 'c'].map(join)
    first?.close()
    sockets[1]?.open()
    expect(sockets.map(({ closedWith }) => closedWith)).toEqual([closeCodes.normal, undefined])
    expect(sockets[1]?.texts[0]).toContain('"room":"b"')
  })

  it('a server that is silent costs one dial for all rooms', async () => {
    const { sockets, join, advance } = createPage()
    for (const room of ['a', 'b', 'c']) join(room)
    await advance(dialMs)
    await advance(backOffMinMs)
    expect(sockets.map(({ closedWith }) => closedWith)).toEqual([closeCodes.lost, undefined])
  })
})

describe('on a shared socket', () => {
  it('an idle page sends one ping for all its rooms', async () => {
    const { socket, advance, ups } = await createSharingPage()
    for (let round = 0; round < 5; round++) {
      await advance(pingMs)
      expect(socket.texts.splice(0)).toEqual([pingFrame])
      socket.receiveText(pongFrame)
    }
    expect(ups()).toEqual([true, true, true])
  })

  it('a frame for one room answers the ping of all', async () => {
    const { socket, rooms, advance, ups } = await createSharingPage()
    for (const room of rooms) room.kick()
    socket.receiveText('1{"type":"peer-left","peerId":"bob"}')
    await advance(pongMs)
    expect(ups()).toEqual([true, true, true])
  })

  it('a silent socket is given up without a goodbye, and all rooms share the next', async () => {
    const { socket, sockets, rooms, advance, ups } = await createSharingPage()
    rooms[1]?.kick()
    await advance(pongMs)
    expect(ups()).toEqual([false, false, false])
    await advance(backOffMinMs)
    expect(sockets).toHaveLength(2)
    const next = sockets[1] as TextSocket
    next.open()
    next.receiveText(writeControl({ type: 'shared', rooms: 32 }))
    await advance(0)
    for (const number of ['', 1, 2]) next.receiveText(`${number}${entered}`)
    expect([sockets.length, socket.closedWith, ...ups()]).toEqual([2, closeCodes.lost, true, true, true])
  })

  /** The first room has missed its pong, and the page dials. The server has shown Bob. */
  async function overdue() {
    const page = await createSharingPage()
    page.socket.receiveText('{"type":"peer-entered","peerId":"bob","browserId":"his"}')
    page.rooms[0]?.kick()
    await page.advance(pongMs)
    await page.advance(backOffMinMs)
    return { ...page, next: page.sockets[1] as TextSocket }
  }

  it('[X10] a late pong brings its socket back, with the peers that it has shown', async () => {
    const { socket, rooms, ups } = await overdue()
    socket.receiveText('{"type":"signal","from":"bob","data":"missed"}')
    socket.receiveText(pongFrame)
    expect([socket.closedWith, ups()[0]]).toEqual([undefined, true])
    expect(rooms[0]?.events.all.at(-1)).toMatchObject({ type: 'up', peers: [{ peerId: 'bob', browserId: 'his' }] })
  })

  it('[X10] a late pong does not count after news that the room has missed', async () => {
    const { socket, ups } = await overdue()
    socket.receiveText('{"type":"peer-left","peerId":"bob"}')
    socket.receiveText(pongFrame)
    expect([socket.closedWith, ups()[0]]).toEqual([closeCodes.lost, false])
  })

  it('[X10] a late pong does not count once a newer socket has asked to enter', async () => {
    const { socket, next, advance, ups } = await overdue()
    next.open()
    next.receiveText(writeControl({ type: 'shared', rooms: 32 }))
    await advance(0)
    socket.receiveText(pongFrame)
    expect([socket.closedWith, ups()[0]]).toEqual([closeCodes.lost, false])
  })

  it('a room that is left closes its overdue socket too', async () => {
    const { socket, rooms } = await overdue()
    rooms[0]?.close()
    expect(socket.closedWith).toBe(closeCodes.normal)
  })

  it.each([
    ['alone if the socket answers', true],
    ['with the socket if that is silent', false],
  ])('a room that is not let in in time fails %s', async (_title, answers) => {
    const { socket, join, advance, ups } = await createSharingPage()
    join('late')
    await advance(0)
    if (answers) socket.receiveText(pongFrame)
    await advance(dialMs)
    expect(ups()).toEqual([answers, answers, answers])
  })

  it('a malformed frame ends only its room, and the last room closes the socket', async () => {
    const { socket, rooms, ups } = await createSharingPage()
    socket.receiveText('1nonsense')
    expect(ups()).toEqual([true, false, true])
    rooms[0]?.close()
    expect(socket.closedWith).toBeUndefined()
    rooms[2]?.close()
    expect(socket.closedWith).toBe(closeCodes.normal)
  })
})

describe('[N3] a socket that is kept for the next life of a page', () => {
  async function kept() {
    const page = await createSharingPage()
    const release = page.pool.keep('ws://server')
    for (const room of page.rooms) room.close()
    return { ...page, release }
  }

  it('takes that life without a dial, and closes with it', async () => {
    const { sockets, socket, join, advance, release } = await kept()
    expect(socket.texts.filter((text) => text.includes('"close"'))).toHaveLength(3)
    const next = join('a')
    await advance(0)
    socket.receiveText(`3${entered}`)
    release?.()
    expect([next.up, sockets.length, socket.closedWith]).toEqual([true, 1, undefined])
    next.close()
    expect(socket.closedWith).toBe(closeCodes.normal)
  })

  it('closes if no life comes', async () => {
    const { socket, release } = await kept()
    expect(socket.closedWith).toBeUndefined()
    release?.()
    expect(socket.closedWith).toBe(closeCodes.normal)
  })

  it('is replaced if it has fallen silent', async () => {
    const { sockets, socket, join, advance } = await kept()
    join('a')
    for (const ms of [0, dialMs, 2 * backOffMinMs]) await advance(ms)
    expect([socket.closedWith, sockets.length]).toEqual([closeCodes.lost, 2])
  })

  it('is not kept before the server has offered to share it', () => {
    const { sockets, pool, join } = createPage()
    const room = join('a')
    pool.keep('ws://server')
    room.close()
    expect(sockets[0]?.closedWith).toBe(closeCodes.normal)
  })
})
