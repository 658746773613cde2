/** Text for the debug log and the inspector's report, which people paste into public places. */

/** The first characters of an id: enough to tell the peers or histories of one room apart. */
export function shortId(id: string): string {
  return id.slice(0, 6)
}

/**
 * Makes text one printable line without credentials. A URL keeps only its scheme and host, since
 * the rest may hold a token. Long hex numbers go: a private room's secret and address are such.
 */
export function logText(text: string): string {
  return text
    .replace(/(:\/\/)(?:[^\s/]*@)?([^\s/?]*)\S*/g, '$1$2')
    .replace(/[\da-f]{32,}-*/gi, '…')
    .replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, (char) => `\\u{${char.codePointAt(0)?.toString(16)}}`)
}
