import { forget, RoomAuthError } from 'comity'
import { RoomProvider } from 'comity/react'
import { Component, type ReactNode, useEffect, useState } from 'react'
import { Note } from './note'
import { type NoteRoom, roomName, signaling } from './room'
import { Card, NameForm, Start } from './start'

/**
 * A note's link is `?note#SECRET`. Browsers send no fragment to a server, and `?note` tells a link
 * that has lost its fragment from the start page.
 */
function secretInLink(): string | null {
  return new URLSearchParams(location.search).has('note') ? location.hash.slice(1) : null
}

export function App(): ReactNode {
  const [secret, setSecret] = useState(secretInLink)
  // Android's WebView may have null for `localStorage`. The app then asks for the name at each visit.
  const [name, setName] = useState<string | null>(() => localStorage?.getItem('name') ?? null)
  const [logout, setLogout] = useState<'running' | Error | null>(null)
  useEffect(() => {
    const follow = () => setSecret(secretInLink())
    addEventListener('popstate', follow)
    return () => removeEventListener('popstate', follow)
  }, [])

  function logIn(given: string): void {
    localStorage?.setItem('name', given)
    setName(given)
  }

  function open(created: string): void {
    history.pushState(null, '', `?note#${created}`)
    setSecret(created)
  }

  async function logOut(room: NoteRoom, secret: string): Promise<void> {
    setLogout('running')
    await room.leave()
    await forget(roomName, { secret, acceptDataLoss: true })
    localStorage?.removeItem('name')
    history.replaceState(null, '', location.pathname)
    setName(null)
    setSecret(null)
    setLogout(null)
  }

  if (logout === 'running') return <Card title="Logging out…" />
  if (logout)
    return (
      <Card title="You are still logged in">
        <p role="alert">{logout.message}.</p>
        <button type="button" onClick={() => setLogout(null)}>
          Back to the note
        </button>
      </Card>
    )
  if (secret === '') return <CutLink />
  if (!name) return <NameForm onDone={logIn} />
  if (secret === null) return <Start onCreated={open} />
  return (
    <Boundary key={secret}>
      {/* The start page has founded the room. With `create: false` a visitor waits for it, and founds no empty one. */}
      <RoomProvider
        name={roomName}
        options={{ defaults: '2027-01', signaling, secret, create: false }}
        fallback={<Card title="Opening…" />}
      >
        <Note name={name} onLogOut={(room) => logOut(room, secret).catch(setLogout)} />
      </RoomProvider>
    </Boundary>
  )
}

function CutLink(): ReactNode {
  return (
    <Card title="This link is incomplete">
      <p role="alert">A part of it was cut off or changed. Ask for the link again, and copy all of it.</p>
      <a href="./">Start a note of your own</a>
    </Card>
  )
}

class Boundary extends Component<{ children: ReactNode }, { error?: Error }> {
  override state: { error?: Error } = {}

  static getDerivedStateFromError(error: Error): { error: Error } {
    return { error }
  }

  override render(): ReactNode {
    const { error } = this.state
    if (!error) return this.props.children
    if (error instanceof RoomAuthError && error.reason === 'secret') return <CutLink />
    return (
      <Card title="The note cannot be opened">
        <p role="alert">{error.message}</p>
      </Card>
    )
  }
}
