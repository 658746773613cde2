/**
 * The page's side of photos on your server, for the routes of `starter/team/server`. Routes of your own need the same
 * checks:
 *
 * - Check the login and the membership for each request, and the `Origin` of an upload. Another site can send a request
 *   with your user's cookie.
 * - Count an upload's bytes as they come, and check the image again. `Content-Length` may be absent, and a sender can
 *   skip the page.
 * - Choose each id on the server, and accept only ids of that form, since an id becomes part of a path.
 * - Leave 200 MB of the disk free, and delete a half-written file. Rooms and accounts need that disk too.
 * - Send `X-Content-Type-Options: nosniff` and `Content-Security-Policy: default-src 'none'; sandbox`. A page with
 *   scripts can begin with the bytes of a GIF.
 */
import { pictureOf } from './picture.js'

const photosUrl = (album: string): string => `/api/documents/${album}/photos`

/**
 * Sends a photo for the document whose id is `album`. The server adds the photo's id to that document's array `photos`,
 * so the page may close the document meanwhile.
 */
export async function uploadPhoto(album: string, file: Blob): Promise<void> {
  // A closing tab would end the upload.
  const warn = (event: Event) => event.preventDefault()
  addEventListener('beforeunload', warn)
  try {
    const response = await fetch(photosUrl(album), { method: 'POST', body: await pictureOf(file) })
    // A proxy may give this answer too, with a page of its own.
    if (response.status === 413) throw new Error('the photo was not stored: too-large')
    if (!response.ok) throw new Error(`the photo was not stored: ${await response.text()}`)
  } finally {
    removeEventListener('beforeunload', warn)
  }
}

/** The `src` of a photo's `img`. Append `_small` to the id for a tile. A guest has no login, and gives its `signature`. */
export function photoUrl(album: string, id: string, signature?: string): string {
  return `${photosUrl(album)}/${encodeURIComponent(id)}${signature ? `?signature=${signature}` : ''}`
}
