import { nameRoom, observePeople } from 'comity/app'
import { useEdit, useObservable, useRoom } from 'comity/react'
import { type ReactNode, useEffect } from 'react'

/** The pause in typing that frees the title for other people, ms: longer than a person thinks about a word. */
const idle = 30_000

/** One person at a time edits the title, under its lock. If two titles collide, the bar asks which one to keep. */
export function Title(): ReactNode {
  const room = useRoom()
  const people = useObservable(observePeople(room))
  const { value, set, finish, isLoaded, holder } = useEdit<string>('title', { initial: '', idle })
  useEffect(() => {
    if (isLoaded) nameRoom(room, value)
  }, [room, value, isLoaded])

  return (
    <header className="title">
      <input
        aria-label="Title"
        placeholder={isLoaded ? 'Untitled' : ''}
        maxLength={80}
        value={value}
        readOnly={!isLoaded || holder !== null}
        onChange={({ target }) => set(target.value)}
        onKeyDown={({ key }) => key === 'Enter' && finish()}
        onBlur={finish}
      />
      <small>{holder && `${people.get(holder)?.name ?? 'Another person'} is renaming.`}</small>
    </header>
  )
}
