/** The page of `audience.ts`: a member that holds a lock and serves guests, or the hub of bare data channels. */
import { join, type Lock, type Variable } from 'comity'
import { type Guests, serveGuests } from 'comity/guests'
import { shareAnswers } from './answers.js'

let member: { title: Variable<string>; guests: Guests; lock: Lock } | undefined
const troubles: string[] = []
const channels: RTCDataChannel[] = []

const calls = {
  /** Resolves with a ticket. */
  async serve(name: string, signaling: string, secret: string): Promise<string> {
    const room = await join(name, { signaling, secret, iceServers: [] })
    const guests = serveGuests(room, { onError: (error) => troubles.push(String(error)) })
    member = { title: room.variable<string>('title'), guests, lock: await room.locks.acquire('stage') }
    guests.share('title', member.title)
    shareAnswers(room, guests)
    room.addEventListener('statuschange', () => troubles.push(`the room was ${room.status}`))
    room.locks.observe('stage').subscribe(({ mine }) => mine === 'unsure' && troubles.push('the lock was unsure'))
    await member.title.set('')
    return guests.invite()
  },

  /** Opens a bare channel. The answer has no candidates: the other side learns the route from the first packet. */
  async answer(sdp: string): Promise<string> {
    const connection = new RTCPeerConnection({ iceServers: [] })
    channels.push(connection.createDataChannel('bare', { negotiated: true, id: 1 }))
    await connection.setRemoteDescription({ type: 'offer', sdp })
    await connection.setLocalDescription()
    return connection.localDescription?.sdp.replace(/^a=candidate:.*\r\n/gm, '') ?? ''
  },

  /** The guests on direct links, or else the open bare channels. */
  linked: (): number =>
    member
      ? Reflect.get(member.guests, 'inspection').links.filter(({ isDirect }: { isDirect: boolean }) => isDirect).length
      : channels.filter(({ readyState }) => readyState === 'open').length,

  /** Returns the time just before the change. */
  change(value: string): number {
    const at = performance.timeOrigin + performance.now()
    void member?.title.set(value)
    for (const channel of channels) channel.send(value)
    return at
  },

  troubles: (): string[] => [...troubles, ...(member?.lock.signal.aborted ? ['the lock was lost'] : [])],
}

declare global {
  var audience: Audience
}
export type Audience = typeof calls
globalThis.audience = calls
