/** The way out for members whom the wrong person has shut out: this browser's copy becomes a room with a new secret. */
import { peerOf } from '../../client/entry-peer.js'
import type { JoinOptions } from '../../client/options.js'
import { createSecret, roomAddress } from '../../client/secret.js'
import type { AnyRoom } from '../any-room.js'
import { type Page, quietly } from '../page.js'
import { storeUser } from '../people/person.js'
import { keepText } from '../storage.js'
import { observeSummary } from '../summary.js'
import { type KnownRoom, remember } from './known-rooms.js'

/** Gets why the copy waits, or null. `error` may name a refusal of the server. */
export type OnWait = (why: 'offline' | 'noServer' | null, error?: Error) => void

interface Copying {
  /** The handle that has ended. It may have documents that are only in memory. */
  readonly ended?: AnyRoom
  readonly onwait: OnWait
}

/** `options` are those of the old room, which has ended in this page and stays on its disk. Resolves with the new secret. */
export async function copyRoom(
  page: Page,
  name: string,
  known: KnownRoom,
  options: JoinOptions<never>,
  { ended, onwait }: Copying,
): Promise<string> {
  async function join(more?: JoinOptions<never>): Promise<AnyRoom> {
    const room = await page.join<unknown, unknown>(name, { ...options, ...quietly, ...more })
    observeSummary(room).subscribe(({ cause, error }) => {
      if (!cause || cause === 'connecting') onwait(null)
      else if (globalThis.navigator?.onLine === false) onwait('offline')
      else if (cause === 'turnedAway') onwait('noServer', error)
      else onwait(cause === 'noServer' || cause === 'actionWaits' ? 'noServer' : null)
    })
    return room
  }
  const old = await join()
  const backup = await Promise.resolve(peerOf(old).mailbox?.whenAdopted())
    .then(() => old.export({ consistency: 'local' }))
    .finally(() => old.leave())
  const secret = await createSecret(name)
  const copy = await join({ secret, create: true })
  try {
    await copy.import(backup)
    for (const one of (ended && peerOf(ended).documents.mailbox?.all()) ?? [])
      await peerOf(copy).documents.merge(one.name, one.updates)
  } finally {
    await copy.leave()
  }
  storeUser(await roomAddress(name, secret), copy.user, keepText)
  remember(name, { secret, title: known.title, isOwn: true, openedAt: Date.now() })
  return secret
}
