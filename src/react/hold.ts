import { type DependencyList, useCallback, useEffect, useMemo, useState } from 'react'
import type { Party } from '../client/barrier.js'
import type { Leadership } from '../client/election.js'
import type { HoldState } from '../client/holds/hold.js'
import type { Lock } from '../client/locks/lock.js'
import type { LockObservation } from '../client/locks/observation.js'
import type { LockOptions } from '../client/locks/options.js'
import type { Scope } from '../client/scope.js'
import type { Permit } from '../client/semaphore/permit.js'
import type { Storable, Value } from '../shared/value.js'
import { contentOf } from './content.js'
import { useRoomFor } from './context.js'
import { useLatest } from './latest.js'
import { listen, useObservable } from './observable.js'
import { useSyncExternalStore } from './react-package.js'

type AnyHold = Lock | Permit | Party<unknown, unknown> | Leadership

/** What a component has of a lock, a permit, a party or a leadership. */
export interface Held<H> {
  /** Null unless `state` is `held` or `unsure`. */
  readonly hold: H | null
  /** `idle`: nothing is asked for, or the request was refused or has failed. */
  readonly state: 'idle' | 'waiting' | HoldState
  /** Why the request has failed or the hold was lost, else null. */
  readonly error: unknown
  /** Asks again after a refusal, a failure, a loss or a release. Does nothing while waiting or holding. */
  readonly retry: () => void
}

interface Answer<H> {
  /** The request that it belongs to. */
  readonly request: object
  readonly hold: H | null
  readonly error: unknown
}

/**
 * Holds what `acquire` resolves with, while the component is mounted. Pass `signal` on to the
 * request. When `deps` change, it releases and asks again; with null it asks for nothing. After a
 * loss only `retry` asks again. Needs no provider. Throws `TypeError` for wrong arguments.
 */
export function useHold<H extends AnyHold>(
  acquire: ((signal: AbortSignal) => Promise<H | null>) | null,
  deps: DependencyList,
): Held<H> {
  const wants = acquire !== null
  if (wants && typeof acquire !== 'function') throw new TypeError('useHold: expected a function or null as acquire')
  if (!Array.isArray(deps)) throw new TypeError('useHold: expected an array as deps')
  const [tries, setTries] = useState(0)
  const request = useMemo(() => acquire && { acquire }, [wants, tries, ...deps])
  const [lastAnswer, setAnswer] = useState<Answer<H> | null>(null)
  useEffect(() => {
    if (!request) return
    const end = ask(request.acquire, (hold, error) => setAnswer({ request, hold, error }))
    return () => {
      end()
      setAnswer(null)
    }
  }, [request])

  const answer = lastAnswer?.request === request ? lastAnswer : null
  const hold = answer?.hold ?? null
  const subscribe = useCallback((tell: () => void) => watch(hold, tell), [hold])
  const readState = () => hold?.state ?? (wants && !answer ? 'waiting' : 'idle')
  // The signal of a lost hold aborts up to a task later than its state changes.
  const readError = (): unknown => hold?.signal.reason ?? answer?.error ?? null
  const state = useSyncExternalStore(subscribe, readState, readState)
  const error = useSyncExternalStore(subscribe, readError, readError)
  const isHeld = state === 'held' || state === 'unsure'
  const isOver = useLatest(answer !== null && !isHeld)
  const retry = useCallback(() => {
    if (isOver.current) setTries((before) => before + 1)
  }, [isOver])
  return { hold: isHeld ? hold : null, state, error, retry }
}

/**
 * Observes a lock of the provider's room, and holds it while `want` is true. `view` is null until it
 * has loaded. A change of `name` or of the content of `options` releases and asks again. Throws
 * `MissingProviderError`; a failed request is in `error`.
 */
export function useLock<A = Value>(
  name: string,
  options: Omit<LockOptions<A>, 'signal'> & {
    attributes?: Value | NoInfer<Storable<A>> | undefined
    want?: boolean | undefined
  } = {},
): Held<Lock> & { readonly view: LockObservation | null } {
  const { locks } = useRoomFor('useLock')
  const { want, ...asked } = options as LockOptions & { want?: boolean }
  const acquire = (signal: AbortSignal): Promise<Lock | null> => locks.acquire(name, { ...asked, signal })
  const held = useHold(want ? acquire : null, [locks, name, contentOf(asked, 'attributes')])
  const source = locks.observe(name)
  const view = useObservable(source)
  return { ...held, view: source.isLoaded ? view : null }
}

/** Returns a function that ends the request, or releases what it got. */
function ask<H extends AnyHold>(
  acquire: (signal: AbortSignal) => Promise<H | null>,
  tell: (hold: H | null, error: unknown) => void,
): () => void {
  const ending = new AbortController()
  const { signal } = ending
  let granted: H | null = null
  // A release fails only if the room has ended, which releases too.
  const release = () => void granted?.release().catch(() => {})
  const run = async (): Promise<void> => {
    // A microtask late, so that the effect that StrictMode runs twice asks once.
    await Promise.resolve()
    if (signal.aborted) return
    granted = (await acquire(signal)) ?? null
    if (signal.aborted) release()
    else tell(granted, null)
  }
  run().catch((error: unknown) => signal.aborted || tell(null, error))
  return () => {
    ending.abort()
    // The other clean-ups of this commit may still write under the hold.
    queueMicrotask(release)
    if (granted) announceRelease(granted)
  }
}

/** The effects of this commit run before the queued release. Their requests for the same name follow it (S15). */
function announceRelease(hold: AnyHold): void {
  // The hold of an app's mock has no scope.
  const sent = (hold as { readonly scope?: Scope }).scope?.connection?.calls.announce({ names: [hold.name] })
  if (sent) queueMicrotask(sent)
}

function watch(hold: AnyHold | null, tell: () => void): () => void {
  const stops = hold ? [listen(hold, ['statechange'], tell), listen(hold.signal, ['abort'], tell)] : []
  return () => {
    for (const stop of stops) stop()
  }
}
