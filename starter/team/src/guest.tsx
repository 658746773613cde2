import { TicketError, type Visit, visit } from 'comity/guests'
import { useObservable } from 'comity/react'
import { GuestProvider } from 'comity/yjs'
import type { ReactNode } from 'react'
import type { Root } from 'react-dom/client'
import { Doc } from 'yjs'
import type { Cover } from '../server/shapes.ts'
import { Editor } from './editor.tsx'
import { Photo, usePhotos } from './photos.tsx'

/** The page of a view-only link. It shows what `serve` in `server/rooms.ts` shares. */
export async function showVisit(root: Root, link: string): Promise<void> {
  // Mail programs append signs to a link.
  const ticket = link.replace(/[^a-z\d].*/i, '')
  const onError = (error: unknown): void => root.render(<p role="alert">{describe(error)}</p>)
  root.render(<p role="status">Waiting for the server…</p>)
  try {
    const table = await visit(ticket, { signaling: '/signal', token: () => ticket, onError })
    const provider = new GuestProvider(table, 'content', new Doc())
    // This also replaces an error that has passed.
    provider.on('sync', (isSynced) => isSynced && root.render(<View table={table} provider={provider} />))
  } catch (error) {
    onError(error)
  }
}

function View({ table, provider }: { table: Visit; provider: GuestProvider }): ReactNode {
  const { status } = useObservable(table.observeStatus())
  const cover = useObservable(table.observe<Cover>('cover'))
  const summary = useObservable(table.observe('summary'))
  const photos = usePhotos(provider.doc)
  return (
    <article className="alone">
      <header>
        <h1>{cover?.title}</h1>
        <p role="status">{status === 'ready' ? 'View only' : 'View only. This may not be the latest state.'}</p>
      </header>
      {typeof summary === 'string' && summary && (
        <section className="card">
          <h2>Summary</h2>
          <p className="prose">{summary}</p>
        </section>
      )}
      <Editor provider={provider} isEditable={false} />
      {cover && photos.length > 0 && (
        <section className="card">
          <h2>Photos</h2>
          <div className="photos">
            {photos.map((photo) => (
              <Photo key={photo} path={`${cover.id}/photos/${photo}?signature=${cover.signature}`} />
            ))}
          </div>
        </section>
      )}
    </article>
  )
}

function describe(error: unknown): string {
  const { code } = error as { code?: string }
  if (error instanceof TicketError && error.reason === 'damaged') return 'This link is incomplete. Ask for it again.'
  if (error instanceof TicketError || code === 'room-auth') return 'This link has ended. Ask for a new one.'
  console.warn(error)
  return 'The server cannot show this document. Try again later.'
}
