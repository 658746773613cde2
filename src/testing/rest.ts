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
  for (const group of new Set(seats.map(({ browser }) => room.groupOf(browser)))) {
    const isIn = ({ browser }: Seat | HostRecord): boolean => room.groupOf(browser) === group
    const unrest = unrestOfGroup(room, seats.filter(isIn), hosts.filter(isIn), isBusy)
    if (unrest) return unrest
  }
  return isBusy ? 'its pages keep writing, sending or asking' : null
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
