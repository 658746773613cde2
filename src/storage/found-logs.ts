/** Finds the logs of a site by the names of their databases, for a browser that has lost its registry. */
import { IndexedDbStorage } from './indexeddb.js'

export interface FoundLog {
  /** The room's local name. */
  readonly room: string
  readonly peerId: string
  readonly roomId: string
}

/** Leaves out logs that are empty or cannot be read. Finds none in a browser that does not list its databases. */
export async function findLogs(): Promise<FoundLog[]> {
  const logs: FoundLog[] = []
  for (const { name = '' } of (await indexedDB.databases?.().catch(() => null)) ?? []) {
    const [, room, peerId] = /^comity:(.+):([\w-]{22})$/s.exec(name) ?? []
    if (!room || !peerId) continue
    const found = await IndexedDbStorage.remains(name).catch(() => null)
    if (found?.lineage && found.lastIndex > 0) logs.push({ room, peerId, roomId: found.lineage.roomId })
  }
  return logs
}
