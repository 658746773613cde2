import type { Waiting } from 'comity'
import { useRoom, useStatus, useWaiting } from 'comity/react'
import type { ReactNode } from 'react'
import type { Tell } from './room'

const reasons: Record<Waiting['reason'], string> = {
  loading: 'Loading the note…',
  'no-member': 'Waiting for a person who has this note. It appears here when one of them opens it.',
  'no-quorum': 'Too few of the others are online. You can write, but renaming and the ready check wait for them.',
  unreachable: 'Another person is online, but no connection comes up yet.',
}

/** Says why the page waits. */
export function Status({ tell }: { tell: Tell }): ReactNode {
  const room = useRoom()
  const { error } = useStatus()
  const waiting = useWaiting()
  const text = error ? `${error.message}. Reload the page.` : waiting && (waiting.message ?? reasons[waiting.reason])
  if (!text) return null
  return (
    <p className="banner row spread">
      <span role="status">{text}</span>
      {waiting?.reason === 'no-quorum' && (
        <button type="button" onClick={() => room.recover({ acceptDataLoss: true }).catch(tell)}>
          Go on without them
        </button>
      )}
    </p>
  )
}
