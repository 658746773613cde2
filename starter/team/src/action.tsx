import { type ReactNode, useState } from 'react'

interface Action {
  run(work: () => Promise<unknown>): void
  isBusy: boolean
  /** Says why the last work has failed. */
  alert: ReactNode
}

/** The state of work that a button starts. */
export function useAction(): Action {
  const [running, setRunning] = useState(0)
  const [failure, setFailure] = useState('')
  return {
    run(work) {
      setRunning((count) => count + 1)
      setFailure('')
      work()
        .catch((error: Error) => setFailure(error.message))
        .finally(() => setRunning((count) => count - 1))
    },
    isBusy: running > 0,
    alert: failure && <p role="alert">{failure}</p>,
  }
}
