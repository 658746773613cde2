import { type ReactNode, useEffect, useRef, useState } from 'react'
import type { Doc } from 'yjs'
import { Button, useAction } from './action.tsx'
import { api } from './api.ts'

/** The time until a photo that has failed is fetched again, ms: soon after a restart of the server. */
const retryMs = 5000

/** A member's photos. The server stores each file, and then the document gets its id. */
export function Photos({ id, doc }: { id: string; doc: Doc }): ReactNode {
  const photos = usePhotos(doc)
  const picker = useRef<HTMLInputElement>(null)
  const { run, isBusy, alert } = useAction()
  const list = doc.getArray<string>('photos')

  async function upload(files: File[]): Promise<void> {
    const failures: string[] = []
    for (const file of files) {
      await api<{ id: string }>('POST', `/documents/${id}/photos`, file).then(
        (photo) => list.push([photo.id]),
        (error: Error) => failures.push(`${file.name} was not added. ${error.message}`),
      )
    }
    if (failures.length > 0) throw new Error(failures.join('\n'))
  }

  function pick(input: HTMLInputElement): void {
    run(() => upload([...(input.files ?? [])]))
    input.value = ''
  }

  function remove(photo: string): void {
    const index = list.toArray().indexOf(photo)
    if (index >= 0 && confirm('Take this photo out of the document?')) list.delete(index)
  }

  useEffect(() => {
    const paste = (event: ClipboardEvent): void => {
      const data = event.clipboardData
      // Office programs put a picture of the copied text beside that text.
      if (!data?.files.length || (data.getData('text/plain') && data.getData('text/html'))) return
      event.preventDefault()
      run(() => upload([...data.files]))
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
      {alert}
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

/** One photo, by its path below `/api/documents`. A loaded photo is not fetched again when a guest's pass changes. */
export function Photo({ path }: { path: string }): ReactNode {
  const [loaded, setLoaded] = useState<string>()
  const [attempt, setAttempt] = useState(0)
  return (
    <a href={`/api/documents/${path}`} target="_blank" rel="noreferrer">
      <img
        key={attempt}
        src={`/api/documents/${loaded ?? path}`}
        alt="Attached to this document"
        onLoad={() => setLoaded(loaded ?? path)}
        onError={() => setTimeout(() => setAttempt(attempt + 1), retryMs)}
      />
    </a>
  )
}
