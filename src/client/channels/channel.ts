import type { MemberRecord } from '../../contract/messages.js'
import { channelNameMax } from '../../shared/channel.js'
import { encodeValue, type Storable, type Value } from '../../shared/value.js'
import { whenAborted } from '../aborted.js'
import { checkSignal, checkText } from '../arguments.js'
import { optionsOf } from '../ignored-options.js'
import { disposable, type Observable, ObservableValue, type Unsubscribe } from '../observable.js'
import { warnOnce } from '../options.js'
import type { Scope } from '../scope.js'

/** A stream to another page that listens. Its messages arrive whole, once, in order and without gaps. */
export interface ChannelPeer {
  readonly peerId: string
  /** Aborts with a `ChannelError` when the stream ends. If the page still listens, a new object follows. */
  readonly signal: AbortSignal
}

/** `from` is the peer id of the sender. */
export type ChannelListener<T> = (value: T, from: string) => void

export interface SendOptions {
  /** Peer ids. A `user` is none: it reaches no page, and the console warns. Default: all of `peers`. */
  readonly to?: string | readonly string[]
  /** Drops what has not left yet, and rejects with the signal's reason. The streams go on. */
  readonly signal?: AbortSignal
}

/** The targets of a message, by peer id. */
export interface Sent {
  /** These have called their listeners. */
  readonly delivered: readonly string[]
  /** These had no stream, or it ended before they answered. They may have the message. */
  readonly unknown: readonly string[]
}

/**
 * Messages between the pages that are there now. They need no quorum, and are not stored.
 *
 * - A page searches for listening pages when it first uses a channel, and each time that its room becomes ready. A
 *   `send` during that search resolves after it: in about two round trips, or several seconds if a member does not
 *   answer. With `to` it resolves as soon as those pages have the message.
 * - A slow receiver delays the promise of `send`, but not the delivery to other pages. A large message delays other
 *   channels by a few round trips at most.
 * - A message whose listener throws counts as delivered. One that cannot be decoded is reported as an uncaught
 *   `ChannelError`, of which a Node peer only warns.
 * - Messages do not wake an idle room.
 */
export interface Channel<T = Value> {
  /** The other pages that listen. */
  readonly peers: Observable<readonly ChannelPeer[]>
  /**
   * Calls the listener with each message of another page, until the result is called, `signal`
   * aborts or the room is left. What the listener throws is reported as an uncaught error.
   *
   * Throws `TypeError`, `RoomLeftError`, and `LimitExceededError` if the page listens to 1,024 other channels.
   */
  readonly listen: (listener: ChannelListener<T>, options?: { signal?: AbortSignal }) => Unsubscribe
  /**
   * Sends a value to the `peers` of this moment, and right after the room is ready also to those that this page
   * is still finding. Resolves when each target has called its listeners or has no stream. Await it
   * to send no faster than the targets read. With a mailbox or `partition: 'reopen'` it first waits while a visit is
   * `joining`, for 12 s at most.
   *
   * Rejects with `TypeError`, `RoomLeftError`, and `LimitExceededError`: for more than 32 MiB
   * encoded, or if the page's unsettled messages would be more than 4,096 or 64 MiB.
   */
  readonly send: (value: T & Storable<T>, options?: SendOptions) => Promise<Sent>
}

/** The page's peer, as far as a channel needs it. */
interface Roster {
  readonly members: readonly MemberRecord[]
}

/** The channel of that name, the same object for one handle on the room. */
export function openChannel<T>(scope: Scope, name: string, roster: Roster): Channel<T> {
  checkText(name, 'name', 'channelName', channelNameMax)
  return scope.once(`channel ${name}`, () => createChannel<T>(scope, name, roster))
}

function createChannel<T>(scope: Scope, name: string, roster: Roster): Channel<T> {
  const { channels } = scope.connection
  const peers = new ObservableValue<readonly ChannelPeer[]>(channels.peers(name))
  const show = (changed: string) => changed === name && peers.set(channels.peers(name))
  channels.use()
  channels.watchers.add(show)
  scope.whenLeft(() => {
    channels.watchers.delete(show)
    peers.set([])
    peers.end()
  })
  return {
    peers,
    listen(listener, options) {
      if (typeof listener !== 'function') throw new TypeError('listener: expected a function')
      const signal = signalOf(options, 'signal')
      scope.check()
      if (signal?.aborted) return disposable(() => {})
      const end = () => {
        for (const stop of stops) stop?.()
      }
      const stops = [
        // A function of its own, so that one listener can listen twice.
        channels.listen(name, (value, from) => listener(value as T, from)),
        scope.whenLeft(end),
        signal && whenAborted(signal, end),
      ]
      return disposable(end)
    },
    send: (value, options) =>
      new Promise((resolve, reject) => {
        const signal = signalOf(options, 'to, signal')
        const given = options?.to === undefined ? peers.current.map(({ peerId }) => peerId) : [options.to].flat()
        if (given.some((peerId) => typeof peerId !== 'string'))
          throw new TypeError('options.to: expected a peer id or an array of them')
        const to = [...new Set(given)]
        const body = encodeValue(value)
        scope.check()
        signal?.throwIfAborted()
        let stop: (() => void) | undefined
        let isSettled = false
        const settle = (delivered: readonly string[], found: readonly string[] = []): void => {
          isSettled = true
          stop?.()
          const unknown = [...new Set([...to, ...found])].filter((peerId) => !delivered.includes(peerId))
          if (unknown.some((id) => roster.members.some(({ user, browserId }) => id === user || id === browserId)))
            warnOnce('options.to of send() has a user. Pass a peerId of room.members.')
          resolve({ delivered, unknown })
        }
        const abort = channels.send(name, to, body, settle, { name, to: options?.to === undefined ? null : to })
        if (!signal || isSettled) return
        stop = whenAborted(signal, () => {
          abort()
          reject(signal.reason)
        })
      }),
  }
}

function signalOf(options: unknown, known: string): AbortSignal | undefined {
  return checkSignal(optionsOf(options, 'a channel', known)['signal'], 'options.signal')
}
