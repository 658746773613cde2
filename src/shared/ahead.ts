/** What a page has begun ahead of the code that needs it. The script of `comity/vite` writes it too (X16). */

export interface Ahead {
  /** By their URLs, the sockets to signaling servers that no room has taken yet. */
  readonly sockets: Map<string, WebSocket>
  /** The first list that the script has sent. It resolves with undefined if the script has found no reason to ask. */
  list?: Promise<SentList | undefined> | undefined
}

export interface SentList {
  readonly url: string
  readonly body: string
  readonly response: Promise<Response>
  readonly stop: AbortController
}

/** The script does nothing if it runs after this call. */
export function ahead(): Ahead {
  const page = globalThis as { comityAhead?: Ahead }
  page.comityAhead ??= { sockets: new Map() }
  return page.comityAhead
}
