import { type Barrier, BarrierBrokenError, RoomLeftError } from 'comity'
import { observePeople } from 'comity/app'
import { useObservable, useRoom } from 'comity/react'
import { type MouseEvent, type ReactNode, useEffect, useEffectEvent, useMemo, useRef, useState } from 'react'
import type { Tell } from './note'

/** A second tap within this time belongs to the first one, ms. */
const doubleTapWithin = 600

/** Passes for all people at once, when each of them is ready. */
export function ReadyCheck({ tell }: { tell: Tell }): ReactNode {
  const room = useRoom()
  // With lasting arrivals a person stays ready through a reload, and the check also waits for a person who comes late.
  const barrier = useMemo(() => room.barrier('ready', { parties: 1, lasting: true }), [room])
  const { parties, isLive } = useObservable(barrier.observe())
  const people = useObservable(observePeople(room))
  const ready = parties.filter(({ state }) => state === 'arrived')
  const hasArrived = isLive && ready.some(({ user }) => user === room.user)
  /** Aborting it takes the person's arrival back. Null while she is not ready. */
  const [withdrawal, setWithdrawal] = useState<AbortController | null>(null)
  /** The users who were ready when the check passed. It passes without a person who has lost her place. */
  const [passed, setPassed] = useState<readonly string[]>([])
  const tappedAt = useRef(Number.NEGATIVE_INFINITY)

  // The place ends when the page leaves the room.
  useEffect(() => void takePlace(barrier, tell), [barrier, tell])

  const arrive = (): void => {
    const own = new AbortController()
    setWithdrawal(own)
    setPassed([])
    barrier
      .wait({ signal: own.signal })
      .then(({ arrived }) => setPassed(arrived))
      .catch((error) => own.signal.aborted || report(error, tell))
      .finally(() => setWithdrawal((present) => (present === own ? null : present)))
  }

  // After a reload, and in a second tab, the page needs a call of its own to hear of the end.
  const follow = useEffectEvent(() => withdrawal ?? arrive())
  useEffect(() => {
    if (hasArrived) follow()
  }, [hasArrived])

  function toggle({ timeStamp }: MouseEvent): void {
    if (timeStamp < tappedAt.current + doubleTapWithin) return
    tappedAt.current = timeStamp
    if (withdrawal) withdrawal.abort()
    else arrive()
  }

  const names = passed.map((user) => people.get(user)?.name ?? 'Another person').sort()
  const outcome = names.length > 0 ? `✓ Ready: ${names.join(', ')}` : ''
  return (
    <div className="row ready">
      <output>{ready.length > 0 ? `${ready.length} of ${parties.length} ready` : outcome}</output>
      <button type="button" aria-pressed={withdrawal !== null} onClick={toggle}>
        Ready
      </button>
    </div>
  )
}

/** The check waits for each person who has a place. A place outlasts its page by 10 s, which is enough for a reload. */
async function takePlace(barrier: Barrier, tell: Tell): Promise<void> {
  try {
    const { signal } = await barrier.join()
    // A page that was silent for 10 s has lost its place.
    signal.onabort = () => takePlace(barrier, tell)
  } catch (error) {
    report(error as Error, tell)
  }
}

/** It is no fault if the person has left the note, or has taken her arrival back in another tab. */
function report(error: Error, tell: Tell): void {
  if (!(error instanceof RoomLeftError || error instanceof BarrierBrokenError)) tell(error)
}
