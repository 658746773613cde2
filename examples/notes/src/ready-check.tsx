import { BarrierBrokenError, type Member } from 'comity'
import { useObservable, useRoom } from 'comity/react'
import { type ReactNode, useEffect, useMemo, useState } from 'react'

/** How long the first person waits for the last one, ms. */
const timeout = 60_000

/** A person with two tabs counts once, and a keeper is no person. */
function countPeople(members: readonly Member[]): number {
  const users = members.flatMap(({ user, connected, keeper }) => (user && connected && !keeper ? [user] : []))
  return Math.max(1, new Set(users).size)
}

/** Passes for all people at once, when each of them is ready. */
export function ReadyCheck(): ReactNode {
  const room = useRoom()
  const parties = useObservable(room.members, countPeople)
  // The name has the number, so those who are ready move to another barrier when a person comes or goes.
  const barrier = useMemo(() => room.barrier(`ready/${parties}`, { parties, timeout }), [room, parties])
  const ready = useObservable(barrier.observe(), (view) => view.parties.length)
  const [isReady, setReady] = useState(false)
  const [outcome, setOutcome] = useState('')

  useEffect(() => {
    if (!isReady) return
    const withdrawal = new AbortController()
    function end(text: string): void {
      if (withdrawal.signal.aborted) return
      setOutcome(text)
      setReady(false)
    }
    barrier.wait({ signal: withdrawal.signal }).then(
      () => end('✓ All are ready'),
      (error: Error) => end(error instanceof BarrierBrokenError ? 'Not all were ready in time' : error.message),
    )
    return () => withdrawal.abort()
  }, [barrier, isReady])

  function toggle(): void {
    setOutcome('')
    setReady(!isReady)
  }

  return (
    <div className="row ready">
      <output>{isReady || ready > 0 ? `${ready} of ${parties} ready` : outcome}</output>
      <button type="button" aria-pressed={isReady} onClick={toggle}>
        Ready
      </button>
    </div>
  )
}
