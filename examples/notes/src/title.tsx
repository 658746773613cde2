import { useLock, useObservable, useRoom } from 'comity/react'
import { type FormEvent, type ReactNode, useState } from 'react'
import type { Tell } from './room'

/** One person at a time renames the note. The store refuses the title of a page that has lost the lock. */
export function Title({ tell }: { tell: Tell }): ReactNode {
  const room = useRoom()
  const title = useObservable(room.store.observe<string>('title'))?.value ?? 'Untitled'
  const people = useObservable(room.presence)
  const [unmerged] = useObservable(room.unmerged)
  const [isRenaming, setRenaming] = useState(false)
  const [draft, setDraft] = useState<string | null>(null)
  const { hold, state, view, retry } = useLock('title', { want: isRenaming })
  const isWaiting = state === 'waiting'
  const other = view?.holder && view.holder !== room.peerId && (people.get(view.holder)?.name ?? 'Another person')

  function end(): void {
    setRenaming(false)
    setDraft(null)
  }

  function save(event: FormEvent): void {
    event.preventDefault()
    if (hold) room.store.set('title', draft ?? title, { fence: hold }).then(end, tell)
    else retry()
  }

  // The field opens before the lock has come, so that no key is lost.
  if (isRenaming)
    return (
      <form className="row title" onSubmit={save}>
        <input
          // biome-ignore lint/a11y/noAutofocus: the field replaces the button that had the focus
          autoFocus
          aria-label="Title"
          required
          maxLength={80}
          value={draft ?? title}
          onChange={({ target }) => setDraft(target.value)}
        />
        <button type="submit" className="primary" disabled={isWaiting}>
          {hold ? 'Save' : isWaiting ? 'Waiting…' : 'The lock was lost. Ask again'}
        </button>
        <button type="button" onClick={end}>
          Cancel
        </button>
        {other && <small>{`${other} is renaming.${isWaiting ? ' You are in line.' : ''}`}</small>}
      </form>
    )
  return (
    <header className="row title">
      <h1>{title}</h1>
      <button type="button" onClick={() => setRenaming(true)}>
        Rename
      </button>
      {other && <small>{other} is renaming.</small>}
      {unmerged && unmerged.reason !== 'pending' && (
        <p className="banner row">
          <span>Your title “{String(unmerged.value)}” was replaced by one from the time when you were apart.</span>
          <button type="button" onClick={() => room.dismiss([unmerged.id]).catch(tell)}>
            OK
          </button>
        </p>
      )}
    </header>
  )
}
