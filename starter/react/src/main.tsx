import { openRoom } from 'comity/app'
import { RoomProvider } from 'comity/react'
import { StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { App } from './app.tsx'
import { keepForOffline } from './offline.ts'
import { name, options } from './room.ts'

const root = createRoot(document.querySelector('main') as HTMLElement)
root.render(<h1>Stand-up</h1>)

// Comity's bar asks for a name, and has the status line, the invite link and this browser's rooms.
const room = await openRoom(name, { ...options, askName: true })
keepForOffline(room)
root.render(
  <StrictMode>
    <RoomProvider room={room}>
      <App />
    </RoomProvider>
  </StrictMode>,
)
