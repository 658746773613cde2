/** An invitation as a link: the address of the room, with `pair=CODE` at the end of its fragment. */

export interface InvitationLink {
  /** `document`, `game` or `board`. */
  readonly page: string
  /** The fragment that names the room, with its `#`. Empty if the link names none. */
  readonly room: string
  /** With the text that follows the link, which `pairing.answer` ignores. */
  readonly code: string
}

/** Some mail programs escape the whole fragment. */
const codePattern = /(?:^#|&|%26)pair(?:=|%3D)(.*)$/s
const pagePattern = /https?:\/\/[^?#]*\/(document|game|board)(?:\.html)?(?:\?[^#]*)?(#.*)?$/s
/** What mail and chat programs put around and into a long link: white space, angle brackets and invisible characters. */
const wrapping = /[\s<>\p{Cf}]/gu

/** The link that invites to the room at `address`. It has no query, since the switches there are this page's own. */
export function writeInvitation(address: string, code: string): string {
  const { origin, pathname, hash } = new URL(address)
  return `${origin}${pathname}${hash ? `${hash}&` : '#'}pair=${code}`
}

/** Splits `location.hash`. `code` is null if the fragment has no invitation. */
export function splitFragment(fragment: string): { room: string; code: string | null } {
  const match = codePattern.exec(fragment)
  if (!match) return { room: fragment, code: null }
  return { room: fragment.slice(0, match.index), code: (match[1] ?? '').replace(/%[0-9a-f]{2}/gi, unescapeByte) }
}

/**
 * Reads a scanned or pasted text. Null if it has no link with an invitation. The link's host does not count, since two
 * devices may have loaded the demo from different addresses.
 */
export function readInvitation(text: string): InvitationLink | null {
  const [, page, fragment = ''] = pagePattern.exec(text.replace(wrapping, '')) ?? []
  const { room, code } = splitFragment(fragment)
  return page === undefined || code === null ? null : { page, room, code }
}

/** An address bar escapes the spaces and quote marks of a wrapped link. Unlike `decodeURIComponent`, this never throws. */
function unescapeByte(escaped: string): string {
  return String.fromCharCode(Number.parseInt(escaped.slice(1), 16))
}
