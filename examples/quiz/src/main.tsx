/** Opens the room of the page's address. The bar asks for a name, and says why a link does not open. */
import { openRoom } from 'comity/app'
import { RoomProvider } from 'comity/react'
import { StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { App } from './app'
import './style.css'

const room = await openRoom('quiz', { askName: true })
createRoot(document.getElementById('app') as HTMLElement).render(
  <StrictMode>
    <RoomProvider room={room}>
      <App />
    </RoomProvider>
  </StrictMode>,
)
