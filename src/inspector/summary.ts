/** What the room does, why it waits, and what helps. */
import type { Waiting } from '../client/waiting.js'
import type { OwnWait } from '../contract/inspection.js'
import { shortId } from '../shared/log-text.js'
import type { AnyRoom, RoomReader } from './reader.js'
import { count, type Text } from './text.js'

export interface Headline {
  readonly tone: 'good' | 'busy' | 'bad'
  readonly text: string
}

/** One thing to know about the room, with its remedy if it has one. */
export interface Finding {
  readonly cause: Text
  readonly remedy?: string
}

/** A few words for the corner button. Reads nothing from the worker. */
export function headlineOf({ status, members, missing }: AnyRoom): Headline {
  if (status === 'ready') {
    const offline = members.current.filter(({ connected, role }) => !connected && role === 'voter').length
    const text = `Ready, ${count(members.current.length, 'member')}`
    return offline > 0 ? { tone: 'busy', text: `${text}, ${offline} not reached` } : { tone: 'good', text }
  }
  if (status === 'no-quorum')
    return {
      tone: 'bad',
      text: missing.length > 0 ? `No quorum, ${count(missing.length, 'voter')} missing` : 'No quorum',
    }
  if (status === 'failed') return { tone: 'bad', text: 'Failed' }
  return { tone: 'busy', text: { joining: 'Joining', suspended: 'Suspended', left: 'Left' }[status] }
}

/** The short id of a peer, or `this page`. */
export function peerName({ peerId }: AnyRoom, id: string): string {
  return id === peerId ? 'this page' : shortId(id)
}

/** The most important first. */
export function findingsOf(reader: RoomReader): Finding[] {
  const { room, peer, inventory, lastError, unmerged } = reader
  if (room.status === 'left') return [{ cause: ['This page has left the room.'], remedy: 'Call join() again.' }]
  if (room.error) return [{ cause: [`${room.error.name}: ${room.error.message}`], remedy: 'Reload, or join again.' }]
  if (room.status === 'suspended')
    return [{ cause: ['The page is frozen or in the back/forward cache.'], remedy: 'It joins again when it is shown.' }]
  const findings: Finding[] = []
  if (room.status !== 'ready') {
    findings.push(whyNotReady(reader, peer.waiting.why))
    if (lastError && lastError.code !== 'connection') findings.push({ cause: [`Last error: ${lastError.message}`] })
  }
  const { rows: waits = [], total = 0 } = inventory?.waits ?? {}
  for (const wait of waits) {
    const finding = findingOf(room, wait)
    // Without a quorum the usual remedy does not help.
    findings.push(room.status === 'ready' ? finding : { cause: finding.cause })
  }
  if (total > waits.length) findings.push({ cause: [`This page has ${count(total - waits.length, 'more wait')}.`] })
  if (unmerged.length > 0) {
    const cause = [`A merge has left ${count(unmerged.length, 'write')} unmerged.`]
    findings.push({ cause, remedy: 'Show room.unmerged to the user, then call room.dismiss().' })
  }
  if (findings.length === 0)
    findings.push({ cause: [inventory ? 'This page waits for nothing.' : 'Reading the room.'] })
  if (room.status === 'ready') findings.push(...whyAlone(reader))
  return findings
}

function whyNotReady({ room, peer }: RoomReader, { reason, missing, message }: Waiting): Finding {
  const peers = missing.map(shortId).join(', ')
  switch (reason) {
    case 'loading':
      return {
        cause: ['The worker is starting, or receives the room from a member.'],
        remedy: 'Wait. If this lasts, the disk or the link to the leader is slow.',
      }
    case 'unreachable':
      return {
        cause: [`Signaling shows ${peers}, and no link comes up.`],
        remedy: message ?? 'Wait: the cause is known after about 7 s.',
      }
    case 'no-member':
      return {
        cause: ['This browser has no copy of the room, and has found no member that has one.'],
        remedy:
          message ??
          (peer.hasSignaling
            ? 'Check that the signaling server answers, and that a member has the room open. If the server lists the room, no page may found it until about a minute after its last member was seen.'
            : 'Open the room in a tab that may create it, or pass the option signaling to join() to reach other browsers.'),
      }
    case 'no-quorum': {
      if (room.members.current.every(({ peerId }) => peerId === room.peerId))
        return {
          cause: ['This browser has no copy of the room, and no leader has let it in.'],
          remedy: 'Open the room in the browsers of its other members: a leader needs a majority of the voters.',
        }
      if (missing.length === 0)
        return { cause: ['No leader is known.'], remedy: 'Wait: the voters in reach are electing one.' }
      const voters = count(room.members.current.filter(({ role }) => role === 'voter').length, 'voter')
      return {
        cause: [`Locks and writes need a majority of the ${voters}. Out of reach: ${peers}.`],
        remedy:
          'Open the room in those browsers again. If they are gone for good, call room.recover(). With a mailbox, a page that reaches the server goes on by itself. Variables and presence work meanwhile.',
      }
    }
  }
}

function findingOf(room: AnyRoom, { kind, name, behind }: OwnWait): Finding {
  const peers = behind.map((id) => peerName(room, id)).join(', ')
  const sentence = (before: string, after: string): Text => [`This page ${before} “`, { name }, `”${after}.`]
  switch (kind) {
    case 'barrier':
      return peers
        ? {
            cause: sentence('waits at the barrier', ` for ${peers}`),
            remedy: 'The phase ends when those parties arrive or leave, or at its time-out.',
          }
        : { cause: sentence('waits at the barrier', ' for more parties'), remedy: 'Join it from more pages.' }
    case 'election':
      return { cause: sentence('stands in the election', `, which ${peers} leads`) }
    case 'queue':
    case 'task':
      return { cause: sentence('waits for a task of', '') }
    case 'ballot':
      return { cause: sentence('waits for the ballot on', peers && `, in which ${peers} did not vote yet`) }
    case 'lock':
    case 'semaphore': {
      const cause = sentence(`waits for the ${kind}`, peers && `, behind ${peers}`)
      if (behind.includes(room.peerId))
        return { cause, remedy: 'An earlier request of this page is in the way: see that it is released.' }
      if (!peers) return { cause, remedy: 'It is granted when its lock-delay ends, or the semaphore is resized.' }
      return { cause, remedy: 'It is granted when the holder releases or closes. The option timeout bounds the wait.' }
    }
  }
}

/** Says why a room that works has no other browser in it, if the page can know that. */
function whyAlone({ peer, lastError }: RoomReader): Finding[] {
  if (!peer.hasSignaling)
    return [
      { cause: ['Only tabs of this browser can join.'], remedy: 'Other browsers need the option signaling of join().' },
    ]
  const { reason, message } = peer.waiting.why
  if (reason === 'unreachable' && message) return [{ cause: [message] }]
  return lastError ? [{ cause: [`Last error: ${lastError.message}`] }] : []
}
