/** The tables of the inspector, as data. The panel and the report show the same ones. */
import type { Member } from '../client/room.js'
import type { Claim, LimitUse, Listing } from '../contract/inspection.js'
import type { Guests, OnlineGuest } from '../guests/member/types.js'
import { variablesBytesMax, variablesMax } from '../replica/limits.js'
import { channelsMax, unsettledBytesMax, unsettledMax } from '../shared/channel.js'
import { shortId } from '../shared/log-text.js'
import { type RoomReader, rowsMax } from './reader.js'
import { peerName } from './summary.js'
import { duration, type Piece, preview, size, type Text } from './text.js'

export interface Table {
  readonly columns: readonly string[]
  readonly rows: readonly (readonly Text[])[]
  /** The number of rows that there would be without a bound. */
  readonly total: number
}

export interface Section {
  readonly title: string
  readonly startsOpen: boolean
  /** The number of its rows means something, and stands beside the title. */
  readonly isList: boolean
  readonly read: (reader: RoomReader) => Table
}

export const sections: readonly Section[] = [
  { title: 'Members', startsOpen: true, isList: true, read: members },
  { title: 'Holders and waiters', startsOpen: true, isList: true, read: items },
  { title: 'Store', startsOpen: false, isList: true, read: store },
  { title: 'Counters', startsOpen: false, isList: true, read: counters },
  { title: 'Variables', startsOpen: false, isList: true, read: variables },
  { title: 'Unmerged writes', startsOpen: false, isList: true, read: unmerged },
  { title: 'Presence', startsOpen: false, isList: true, read: presence },
  { title: 'Intents', startsOpen: false, isList: true, read: intents },
  { title: 'Channels', startsOpen: false, isList: true, read: channels },
  { title: 'Guests', startsOpen: false, isList: true, read: guests },
  { title: 'Limits', startsOpen: false, isList: false, read: limits },
  { title: 'This peer', startsOpen: false, isList: false, read: thisPeer },
  { title: 'Events', startsOpen: false, isList: true, read: events },
]

type Cell = Piece | Text

function table(columns: readonly string[], rows: readonly (readonly Cell[])[], total = rows.length): Table {
  return { columns, rows: rows.map((row) => row.map((cell) => [cell].flat())), total }
}

/** The first rows of those whose names pass the filter. */
function filtered<T>({ filter }: RoomReader, all: readonly T[], nameOf: (one: T) => string): Listing<T> {
  const found = all.filter((one) => nameOf(one).includes(filter))
  return { rows: found.slice(0, rowsMax), total: found.length }
}

function members({ room }: RoomReader): Table {
  const rows = room.members.current.map(({ peerId, self, role, link, rtt, state, keeper }) => [
    self ? `${shortId(peerId)} (this page)` : keeper ? `${shortId(peerId)} (keeper)` : shortId(peerId),
    peerId === room.leader ? 'leader' : role,
    self ? '' : linkOf({ link, rtt }, room.missing.includes(peerId)),
    state === undefined ? '' : preview(state),
  ])
  return table(['Peer', 'Role', 'Link', 'State'], rows)
}

/** A link may look alive long after its other end has died. */
function linkOf({ link, rtt }: Pick<Member, 'link' | 'rtt'>, isMissing: boolean): string {
  if (link === null) return 'none'
  if (isMissing) return `${link}, silent`
  return rtt === null ? link : `${link}, ${Math.round(rtt)} ms`
}

function items({ room, inventory }: RoomReader): Table {
  const claims = ({ rows, total }: Listing<Claim>): string => {
    const lines = rows.map(({ peerId, note, age }) =>
      [peerName(room, peerId), note, age === null ? '' : duration(age)].filter(Boolean).join(', '),
    )
    return [...lines, ...(total > rows.length ? [`and ${total - rows.length} more`] : [])].join('\n')
  }
  const rows = inventory?.items.rows.map(({ kind, name, note, holders, waiters }): Cell[] => [
    [`${kind} “`, { name }, note ? `”\n${note}` : '”'],
    claims(holders),
    claims(waiters),
  ])
  return table(['Item', 'Held by', 'Waiting'], rows ?? [], inventory?.items.total)
}

function store(reader: RoomReader): Table {
  const keys = reader.inventory?.keys
  const rows = keys?.rows.map(({ key, revision, bytes, ephemeral }): Cell[] => [
    [{ name: key }, ephemeral ? '\nephemeral' : ''],
    reader.valueOf(key),
    size(bytes),
    String(revision),
  ])
  return table(['Key', 'Value', 'Size', 'Revision'], rows ?? [], keys?.total)
}

function counters({ inventory }: RoomReader): Table {
  const rows = inventory?.counters.rows.map(({ name, value }) => [{ name }, preview(value)])
  return table(['Name', 'Value'], rows ?? [], inventory?.counters.total)
}

/** Conflicts come first. */
function variables(reader: RoomReader): Table {
  const { variables } = reader.peer
  const hasConflict = (name: string): number =>
    Number(variables.versions(name).length > 1 && reader.valuesOf(name).length > 1)
  const names = [...variables.names('')].sort((a, b) => hasConflict(b) - hasConflict(a))
  const found = filtered(reader, names, (name) => name)
  const rows = found.rows.map((name): Cell[] => {
    const values = reader.valuesOf(name)
    return [
      [{ name }, values.length > 1 ? `\nconflict of ${values.length} values` : ''],
      values.slice(0, rowsMax).flatMap((value, i) => (i > 0 ? ['\n', value] : [value])),
    ]
  })
  return table(['Name', 'Value'], rows, found.total)
}

function unmerged(reader: RoomReader): Table {
  const found = filtered(reader, reader.unmerged, ({ key }) => key)
  const rows = found.rows.map(({ kind, key, value, reason }): Cell[] => [
    [`${kind} “`, { name: key }, '”'],
    kind === 'deletion' ? '' : preview(value),
    reason,
  ])
  return table(['Write', 'Value', 'Reason'], rows, found.total)
}

function presence({ room }: RoomReader): Table {
  const rows = [...room.presence.current].map(([peerId, state]) => [peerName(room, peerId), preview(state)])
  return table(['Peer', 'State'], rows)
}

function intents(reader: RoomReader): Table {
  const found = filtered(reader, reader.room.intents.current, ({ resource }) => resource)
  const rows = found.rows.map(({ peerId, resource, action }) => [
    { name: resource },
    preview(action),
    peerName(reader.room, peerId),
  ])
  return table(['Resource', 'Action', 'Peer'], rows, found.total)
}

/** A page hears of the listeners of others only once it uses a channel itself. */
function channels(reader: RoomReader): Table {
  const { streams, listening } = reader.peer.connection.channels.usage
  const names = new Set([...listening, ...streams.map(({ name }) => name)])
  const found = filtered(reader, [...names].sort(), (name) => name)
  const rows = found.rows.map((name) => {
    const others = streams.flatMap((stream) => (stream.name === name ? shortId(stream.peer.peerId) : []))
    return [{ name }, [...(listening.includes(name) ? ['this page'] : []), ...others].join(', ')]
  })
  return table(['Name', 'Listening'], rows, found.total)
}

/** What the result of `serveGuests` has for the inspector. It may come from another bundle. */
interface Serving extends Pick<Guests, 'online'> {
  readonly inspection: { readonly links: readonly { readonly guest: OnlineGuest; readonly isDirect: boolean }[] }
}

function guests(reader: RoomReader): Table {
  const serving = Reflect.get(reader.peer, Symbol.for('comity.guests')) as Serving | undefined
  const links = serving?.inspection.links ?? []
  const found = filtered(reader, serving?.online.current ?? [], ({ user }) => user)
  const rows = found.rows.map(({ user, role, ticket }): Cell[] => {
    const own = links.filter(({ guest }) => guest.user === user && guest.ticket === ticket)
    const ways = own.map(({ isDirect }) => (isDirect ? 'webrtc' : 'server-relay'))
    return [{ name: user }, { name: role }, { name: shortId(ticket) }, ways.join(', ') || 'at another member']
  })
  return table(['User', 'Role', 'Ticket', 'Link'], rows, found.total)
}

function limits({ inventory, peer: { variables, connection } }: RoomReader): Table {
  const { listening, unsettled, unsettledBytes } = connection.channels.usage
  const names = variables.names('')
  let bytes = 0
  for (const name of names) for (const { value } of variables.versions(name)) bytes += name.length + value.byteLength
  const uses: LimitUse[] = [
    ...(inventory?.limits ?? []),
    { limit: 'variables', used: names.length, max: variablesMax },
    { limit: 'variablesBytes', used: bytes, max: variablesBytesMax },
    { limit: 'channels', used: listening.length, max: channelsMax },
    { limit: 'unsettledMessages', used: unsettled, max: unsettledMax },
    { limit: 'unsettledBytes', used: unsettledBytes, max: unsettledBytesMax },
  ]
  const rows = uses.map(({ limit, used, max }) => {
    const write = limit.endsWith('Bytes') ? size : String
    return [limit, `${write(used)} of ${write(max)}`, `${Math.floor((100 * used) / max)} %`]
  })
  return table(['Limit', 'Used', 'Share'], rows)
}

function thisPeer({ room: { settings }, inventory }: RoomReader): Table {
  const rows = [
    [
      'room',
      `${settings.hasSecret ? 'private' : 'open'}, partition: ${settings.reopens ? 'reopen' : settings.partition}`,
    ],
    ['storage', `${settings.storage}, ${settings.durability}, ${settings.persisted ? '' : 'not '}persisted`],
    ['lease', `${settings.timing.lease} ms`],
  ]
  if (inventory) {
    const { metrics } = inventory
    const refused = Object.entries(metrics.refused).flatMap(([why, times]) => (times > 0 ? `${times} ${why}` : []))
    rows.push(
      ['raft', `${metrics.role} in term ${metrics.term}, machine version ${metrics.machineVersion}`],
      ['log', `${metrics.lastLogIndex} entries, ${metrics.commitIndex} committed, ${metrics.appliedIndex} applied`],
      ['traffic', `${size(metrics.bytesSent)} sent, ${size(metrics.bytesReceived)} received`],
      ['refused frames', refused.join(', ') || 'none'],
      ['write to disk', metrics.writeMs === null ? 'none yet' : `${metrics.writeMs.toFixed(1)} ms`],
      ['longest stall', `${Math.round(metrics.longestStall)} ms`],
    )
  }
  return table(['Fact', 'Now'], rows)
}

/** The newest first. */
function events({ events }: RoomReader): Table {
  const rows = events.map(({ at, topic, text }) => {
    const time = new Date(at)
    return [`${time.toTimeString().slice(0, 8)}.${String(time.getMilliseconds()).padStart(3, '0')}`, topic, text]
  })
  return table(['Time', 'Topic', 'Event'], rows.reverse())
}
