/** The invitation in this page's own address. */
import { pageSuffix } from '../hosting.js'
import { type InvitationLink, splitFragment } from './link.js'

/** Returns the code in the address, or null, and removes it there: a reload or a copied link must not use it again. */
export function takeInvitation(): string | null {
  const { room, code } = splitFragment(location.hash)
  if (code !== null) history.replaceState(null, '', location.pathname + location.search + room)
  return code
}

/** Whether the invitation leads to the room of this page. */
export function leadsHere({ page, room }: InvitationLink): boolean {
  return location.pathname.replace(/\.html$/, '').endsWith(`/${page}`) && room === location.hash
}

/** Opens the invitation's page and room, at this page's own host. */
export function follow({ page, room, code }: InvitationLink): void {
  location.assign(`./${page}${pageSuffix}${room ? `${room}&` : '#'}pair=${code}`)
}
