import { type ComponentProps, StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { App } from './app.tsx'
import { joinRoom, readLink } from './room.ts'
import { describeError } from './status.ts'

const root = createRoot(document.querySelector('main') as HTMLElement)
const props: ComponentProps<typeof App> = { room: null, status: 'Connecting…' }

function render(changes: Partial<typeof props>): void {
  Object.assign(props, changes)
  root.render(
    <StrictMode>
      <App {...props} />
    </StrictMode>,
  )
}

async function start(): Promise<void> {
  render({})
  const room = await joinRoom(await readLink(), (status) => render({ status }))
  render({ room })
}

// A link that is pasted into an open page changes only the part after the #, which loads nothing.
addEventListener('hashchange', () => location.reload())
start().catch((error: unknown) => render({ status: describeError(error) }))
