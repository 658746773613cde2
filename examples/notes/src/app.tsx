/** Each note is a room. An address with an invite after its `#` shows that note, and any other address the list. */
import { type Rooms, roomsOf } from 'comity/app'
import { RoomProvider, useOpenRoom } from 'comity/react'
import { type ReactNode, useSyncExternalStore } from 'react'
import { List, listAnchor } from './list'
import { Note } from './note'

/** This browser's notes. Call it once for a page. */
export function listNotes(): Rooms {
  return roomsOf('note', { link: (invite) => `#${invite}`, askName: true })
}

function followAnchor(listener: () => void): () => void {
  addEventListener('hashchange', listener)
  return () => removeEventListener('hashchange', listener)
}

export function App({ notes }: { notes: Rooms }): ReactNode {
  const invite = useSyncExternalStore(followAnchor, () => (location.hash === listAnchor ? '' : location.hash))
  const { room } = useOpenRoom(notes, invite || null) // the bar shows a failure
  if (!invite) return <List notes={notes} />
  return (
    <RoomProvider
      room={room}
      fallback={
        <a className="back" href="#all">
          All notes
        </a>
      }
    >
      <Note />
    </RoomProvider>
  )
}
