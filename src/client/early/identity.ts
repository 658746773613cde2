/** The ids that the worker will give a page (L1), before that worker runs. Each call rejects in a browser that lists no databases. */
import type { Proposal } from '../../contract/protocol.js'
import { browserLocks } from '../../shared/browser-locks.js'
import { identityLockName } from '../../shared/life.js'
import { randomText } from '../../shared/random-text.js'
import { readIn, readUnsent } from '../../shared/read-unsent.js'
import { registryName } from '../../shared/registry-name.js'
import { recallIdentity } from '../page/life/identity.js'

/** As `StoredIdentity` of the worker's registry. */
interface Identity {
  readonly peerId: string
  readonly lastUsed: number
  readonly archivedWith?: number
}

/** For a first visit. Undefined if the browser has anything of the room, which may be later than the box's copy. */
export async function proposalFor(localName: string): Promise<Proposal | undefined> {
  const names = (await indexedDB.databases()).map(({ name = '' }) => name)
  if (names.some((name) => name.includes(localName))) return undefined
  const browserId = names.includes(registryName) ? await readBrowserId() : randomText()
  return browserId ? { peerId: randomText(), browserId } : undefined
}

/**
 * For a return. Undefined if the browser may have more than the box: unsent work, or what a tab has got from other pages
 * just now. So it is also undefined after a reload, and beside another tab of the room.
 */
export async function lastIdsOf(localName: string): Promise<Proposal | undefined> {
  if (recallIdentity(localName)) return undefined
  const range = IDBKeyRange.bound([localName, ''], [localName, '\uffff'])
  const [{ held = [] }, unsent, browserId, identities = []] = await Promise.all([
    browserLocks.query(),
    readUnsent(localName, registryName, Error),
    readBrowserId(),
    readIn<Identity[]>(registryName, 'identities', (store) => store.getAll(range)),
  ])
  if (unsent || held.some(({ name }) => name?.startsWith(identityLockName(localName, '')))) return undefined
  const [last] = identities
    .filter(({ archivedWith }) => archivedWith === undefined)
    .sort((a, b) => b.lastUsed - a.lastUsed)
  return browserId && last ? { peerId: last.peerId, browserId } : undefined
}

function readBrowserId(): Promise<string | undefined> {
  return readIn<string>(registryName, 'browser', (store) => store.get('id'))
}
