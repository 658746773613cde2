import { useEffect } from 'react'
import type { Channel, ChannelListener } from '../client/channels/channel.js'
import type { Value } from '../shared/value.js'
import { useRoomFor } from './context.js'
import { useLatest } from './latest.js'

/**
 * Returns `send` of a channel of the provider's room. With a listener the page listens while the
 * component is mounted; a new function does not end its streams.
 *
 * Throws `MissingProviderError`, `TypeError`, and as `room.channel` does.
 */
export function useChannel<T = Value>(name: string, listener?: ChannelListener<T>): Channel<T>['send'] {
  const room = useRoomFor('useChannel')
  const listens = listener !== undefined
  if (listens && typeof listener !== 'function') throw new TypeError('useChannel: expected a function as listener')
  const channel = room.channel<T>(name)
  const latest = useLatest({ channel, listener })
  useEffect(() => {
    // `useStatus` shows that the room has ended.
    if (!listens || room.status === 'left' || room.status === 'failed') return
    return channel.listen((value, from) => {
      if (latest.current.channel === channel) latest.current.listener?.(value, from)
    })
  }, [room, channel, listens, latest])
  return channel.send
}
