import { useObservable, useRoom } from 'comity/react'
import type { ComityProvider } from 'comity/yjs'
import { type ReactNode, useEffect, useState } from 'react'

/** The pause in typing after which the page asks whether its edits are stored, ms. It saves a question for each key. */
const pauseMs = 300
/** The time until it asks again after a refusal, ms. The server retries no sooner. */
const retryMs = 5000

/** Whether this page is connected to the server's copy of the room. */
export function useIsKept(): boolean {
  return useObservable(useRoom().members, (members) => members.some(({ keeper, connected }) => keeper && connected))
}

/** Says whether this page's edits are on the server's disk. */
export function Status({ provider }: { provider: ComityProvider }): ReactNode {
  const isKept = useIsKept()
  const [isSaved, setSaved] = useState(false)
  const [failure, setFailure] = useState('')
  useEffect(() => {
    let latest = new AbortController()
    const fail = (error: Error): void => setFailure(error.message)

    async function check(afterMs: number): Promise<void> {
      latest.abort()
      latest = new AbortController()
      const { signal } = latest
      setSaved(false)
      await new Promise((resolve) => setTimeout(resolve, afterMs))
      if (signal.aborted || !isKept) return
      const reached = await provider
        .flush({ signal })
        .catch((error: Error) => (signal.aborted ? undefined : fail(error)))
      if (signal.aborted) return
      if (!reached?.keepers.length) return void check(retryMs)
      setSaved(true)
      setFailure('')
    }

    const onUpdate = (_update: Uint8Array, origin: unknown): unknown => origin !== provider && check(pauseMs)
    provider.doc.on('update', onUpdate)
    provider.on('error', fail)
    check(0)
    return () => {
      latest.abort()
      provider.doc.off('update', onUpdate)
      provider.off('error', fail)
    }
  }, [provider, isKept])

  const progress = isSaved ? 'Saved on the server' : 'Saving…'
  return (
    <>
      <p role="status">{isKept ? progress : 'Not connected to the server. Your edits stay on this device.'}</p>
      {failure && <p role="alert">{failure}</p>}
    </>
  )
}
