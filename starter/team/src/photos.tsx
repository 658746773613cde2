import { type ReactNode, useEffect, useRef, useState } from 'react'
import type { Doc } from 'yjs'
import { Button } from './action.tsx'
import { useNotes } from './notes.ts'
import { erasePhotos } from './photo-cache.ts'
import { upload, uploading } from './uploads.tsx'

/** The time until a photo that has failed is fetched again, ms: soon after a restart of the server. */
const retryMs = 5000

/** A member's photos. */
export function Photos({ id, doc }: { id: string; doc: Doc }): ReactNode {
  const photos = usePhotos(doc)
  const picker = useRef<HTMLInputElement>(null)
  const isBusy = useNotes(() => uploading.includes(id))
  const list = doc.getArray<string>('photos')
  const shown = useRef(photos)

  // The service worker would go on serving a photo that any member has taken out.
  useEffect(() => {
    for (const photo of shown.current)
      if (!photos.includes(photo)) erasePhotos(`${id}/photos/${photo}`).catch(console.warn)
    shown.current = photos
  })

  function pick(input: HTMLInputElement): void {
    upload(id, input.files ?? [])
    input.value = ''
  }

  function remove(photo: string): void {
    if (!confirm('Take this photo out of the document?')) return
    for (let index = list.length - 1; index >= 0; index--) if (list.get(index) === photo) list.delete(index)
  }

  useEffect(() => {
    const paste = (event: ClipboardEvent): void => {
      const data = event.clipboardData
      // Office programs put a picture of the copied text beside that text.
      if (!data?.files.length || (data.getData('text/plain') && data.getData('text/html'))) return
      event.preventDefault()
      upload(id, data.files)
    }
    addEventListener('paste', paste, true)
    return () => removeEventListener('paste', paste, true)
  })

  return (
    <section className="card">
      <div className="row">
        <h2>Photos</h2>
        <Button label={isBusy ? 'Uploading…' : 'Add photos'} onClick={() => picker.current?.click()} />
        <input
          ref={picker}
          type="file"
          accept="image/jpeg,image/png,image/gif,image/webp"
          multiple
          hidden
          onChange={({ target }) => pick(target)}
        />
      </div>
      <div className="photos">
        {photos.map((photo) => (
          <figure key={photo}>
            <Photo path={`${id}/photos/${photo}`} />
            <Button label="×" aria-label="Take the photo out" onClick={() => remove(photo)} />
          </figure>
        ))}
      </div>
    </section>
  )
}

/** The ids of a document's photos. A member can write any value there, so only what looks like an id is used. */
export function usePhotos(doc: Doc): string[] {
  const [values, setValues] = useState<unknown[]>([])
  useEffect(() => {
    const list = doc.getArray('photos')
    const update = (): void => setValues([...new Set(list.toArray())])
    list.observe(update)
    update()
    return () => list.unobserve(update)
  }, [doc])
  return values.filter((value): value is string => typeof value === 'string' && /^[\w-]+$/.test(value))
}

/** A photo's tile, by its path below `/api/documents`. A guest's new signature does not fetch it again. */
export function Photo({ path }: { path: string }): ReactNode {
  const [loaded, setLoaded] = useState<string>()
  const [attempt, setAttempt] = useState(0)
  return (
    <a href={`/api/documents/${path}`} target="_blank" rel="noreferrer">
      <img
        key={attempt}
        loading="lazy"
        src={`/api/documents/${(loaded ?? path).replace(/\?|$/, '_small$&')}`}
        alt={loaded ? 'Attached to this document' : 'This photo has not loaded yet'}
        onLoad={() => setLoaded(loaded ?? path)}
        onError={() => setTimeout(() => setAttempt(attempt + 1), retryMs)}
      />
    </a>
  )
}
