/**
 * All that the server does with Comity. Each document is one private room. The server introduces its members to each
 * other, keeps it on disk, grants its lock, and shows it to guests.
 */
import { randomUUID } from 'node:crypto'
import type { Server } from 'node:http'
import { join } from 'node:path'
import { createSecret, roomAddress } from 'comity'
import { guestAddress } from 'comity/guests'
import { type AuthorizeRequest, createSignalingServer, type ServedRoom } from 'comity/signaling'
import type { Doc } from 'yjs'
import { loginOf } from './logins.ts'
import { erasePhotos } from './photos.ts'
import {
  addDocument,
  barMember,
  beginDeletion,
  begunDeletions,
  type DocumentRecord,
  deletedDocuments,
  deleteMember,
  documentsOf,
  findDocument,
  finishDeletion,
  isMember,
  renameDocument,
  swapTicket,
} from './records.ts'
import { Refusal } from './refusals.ts'
import { dataFolder, origin, proxies, stun } from './settings.ts'
import type { Cover } from './shapes.ts'
import { isSame, signatureFor, signatureMs } from './signatures.ts'

export interface Rooms {
  /** Returns the new document's id. Refuses with `room-waits` if the server cannot store its room. */
  create(title: string, owner: string): Promise<string>
  rename(record: DocumentRecord, title: string): Promise<void>
  /** Resolves when the stored document lists the photo. The uploading page may have closed that document by now. */
  addPhoto(record: DocumentRecord, photo: string): Promise<void>
  /** Whether the stored document lists the photo now. Refuses with `room-waits` if its room does not open. */
  hasPhoto(record: DocumentRecord, photo: string): Promise<boolean>
  /** Deletes a document for good, with its room and its photos. */
  erase(record: DocumentRecord): Promise<void>
  /** Cuts off all pages of a user whose logins have ended, in about 4 s. A page with a newer login joins again. */
  cutOff(user: string): Promise<void>
  /** Resolves after about 4 s, when the user's pages are cut off. */
  remove(record: DocumentRecord, user: string): Promise<void>
  /** Whether such a call is under way. */
  isRemoving(record: DocumentRecord, user: string): boolean
  /** Makes the view-only link, unless there is one. Refuses with `room-waits` without a majority. */
  startLink(record: DocumentRecord): Promise<void>
  /** Ends the view-only link, and cuts its guests off. */
  endLink(record: DocumentRecord): Promise<void>
  close(): Promise<void>
}

/** How long a request waits for a room's majority, ms, so that the user gets an answer. */
const majorityMs = 15_000

/** Answers WebSockets at `/signal` of this HTTP server. */
export async function openRooms(http: Server): Promise<Rooms> {
  const server = await createSignalingServer({
    server: http,
    origins: [origin],
    trustProxy: proxies,
    stun,
    // An office has one address, and a socket for each open document.
    limits: { connectionsPerAddress: 512 },
    userOf: async (request) => (await loginOf(request))?.id ?? null,
    authorize,
    keep: {
      directory: join(dataFolder, 'rooms'),
      // Browsers have no vote, so the lock works whichever laptops are closed.
      voters: 'keepers',
      secretOf(address) {
        const record = findDocument('address', address)
        return record ? { name: record.id, secret: record.secret } : null
      },
      serve,
      // Links work without a majority. That is safe because only this server ends them.
      trustStoredTickets: true,
    },
  })
  const withRoom = <T>(address: string, work: (served: ServedRoom) => T | Promise<T>, create = false): Promise<T> =>
    server.withRoom(address, work, { create, signal: AbortSignal.timeout(majorityMs) })
  const removals = new Set<string>()

  async function erase({ id, address }: { id: string; address: string }): Promise<void> {
    beginDeletion(id)
    await server.deleteRoom(address)
    await erasePhotos(id)
    finishDeletion(id)
  }
  for (const record of begunDeletions()) await erase(record).catch(console.error)
  // A restore brings back each photo that any backup has had.
  for (const { id } of deletedDocuments()) await erasePhotos(id).catch(console.error)

  return {
    async create(title, owner) {
      const id = randomUUID()
      const secret = await createSecret(id)
      const address = await roomAddress(id, secret)
      addDocument({
        id,
        title,
        secret,
        owner,
        address,
        guestAddress: await guestAddress({ name: id, secret }),
        ticket: null,
      })
      // A page that founded the room would have its only vote at first.
      await withRoom(address, () => {}, true).catch(async (cause) => {
        await erase({ id, address })
        throw new Refusal('room-waits', { cause })
      })
      return id
    },
    async rename({ id, address, ticket }, title) {
      renameDocument(id, title)
      if (ticket) await withRoom(address, ({ guests }) => guests.refresh()).catch(console.warn)
    },
    addPhoto: ({ address }, photo) =>
      withRoom(address, async ({ document }) => {
        const { doc, flush } = await document<Doc>('content')
        doc.getArray('photos').push([photo])
        await flush()
      }),
    hasPhoto: ({ address }, photo) =>
      withRoom(address, async ({ document }) => {
        const { doc } = await document<Doc>('content')
        return doc.getArray('photos').toArray().includes(photo)
      }).catch((cause) => {
        throw new Refusal('room-waits', { cause })
      }),
    erase,
    async cutOff(user) {
      await Promise.all(documentsOf(user).map(({ address }) => server.removeUser(address, user)))
    },
    async remove({ id, address }, user) {
      // `authorize` has to refuse the user before the cut, or the user's page would come back.
      barMember(id, user)
      removals.add(`${id} ${user}`)
      await server.removeUser(address, user).finally(() => removals.delete(`${id} ${user}`))
      deleteMember(id, user)
    },
    isRemoving: ({ id }, user) => removals.has(`${id} ${user}`),
    async startLink({ id, address, ticket }) {
      if (ticket) return
      const made = await withRoom(address, ({ guests }) => guests.invite({ role: 'reader' })).catch((cause) => {
        throw new Refusal('room-waits', { cause })
      })
      swapTicket(id, null, made)
    },
    async endLink({ id, address, ticket }) {
      if (!ticket) return
      swapTicket(id, ticket, null)
      // `revoke` cuts guests off even if it then finds no majority, and `authorize` keeps them out.
      await withRoom(address, ({ guests }) => guests.revoke(ticket)).catch(console.warn)
    },
    close: () => server.close(),
  }
}

/** A member enters by its login. A guest needs the ticket in our records, so a ticket that a member has made is useless. */
async function authorize(request: AuthorizeRequest, address: string): Promise<boolean> {
  const visited = findDocument('guestAddress', address)
  if (visited) return isSame(request.token, visited.ticket)
  const user = await loginOf(request)
  const record = findDocument('address', address)
  return user !== null && record !== undefined && isMember(record.id, user.id)
}

/** Runs each time the server opens a room. A guest sees only what is shared here. */
async function serve({ name: id, room, guests, document, signal }: ServedRoom): Promise<void> {
  const cover = (): Cover => ({ id, title: findDocument('id', id)?.title ?? '', signature: signatureFor(id) })
  const renewal = setInterval(() => guests.refresh(), signatureMs / 3)
  signal.addEventListener('abort', () => clearInterval(renewal))

  guests.share('cover', { current: id, subscribe: () => () => {} }, { view: cover })
  guests.share('summary', room.store.observe('summary'), { view: (found) => found?.value ?? '' })
  guests.shareDocument('content', await document('content'))
}
