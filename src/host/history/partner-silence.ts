/** Of two voters, neither can confirm a lease without the other. So a fork need not begin the other's leases anew (S14). */
import { votersOf } from '../../raft/configuration.js'
import type { HostContext } from '../context.js'
import { leaseOf } from '../leader/candidates.js'

/** Call it before the fork. Undefined if a lease may have been confirmed since this peer last heard its partner. */
export function partnerSilence({ raft, peers, self, machine, mail, lookout }: HostContext): HostContext['unconfirmed'] {
  const voters = votersOf(raft.configuration)
  const partner = peers.peer(voters.find((peerId) => peerId !== self.peerId) ?? '')
  if (!partner || voters.length !== 2 || !voters.includes(self.peerId)) return undefined
  // A visit follows each sleep of this peer, which its clock may have left out.
  if (mail?.witness !== 'sure' || !lookout?.hasBeenReady) return undefined
  const silence = peers.silenceOf(partner.peerId)
  // M2: after a lease, the leader of two voters may go on alone.
  return silence < leaseOf(machine) ? { browserId: partner.browserId, silence } : undefined
}
