/** The forms of an invite link. An anchor is what follows the `#`, which a browser sends to no server. */
import { formatInvite, invitesIn, manyDigits } from './invite.js'
import { cleanSecret, isSecretOf, type KnownRoom } from './known-rooms.js'
import { inviteOf } from './passes.js'

/** True for the anchor of a hash router. */
export function isRoute(anchor: string): boolean {
  return /^!?\//.test(anchor)
}

/** True for a link of the starters up to 0.13.0, or an id of the app. */
export function isBare(anchor: string): boolean {
  return new RegExp(`^${manyDigits}`, 'i').test(anchor)
}

/** Vue's hash router takes `#invite=…` for a path, and writes `#/invite=…`. */
export function isTakenForRoute(anchor: string): boolean {
  return /^\/invite(=|%3D)/i.test(anchor)
}

/**
 * The secret in an anchor, whole or not. Undefined if there is none. A route may have an `invite` of the app's own, so
 * behind other text it takes many digits.
 */
export function secretInAnchor(anchor: string): string | undefined {
  const behindText = new RegExp(`(?:\\W|%\\w\\w)invite(?:=|%3D)(${manyDigits}.*)`, 'is')
  const found = /^\/?invite(?:=|%3D)(.*)/is.exec(anchor) ?? behindText.exec(anchor)
  return found?.[1] ?? (isBare(anchor) ? anchor : undefined)
}

/** True for no anchor, and for a route without an invite. Any other anchor is the app's, or names a room. */
export function lacksInvite(anchor: string): boolean {
  return anchor === '' || (isRoute(anchor) && secretInAnchor(anchor) === undefined)
}

/** As `inviteOf`. A room of the list has its pass at hand, which saves a search of the storage. */
export function inviteTo(room: string | KnownRoom): string {
  return typeof room === 'string' ? inviteOf(room) : formatInvite({ secret: room.secret, pass: room.passes?.[0] ?? '' })
}

/** The page's address with that secret and its pass. A hash router's route stays, with its query and its own anchor. */
export function linkTo(room: string | KnownRoom, { hash, href }: Pick<URL, 'hash' | 'href'> = location): string {
  const [anchor, invite] = [hash.slice(1), inviteTo(room)]
  if (!isRoute(anchor)) return new URL(`#invite=${invite}`, href).href
  const present = new RegExp(`([/?&#]|%\\w\\w)invite(=|%3D)${manyDigits}[^&#]*`, 'gi')
  const route = isTakenForRoute(anchor) ? '/' : anchor.replace(present, '')
  const [, path, query, inner] = /^([^?&#]*)[?&]?([^#]*)(.*)/.exec(route) ?? []
  return new URL(`#${path}?${query && `${query}&`}invite=${invite}${inner}`, href).href
}

/** The page's address if it has that secret of the app's. Any other address would lead a person into another room. */
export function addressWith(secret: string): string | undefined {
  const href = globalThis.location?.href
  return href?.toLowerCase().includes(cleanSecret(secret)) ? href : undefined
}

/** Some mail programs write `%23` for `#`. If `isLink` takes what follows, this loads the real link and returns true. */
export function loadDecoded(isLink: (anchor: string) => boolean): boolean {
  const [, base, anchor] = /^([^#]*)%23([^#]*)/.exec(location.href) ?? []
  if (!anchor || !lacksInvite(location.hash.slice(1)) || !isLink(anchor)) return false
  // A router may have read the wrong path already, so only a new load corrects it.
  location.replace(`${base}#${anchor}`)
  return true
}

/**
 * The first whole invite of that name in any text. A message may have words around a link, wrap it in another link, or
 * break it into quoted lines.
 */
export async function secretInText(name: string, text: string): Promise<string | undefined> {
  for (const invite of invitesIn(text))
    if (!invite.isCut && (await isSecretOf(name, invite.secret))) return formatInvite(invite)
  return undefined
}
