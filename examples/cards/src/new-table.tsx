import type { ReactNode } from 'react'

/** It asks first, since a device opens only its latest table. */
export function NewTable(): ReactNode {
  function ask(): void {
    if (confirm('Start a new table? This device leaves its present table, and all players have to scan the new code.'))
      location.hash = 'new'
  }
  return (
    <button type="button" className="quiet" onClick={ask}>
      Start a new table
    </button>
  )
}
