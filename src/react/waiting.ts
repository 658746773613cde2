import { useEffect, useState } from 'react'
import { findPeer } from '../client/entry-peer.js'
import type { Waiting } from '../client/waiting.js'
import { useRoomFor } from './context.js'
import { listen } from './observable.js'

/**
 * Why the provider's room is not ready, as `onWaiting` of `join` tells it. Null while it is ready,
 * in the first 2.5 s of a join, and once it has ended. A ready room has a reason only while a call waits,
 * offline or for a slow mailbox. Like `onWaiting`, it replaces the warning in the console. Throws
 * `MissingProviderError`.
 */
export function useWaiting(): Waiting | null {
  const room = useRoomFor('useWaiting')
  const [waiting, setWaiting] = useState<Waiting | null>(null)
  useEffect(() => {
    const hasEnded = () => room.status === 'left' || room.status === 'failed'
    const stopReasons = findPeer(room)?.waiting.listen(
      (why) => hasEnded() || setWaiting(why),
      () => setWaiting(null),
    )
    const stopStatus = listen(room, ['statuschange'], () => (room.status === 'ready' || hasEnded()) && setWaiting(null))
    return () => {
      stopReasons?.()
      stopStatus()
      setWaiting(null)
    }
  }, [room])
  return waiting
}
