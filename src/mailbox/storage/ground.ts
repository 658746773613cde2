/** Chooses the storage and the cache of a page's mailbox. */
import type { MailboxGround, MailboxParts } from '../../client/page/mailbox.js'
import type { MailboxStorage } from '../../shared/mailbox.js'
import { browserCache, noCache } from './cache.js'
import { httpStorage } from './http.js'
import { guarded } from './own-storage.js'
import { isServerDown } from './server-down.js'

/** `onProgress` gets the bytes of a download from a server. */
export function groundOf(
  peer: MailboxParts['peer'],
  where: string | MailboxStorage,
  onProgress: (loaded: number, total: number) => void,
): MailboxGround {
  const { platform, connection, joining } = peer
  const simulated = platform.mailboxGround?.()
  const disk = simulated?.cache ?? (platform.documentCopies ? browserCache(peer.localName) : noCache)
  const cache = joining.storage === 'memory' ? noCache : disk
  const url = typeof where === 'string' ? (simulated?.storage ?? where) : where
  const address = joining.keys?.address ?? joining.room
  let copyBytes = Number.POSITIVE_INFINITY
  const onLimit = (bytes: number): void => {
    copyBytes = bytes
  }
  const ofServer = (url: string): MailboxStorage =>
    httpStorage({
      url,
      address,
      onProgress,
      onLimit,
      // A later `join` may bring another function, and a replaced link the first one.
      get token() {
        return peer.joining.token
      },
    })
  return {
    listsAtOnce: typeof where === 'string',
    copyBytes: () => copyBytes,
    storage: typeof url === 'string' ? ofServer(url) : guarded(url, connection.clock, url !== where),
    // After its end the room may have been deleted by `forget()`.
    cache: { read: cache.read, write: async (copies) => (connection.ended ? undefined : cache.write(copies)) },
    isOffline: simulated?.isOffline ?? (() => globalThis.navigator?.onLine === false),
    outside: simulated?.outside ?? ((work) => work),
  }
}

/** Asks whether the page's first signaling server is down (X15). */
export function serverProbeOf({ platform, joining }: MailboxParts['peer']): () => Promise<boolean> {
  const [url] = joining.urls
  return platform.mailboxGround?.().isServerDown ?? (async () => url !== undefined && isServerDown(url))
}
