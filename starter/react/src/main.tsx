import { StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { App } from './app.tsx'
import { Header } from './header.tsx'
import { List } from './list.tsx'
import { roomOptions } from './room.ts'
import { listRooms } from './rooms.ts'
import { describeError } from './status.ts'

const fail = (error: unknown): void => {
  console.error(error)
  root.render(<Header status={describeError(error)} />)
}
const root = createRoot(document.querySelector('main') as HTMLElement, { onUncaughtError: fail })

/** The bare address lists this browser's rooms. A first visit has none, and gets a new one. */
async function show(): Promise<void> {
  const page = !location.hash && listRooms().length > 0 ? <List /> : <App options={await roomOptions()} />
  root.render(<StrictMode>{page}</StrictMode>)
}

// A link changes only the part after the #, which loads nothing, so it also works offline.
addEventListener('hashchange', () => show().catch(fail))
show().catch(fail)
