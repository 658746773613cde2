/** Chooses the storage and the cache of a page's mailbox. */
import type { MailboxGround, MailboxParts } from '../../client/page/mailbox.js'
import type { MailboxStorage } from '../../shared/mailbox.js'
import type { MarkStore } from '../../shared/unsent-marks.js'
import { BrowserMarks, noMarks } from '../saving/mark-store.js'
import { browserCache, noCache } from './cache.js'
import { httpStorage } from './http.js'
import { guarded } from './own-storage.js'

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

/** A room in memory and a process of Node keep no marks. */
export function marksOf({ platform, joining, localName }: MailboxParts['peer']): MarkStore {
  const simulated = platform.mailboxGround?.()
  if (joining.storage === 'memory') return noMarks
  if (simulated) return simulated.marks?.() ?? noMarks
  return platform.documentCopies ? new BrowserMarks(localName) : noMarks
}
