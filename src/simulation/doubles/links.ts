/** What a page knows of signaling in a room with a `SimInternet`, as `client/page/network/network.ts` tells it. */
import { SilenceWatch } from '../../client/page/network/silence.js'
import type { PagePeer } from '../../client/page/peer.js'
import type { OpenLinks, PageLinks } from '../../client/page/platform.js'
import type { Failure } from '../../shared/failure.js'
import type { SimBrowser } from './browser.js'
import type { SimInternet } from './internet.js'
import { SimSocket } from './socket.js'
import type { OpenPage, Stage } from './stage.js'
import type { Thread } from './thread.js'

/** One life of a page. */
export interface Caller {
  readonly stage: Stage
  readonly internet: SimInternet
  readonly browser: SimBrowser
  readonly page: Thread
  readonly worker: Thread
  readonly peer: PagePeer | null
}

/** How long a page waits for the reply to a probe, ms: at the start of a visit, and later. */
const replyWithin = { atVisit: 1_000, later: 2_000 } as const

const unreachable: Failure = {
  code: 'signaling',
  message:
    'expected a signaling server to answer, but this browser is offline or the test network has stopped its server',
  details: { servers: [] },
}

/** Puts a socket under `links`, which would reach the server at all times. */
export function overSocket(caller: Caller, links: PageLinks, ...opening: Parameters<OpenLinks>): PageLinks {
  const { stage, internet, browser, page, worker, peer } = caller
  const [joining, { peerId }, connection, events] = opening
  const socketOf = (thread: Thread): SimSocket | undefined =>
    [...internet.sockets].find((one) => one.room === stage && one.page === thread)
  const isListed = (other: OpenPage): boolean =>
    other.peer !== peer &&
    (socketOf(other.thread)?.works ?? (!internet.isRealisticIn(stage) && internet.serves(other.browser.id)))
  const present = (): OpenPage[] => stage.pagesReachedBy(browser).filter(isListed)
  const isPaired = (other: OpenPage): boolean => socket.device.paired.has(internet.device(other.browser.id))
  /** The peers that have gone without a word, and that the server still lists. */
  const vanished = (): string[] =>
    [...internet.seats]
      .filter(({ socket, isAbandoned }) => socket.room === stage && (isAbandoned || !socket.works))
      .flatMap(({ socket }) => (socket.peerId === peerId || present().some(is(socket.peerId)) ? [] : socket.peerId))
  const socket = new SimSocket(internet, {
    ...{ room: stage, browserId: browser.id, peerId, page, worker },
    listed: () => [...present().map((other) => other.peer.peerId), ...vanished()],
    answered: () => events.answered?.(),
    failed: () => joining.urls.length + joining.transports.length > 0 && events.failed(unreachable),
    online: () => {
      connection.notify({ type: 'online' })
      silence.online()
      peer?.reconnect()
    },
  })
  const probe = (): void => socket.client.probe()
  const silence = new SilenceWatch({ doubt: probe, trust: () => {} }, probe)
  const unlisten = connection.listen({ status: (status) => silence.setStatus(status) })
  const { registrar } = links
  let linked: readonly string[] = []

  async function reasonAgainstFork(): Promise<string | null> {
    const isNear = (id: string): boolean => present().some((other) => other.browser === browser && is(id)(other))
    const isHeard = (id: string): boolean => linked.includes(id) && !connection.status?.missing.includes(id)
    const dialed = socket.shown.filter((id) => !isNear(id))
    if (dialed.length > 0 && connection.status?.phase === 'ready')
      return 'the room has its quorum: there is nothing to recover'
    const asked = dialed.filter((id) => !isHeard(id))
    if (asked.length === 0) return null
    const answering = (): OpenPage[] =>
      present().filter(
        (other) =>
          socket.works && !other.thread.isFrozen && !other.thread.isBlocked && asked.includes(other.peer.peerId),
      )
    const member = (): OpenPage | undefined => answering().find((other) => other.peer.members.length > 0)
    const within = connection.keepsCalls ? replyWithin.atVisit : replyWithin.later
    const lag = socket.device.lag + Math.max(0, ...answering().map((one) => internet.device(one.browser.id).lag))
    const isLate = lag > 0 && 4 * internet.latency + 2 * lag > within
    await page.sleep(isLate ? within : 4 * internet.latency + 2 * lag)
    if (isLate) return null
    if (!member() && answering().length < asked.length) await page.sleep(within)
    const found = member()?.peer.peerId
    return found ? `the member ${found} is online, so the room is not recovered` : null
  }

  return {
    ...links,
    get peers() {
      const [{ isUp, cut }, { isUnsure, isAsking, hasPong }] = [socket, socket.client]
      const paired = stage.pagesReachedBy(browser).filter(isPaired)
      const shown = [...new Set([...socket.shown, ...paired.map((other) => other.peer.peerId)])]
      const answer = isUp ? ('server' as const) : undefined
      const { newsAt = 0, hasSaidGoodbye } = socket.client
      const goodbye = { newsAt: newsAt + socket.news, hasSaidGoodbye }
      return { ...links.peers, shown, answer, isUnsure, isAsking, hasPong, cut, ...goodbye }
    },
    registrar: registrar && {
      lookUp: () => socket.ask(() => registrar.lookUp()),
      register: (roomId, existing) => socket.ask(() => registrar.register(roomId, existing)),
    },
    sendGoodbyes: (goodbyes) =>
      links.sendGoodbyes(
        goodbyes.filter((one) => one.link !== 'signaling' || (socket.works && present().some(is(one.peerId)))),
      ),
    reasonAgainstFork: () => (internet.isRealisticIn(stage) ? reasonAgainstFork() : links.reasonAgainstFork()),
    beginAgain: () => socket.isUp || socket.client.kick(),
    kick: (hasSlept) => {
      if (hasSlept) probe()
      socket.client.kick()
    },
    ping: (isDoubtful) => (isDoubtful ? probe() : socket.client.kick()),
    setMembers: (members, now) => {
      linked = now
      silence.setMembers(members)
      links.setMembers(members, now)
    },
    close: () => {
      unlisten()
      socket.close(true)
      links.close()
    },
  }
}

function is(peerId: string): (page: OpenPage) => boolean {
  return ({ peer }) => peer.peerId === peerId
}
