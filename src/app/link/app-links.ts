/** The links and invites of an app on `roomsOf`. */
import { typeOf } from '../../client/arguments.js'
import { formatInvite, invitesIn, sampleInvite } from './invite.js'
import { secretInAnchor } from './links.js'

type Link = (invite: string) => string

/** Returns a function that checks each result of the app's. */
export function checkLink(link: unknown): Link {
  if (typeof link !== 'function') throw new TypeError(`options.link: expected a function, got ${typeOf(link)}`)
  function checked(invite: string, href: unknown): string {
    const text = href instanceof URL ? href.href : href
    if (typeof text === 'string' && text.includes('#') && text.indexOf(invite) > text.indexOf('#')) return text
    throw new TypeError("options.link: expected a link with the invite only after its '#', which no server gets")
  }
  let href: unknown = `#${sampleInvite}`
  try {
    href = link(sampleInvite)
  } catch {
    // The function may need a router that does not exist yet, or a page.
  }
  checked(sampleInvite, href)
  return (invite) => checked(invite, link(invite))
}

export function isAnchorOf(link: Link, anchor: string): boolean {
  try {
    return invitesIn(anchor).some((found) => {
      const invite = formatInvite(found)
      return anchor.replace(found.spelling, invite).startsWith(link(invite).replace(/^[^#]*#/, ''))
    })
  } catch {
    // Without the app's router its links are not known yet, and the digits have to do.
    return true
  }
}

export function checkInvite(invite: unknown): string {
  if (typeof invite !== 'string') throw new TypeError(`invite: expected a string, got ${typeOf(invite)}`)
  const anchor = invite.replace(/^#/, '')
  return secretInAnchor(anchor) ?? anchor
}
