/** The script that the plugin puts into a built page. It asks for an invited person's copy, and dials, while the bundle loads (X16). */
import type { Ahead, SentList } from '../shared/ahead.js'

/** The name of a room, and its option `server`. */
export type Place = readonly [name: string, server: string]

/** The text of the script. `later` has the addresses of the chunks that any other visit needs at once. */
export function scriptOf(places: readonly Place[], later: readonly string[]): string {
  // A name may have `</script>`, and the page may declare no encoding.
  const escaped = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`
  const given = JSON.stringify([places, later]).replace(/[^ -;=-~]/g, escaped)
  return `(${String(begin)
    .replace(/\s*\n\s*/g, '\n')
    .replace(/ +/g, ' ')})(...${given})`
}

/**
 * Its text runs in the page, so it uses nothing of this file, and has no comments. It derives the names of K1 and X1,
 * sends the request of `firstList`, and dials as `dialAhead` does. An invite's check tells which place it is for.
 */
function begin(places: readonly Place[], later: readonly string[]): void {
  const page = globalThis as { comityAhead?: Ahead }
  if (page.comityAhead) return
  const sockets = new Map<string, WebSocket>()
  const [, seed = '', check, token] = /([\da-f]{32})([\da-f]{8})(?:-([\da-f]{32}))?/.exec(location.hash) ?? []
  const hex = (bytes: Uint8Array): string => [...bytes].map((byte) => byte.toString(16).padStart(2, '0')).join('')
  const derive = async (from: Uint8Array<ArrayBuffer>, purpose: string, name: string) => {
    const [salt, info] = [`comity ${purpose} 1`, name].map((text) => new TextEncoder().encode(text))
    const key = await crypto.subtle.importKey('raw', from, 'HKDF', false, ['deriveBits'])
    return new Uint8Array(await crypto.subtle.deriveBits({ name: 'HKDF', hash: 'SHA-256', salt, info }, key, 800))
  }
  const ask = async (): Promise<SentList | undefined> => {
    const bytes = Uint8Array.from(seed.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16))
    for (const [name, server] of seed ? places : []) {
      const keys = await derive(bytes, 'secret', name)
      if (hex(keys.slice(0, 4)) !== check) continue
      const box = hex((await derive(keys.slice(68), 'mailbox', name)).slice(0, 16))
      const { href } = new URL(server, document.baseURI)
      const socket = new WebSocket(href.replace(/^http/, 'ws'))
      const drop = (): unknown => sockets.get(socket.url) === socket && socket.close()
      sockets.set(socket.url, socket)
      socket.onmessage = drop
      setTimeout(drop, 5000)
      if (Object.keys(localStorage).some((key) => key.includes(seed))) break
      const url = `${href.replace(/^ws/, 'http')}${href.includes('?') ? '&' : '?'}comity-mailbox=1`
      const body = `${JSON.stringify({ type: 'list', room: hex(keys.slice(4, 20)), box, has: [], isFirst: true, token })}\n`
      const stop = new AbortController()
      const init = { method: 'POST', credentials: 'include', referrerPolicy: 'origin', signal: stop.signal } as const
      const response = fetch(url, { ...init, body })
      response.catch(() => {})
      return { url, body, response, stop }
    }
    return undefined
  }
  const list = ask().catch(() => undefined)
  page.comityAhead = { sockets, list }
  void list.then((sent) => {
    for (const href of sent ? [] : later)
      document.head.append(
        Object.assign(document.createElement('link'), { rel: 'modulepreload', crossOrigin: '', href }),
      )
  })
}
