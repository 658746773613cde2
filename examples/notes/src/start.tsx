import { createSecret, forget, InvalidExportError, join } from 'comity'
import { type ReactNode, useState } from 'react'
import { roomName, signaling } from './room'

export function Card({ title, children }: { title: string; children?: ReactNode }): ReactNode {
  return (
    <main className="card">
      <h1>{title}</h1>
      {children}
    </main>
  )
}

export function NameForm({ onDone }: { onDone: (name: string) => void }): ReactNode {
  return (
    <Card title="Notes">
      <p>Write together, from browser to browser. The others see your name at your cursor.</p>
      <form className="row" action={(form) => onDone(String(form.get('name')).trim())}>
        <input name="name" aria-label="Your name" placeholder="Your name" required maxLength={24} />
        <button type="submit" className="primary">
          Continue
        </button>
      </form>
    </Card>
  )
}

/** Founds a private room, empty or from a backup, and resolves with its secret. */
async function createNote(backup?: File): Promise<string> {
  const secret = await createSecret(roomName)
  const room = await join(roomName, { defaults: '2027-01', until: 'ready', signaling, secret })
  try {
    if (backup) await room.import(await backup.arrayBuffer())
  } catch (error) {
    await room.leave()
    await forget(roomName, { secret, acceptDataLoss: true })
    const isDamaged = error instanceof InvalidExportError && error.reason !== 'newer-format'
    throw isDamaged ? new Error('this file is damaged, or no backup of a note') : error
  }
  await room.leave()
  return secret
}

export function Start({ onCreated }: { onCreated: (secret: string) => void }): ReactNode {
  const [state, setState] = useState<'creating' | Error | null>(null)
  function create(backup?: File): void {
    setState('creating')
    createNote(backup).then(onCreated, setState)
  }

  if (state === 'creating') return <Card title="Creating the note…" />
  return (
    <Card title="Notes">
      <p>A note lives only in the browsers of the people who open it. Its link is the key, so keep it.</p>
      <div className="row">
        <button type="button" className="primary" onClick={() => create()}>
          New note
        </button>
        <label className="button">
          Restore a backup
          <input type="file" onChange={({ target }) => target.files?.[0] && create(target.files[0])} />
        </label>
      </div>
      {state && <p role="alert">That did not work: {state.message}.</p>}
    </Card>
  )
}
