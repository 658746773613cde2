/** Finds out that two logs of one history have committed different entries, which only a restored disk causes (N11). */
import { votersOf } from '../../raft/configuration.js'
import type { PeerId } from '../../raft/entry.js'
import { isKeeperId } from '../../shared/keeper.js'
import type { HostContext } from '../context.js'
import type { Standing } from '../wire/greeting.js'
import type { CopyWatch } from './copy-watch.js'

/** Judges the standings that greetings have brought. One that is ahead of this peer's log waits for a later turn. */
export function judgeStandings(context: HostContext, watch: CopyWatch, own: Standing): void {
  const { self, peers, raft } = context
  const isKeeper = (peerId: PeerId | null): boolean =>
    isKeeperId((peerId === self.peerId ? self : peers.peer(peerId ?? ''))?.browserId)
  for (const [connection, other] of watch.standings) {
    const { peer, link } = connection
    const [, , , index, , verdict] = other
    // A peer that leaves closes its link right after its verdict.
    const hasParted = verdict !== verdicts.none || (peer && contradicts(context, other))
    if (!peer || hasParted || index <= context.machine.appliedIndex) watch.standings.delete(connection)
    if (!hasParted) continue
    const loses = verdict === verdicts.none ? isKeeper(link.peerId) || isBefore(own, other) : verdict === verdicts.stays
    const keeper = raft.leader !== link.peerId && isKeeper(raft.leader) ? raft.leader : null
    const leaves = loses && !isKeeper(self.peerId) && keeper === null
    // The other page may leave before it has met the keeper, which has to tell its operator.
    if (keeper !== null) peers.tellVerdict(peers.link(keeper), verdicts.stays)
    if (verdict === verdicts.none) peers.tellVerdict(link, leaves ? verdicts.leaves : verdicts.stays)
    if (leaves || isKeeper(self.peerId)) watch.notice(true)
  }
}

/** What the sender of a standing does, after it has found that the two logs have parted. */
const verdicts = { none: 0, stays: 1, leaves: 2 } as const

/** True if the other peer's last applied entry can never be in this peer's log. */
function contradicts({ raft, machine, self }: HostContext, [, , term, index, time]: Standing): boolean {
  if (index === 0) return false
  if (index <= machine.appliedIndex) {
    // Both logs may have had a leader in one term, so the time counts too.
    const [entry] = raft.entriesAfter(index - 1)
    return entry !== undefined && (entry.term !== term || Math.floor(entry.time) !== time)
  }
  const votesAlone = !raft.hasPendingChange && votersOf(raft.configuration).join() === self.peerId
  const hasAll = raft.role === 'leader' && (raft.term === term || votesAlone)
  return machine.appliedTerm > term || (hasAll && index > raft.lastIndex)
}

function isBefore(one: Standing, other: Standing): boolean {
  return (one.map((count, i) => count - (other[i] ?? 0)).find(Boolean) ?? 0) < 0
}
