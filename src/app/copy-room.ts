/** The way out for members whom the wrong person has shut out: this browser's copy becomes a room with a new secret. */
import { peerOf } from '../client/entry-peer.js'
import type { JoinOptions } from '../client/options.js'
import { createSecret, roomAddress } from '../client/secret.js'
import { type Page, quietly } from './page.js'
import { storeUser } from './person.js'
import { type KnownRoom, remember } from './rooms.js'
import { keepText } from './texts.js'

/** `options` are those of the old room, which has ended in this page and stays on its disk. Resolves with the new secret. */
export async function copyRoom(
  page: Page,
  name: string,
  known: KnownRoom,
  options: JoinOptions<never>,
): Promise<string> {
  const old = await page.join(name, { ...options, ...quietly })
  const backup = await Promise.resolve(peerOf(old).mailbox?.whenAdopted())
    .then(() => old.export({ consistency: 'local' }))
    .finally(() => old.leave())
  const secret = await createSecret(name)
  const copy = await page.join(name, { ...options, ...quietly, secret, create: true })
  await copy.import(backup).finally(() => copy.leave())
  storeUser(await roomAddress(name, secret), copy.user, keepText)
  remember(name, { secret, title: known.title, isOwn: true, openedAt: Date.now() })
  return secret
}
