/** The two fragments that name a room in another way than the `#invite=SECRET` of `openRoom`. */
import { createSecret } from '../../src/index.js'

/** The name that the pages give to `openRoom`. All three share a room. */
export const appName = 'demo'

/** The secrets of all named rooms follow from this published one, so a name is all that a visitor needs. */
const published = { name: 'names', secret: '6f7979e624d2e2c197da8ac3de1949fca07d21ad' }

/** The NAME of `#NAME`. Null for a fragment that is, or may be a cut piece of, a private link. */
export function nameIn(fragment: string): string | null {
  const isOther = /^#?$|^#new$|^#(invite|room)(=|%3D|$)|(invite|secret)(=|%3D)|[\da-f]{16}/i.test(fragment)
  return isOther ? null : fragment.slice(1)
}

/** The invite link's fragment for the room of that name. It is the same in each browser. */
export async function inviteTo(name: string): Promise<string> {
  const secret = await createSecret(name, { from: published })
  return `#invite=${await createSecret(appName, { from: { name, secret } })}`
}

/** The room of `#room=NAME&secret=SECRET`, or null for another fragment. A missing part is one that `openRoom` refuses. */
export function privateRoomIn(fragment: string): { name: string; secret: string } | null {
  if (!/^#room(=|%3D)|secret(=|%3D)/i.test(fragment)) return null
  // Some mail programs escape the whole fragment.
  const fields = new URLSearchParams(fragment.slice(1).replace(/%3D/gi, '=').replace(/%26/g, '&'))
  return { name: fields.get('room') || appName, secret: fields.get('secret') || 'missing' }
}

/** Lets the links with `data-keeps-room` lead to the room of this page's address. */
export function keepRoomInLinks(): void {
  for (const link of document.querySelectorAll<HTMLAnchorElement>('a[data-keeps-room]')) {
    link.hash = location.hash
    link.dataset['keepsRoom'] = 'kept'
  }
}
