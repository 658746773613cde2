/** Uploads belong to the tab, so they go on when the user leaves their document. */
import type { ReactNode } from 'react'
import { Button } from './action.tsx'
import { api } from './api.ts'
import { useNotes } from './notes.ts'

/** The id of each waiting photo's document, in the order of the uploads. */
export const uploading: string[] = []
const failures: string[] = []
let last: Promise<unknown> = Promise.resolve()
/** Makes `useNotes` read again. */
const tell = (): boolean => dispatchEvent(new StorageEvent('storage'))

addEventListener('beforeunload', (event) => uploading.length > 0 && event.preventDefault())

/** The server stores each file, and adds its id to the document. */
export function upload(id: string, files: Iterable<File>): void {
  for (const file of files) {
    uploading.push(id)
    last = last
      .then(() => api('POST', `/documents/${id}/photos`, file))
      .catch((error: Error) => failures.push(`${file.name} was not added. ${error.message}`))
      .then(() => uploading.shift() && tell())
  }
  tell()
}

export function UploadFailures(): ReactNode {
  const text = useNotes(() => failures.join('\n'))
  if (!text) return null
  return (
    <div className="row failures">
      <p role="alert">{text}</p>
      <Button label="Dismiss" onClick={() => failures.splice(0) && tell()} />
    </div>
  )
}
