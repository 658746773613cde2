import { type ComponentProps, type ReactNode, useState } from 'react'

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
        .catch((error: Error) => setFailure(wordsFor(error)))
        .finally(() => setRunning((count) => count - 1))
    },
    isBusy: running > 0,
    alert: failure && <p role="alert">{failure}</p>,
  }
}

export function Button({ label, ...props }: { label: string } & ComponentProps<'button'>): ReactNode {
  return (
    <button type="button" {...props}>
      {label}
    </button>
  )
}

/** By the `code` of Comity's errors, whose own messages are for developers. */
const words: Record<string, string> = {
  conflict: 'Another tab or device is still busy with this document. Try again in a moment.',
  'limit-exceeded': 'This document is too large for the server. Move some text to another one.',
  'no-quorum': 'The other devices have not answered. Try again.',
  'room-auth': 'The server does not let you into this document.',
  'stale-fence': 'Your lock has ended, so the draft is not saved. Lock the summary again.',
  storage: 'The disk of this device or of the server is full or failing. Keep a copy of your text.',
}

/** A sentence for the user. The app's own errors have one as their message. */
export function wordsFor(error: Error & { code?: string }): string {
  if (error.name === 'Error') return error.message
  console.warn(error)
  return words[error.code ?? ''] ?? 'Something has gone wrong. Reload the page.'
}
