import { openRoom } from 'comity/app'
import { RoomProvider } from 'comity/react'
import { createRoot } from 'react-dom/client'
import { Diagram } from './diagram.tsx'

const room = await openRoom('diagram', { askName: true })
const main = document.createElement('main')
document.body.replaceChildren(main)
createRoot(main).render(
  <RoomProvider room={room}>
    <Diagram />
  </RoomProvider>,
)
