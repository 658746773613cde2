/** The forms of an invite link. An anchor is what follows the `#`, which a browser sends to no server. */
import { inviteOf } from './passes.js'
import { cleanSecret, isSecretOf } from './rooms.js'

/** The most places of a pasted text that are checked for a secret. Each check derives keys, and a wrapped link has a few. */
const placesMax = 500

/** True for the anchor of a hash router. */
export function isRoute(anchor: string): boolean {
  return /^!?\//.test(anchor)
}

/** True for a link of the starters up to 0.13.0, or an id of the app. 16 hex digits are more than `#face` or `#2027` has. */
export function isBare(anchor: string): boolean {
  return /^[\da-f]{16}/i.test(anchor)
}

/** Vue's hash router takes `#invite=…` for a path, and writes `#/invite=…`. */
export function isTakenForRoute(anchor: string): boolean {
  return /^\/invite(=|%3D)/i.test(anchor)
}

/**
 * The secret in an anchor, whole or not. Undefined if there is none. A route may have an `invite` of the app's own, so
 * behind other text it takes 16 hex digits.
 */
export function secretInAnchor(anchor: string): string | undefined {
  const found = /^\/?invite(?:=|%3D)(.*)/i.exec(anchor) ?? /(?:\W|%\w\w)invite(?:=|%3D)([\da-f]{16}.*)/i.exec(anchor)
  return found?.[1] ?? (isBare(anchor) ? anchor : undefined)
}

/** True for no anchor, and for a route without an invite. Any other anchor is the app's, or names a room. */
export function lacksInvite(anchor: string): boolean {
  return anchor === '' || (isRoute(anchor) && secretInAnchor(anchor) === undefined)
}

/** The page's address with that secret and its pass. A hash router's route stays, with its query and its own anchor. */
export function linkTo(secret: string, { hash, href }: Pick<URL, 'hash' | 'href'> = location): string {
  const [anchor, invite] = [hash.slice(1), inviteOf(secret)]
  if (!isRoute(anchor)) return new URL(`#invite=${invite}`, href).href
  const route = isTakenForRoute(anchor) ? '/' : anchor.replace(/([/?&#]|%\w\w)invite(=|%3D)[\da-f]{16}[^&#]*/gi, '')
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

/** That secret with the pass that follows it in the text. Undefined if there is none. */
export function inviteIn(text: string, secret: string): string | undefined {
  return new RegExp(`${secret}-[\\da-f]{32}`, 'i').exec(text)?.[0]
}

/**
 * The first secret of that name in any text, with its pass if it has one. A message may have words around a link, wrap it in another link, or break
 * it into quoted lines. A secret has a checksum, so each row of 40 hex digits can be tried.
 */
export async function secretInText(name: string, text: string): Promise<string | undefined> {
  let places = 0
  const plain = text.replace(/%2D/gi, '-').replace(/%(20|0[AD])|[^\da-z-]/gi, '')
  for (const [, digits = ''] of plain.replaceAll('-', '').matchAll(/(?=([\da-f]{40}))/gi)) {
    if (await isSecretOf(name, digits)) return (inviteIn(plain, digits) ?? digits).toLowerCase()
    if (++places === placesMax) break
  }
  return undefined
}
