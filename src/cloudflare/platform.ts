/** What this folder uses of Cloudflare's runtime, so that neither the package nor an app needs Cloudflare's types. */

/** The SQLite of a Durable Object. With a spent quota every statement may throw, also one that only reads. */
export interface ObjectStorage {
  readonly sql: {
    /** The bytes of the pages in use. */
    readonly databaseSize: number
    exec(query: string, ...values: unknown[]): { toArray(): unknown[] }
  }
  transactionSync<T>(run: () => T): T
}

/** A Durable Object, or the stub by which a Worker reaches it. */
export interface Fetcher {
  fetch(request: Request): Promise<Response>
}

export interface RuntimeSocket {
  binaryType: string
  accept(): void
  send(frame: string | Uint8Array): void
  close(code: number, reason: string): void
  addEventListener(type: 'message', listener: (event: { data: string | ArrayBuffer }) => void): void
  addEventListener(type: 'close', listener: (event: { code: number }) => void): void
  addEventListener(type: 'error', listener: () => void): void
}
