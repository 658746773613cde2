/** Decides whether a room is at rest, for `settle`. Frozen pages do not count. */
import type { HostRecord } from '../simulation/doubles/worker.js'
import type { Seat, TestRoom } from './room.js'

/**
 * A learner that will vote does so after this long, ms. In a room of three voters it waits for 5 s (M4), and the leader
 * of an idle room notices that up to a second later (M6).
 */
const promotedWithin = 6_500

/** Says what is still changing, or null. `quietFor`: how long pages and logs must have had no news, ms. */
export function unrestOf(room: TestRoom, quietFor: number): string | null {
  const isBusy = room.world.now - room.lastNewsAt < quietFor
  const seats = room.seats.filter(({ thread }) => !thread.isFrozen)
  const hosts = room.hosts.filter(({ thread }) => !thread.isFrozen)
  for (const { room: own, page, browserId, works, isUnsure } of room.internet.sockets) {
    if (own !== room || page.isFrozen || !room.internet.serves(browserId)) continue
    if (!works || isUnsure) return `${page.name} is waiting for the signaling server`
  }
  const groupOf = room.internet.server === 'up' ? (id: string) => room.groupOf({ id }) : linkedGroups(hosts)
  for (const group of new Set(seats.map(({ browser }) => groupOf(browser.id)))) {
    const isIn = ({ browser }: Seat | HostRecord): boolean => groupOf(browser.id) === group
    const unrest = unrestOfGroup(room, seats.filter(isIn), hosts.filter(isIn), isBusy)
    if (unrest) return unrest
  }
  return isBusy ? 'its pages keep writing, sending or asking' : null
}

/** Without the server no new link comes up. Returns a function that is equal for the browsers that links connect. */
function linkedGroups(hosts: readonly HostRecord[]): (browserId: string) => string {
  const parents = new Map<string, string>()
  const rootOf = (id: string): string => (parents.has(id) ? rootOf(parents.get(id) ?? id) : id)
  for (const { from, to } of hosts.flatMap(({ network }) => [...network.links])) {
    const [a, b] = [rootOf(from.browser), rootOf(to.browser)]
    if (a !== b) parents.set(a, b)
  }
  return rootOf
}

function unrestOfGroup(
  room: TestRoom,
  seats: readonly Seat[],
  hosts: readonly HostRecord[],
  isBusy: boolean,
): string | null {
  const present = new Set(hosts.map(({ self }) => self.peerId))
  const isMajority = (voters: readonly string[]) => 2 * voters.filter((id) => present.has(id)).length > voters.length
  const hasQuorum = hosts.some(({ host }) => isMajority(host.status.configuration.voters))
  const leader = hosts.find(({ host }) => host.status.role === 'leader')?.host.status
  if (hasQuorum && !leader) return 'it has a quorum and no leader'
  for (const { peer, thread } of seats) {
    const phase = peer.connection.status?.phase ?? 'joining'
    if (hasQuorum !== (phase === 'ready'))
      return `${thread.name} is '${phase}' ${hasQuorum ? 'with' : 'without'} a quorum`
    if (peer.mailbox?.isBusy) return `${thread.name} is reading or sending a copy of its mailbox`
  }
  for (const { host, thread, network } of hosts) {
    if ([...network.links].some((link) => link.buffered('bulk') > 0)) return `${thread.name} is sending a large message`
    // A resident that the room removed during a partition gets no more entries.
    if (network.station.isResident && !leader?.progress.some(({ peerId }) => peerId === host.status.peerId)) continue
    // While pages write, a log lags at some instants. The pages are the cause then.
    if (hasQuorum && !isBusy && host.status.appliedIndex !== leader?.lastIndex)
      return `the log of ${thread.name} lags behind`
  }
  if (!leader || room.world.now - room.lastStartAt >= promotedWithin) return null
  const { voters, learners } = leader.configuration
  return voters.length >= 3 && learners.length > 0 ? 'a learner may still become a voter' : null
}
