/** What a page has of a room without a worker. Calls and watches wait in these parts until there is a host. */
import type { MemberRecord } from '../../contract/messages.js'
import { PageDocuments } from '../documents/documents.js'
import { DocumentKeepers } from '../documents/keepers.js'
import { PageUnmerged } from '../unmerged.js'
import { PageVariables } from '../variables/page-variables.js'
import { RoomConnection } from './connection/connection.js'
import type { PagePlatform } from './platform.js'

export interface PeerParts {
  readonly connection: RoomConnection
  readonly variables: PageVariables
  readonly documents: PageDocuments
  readonly unmerged: PageUnmerged
}

export type PartsPlatform = Pick<PagePlatform, 'clock' | 'timelines' | 'randomAuthor' | 'documentCopies'>

interface Owner {
  readonly localName: string
  readonly hasDatabases: boolean
  readonly members: readonly MemberRecord[]
  warn(text: string): void
}

/** `owner` is asked only later, so its constructor may call this. */
export function createParts(platform: PartsPlatform, owner: Owner): PeerParts {
  const connection = new RoomConnection(platform.clock, platform.timelines)
  const warn = (text: string): void => owner.warn(text)
  return {
    connection,
    variables: new PageVariables(() => Math.floor(platform.clock.now().wall), platform.randomAuthor),
    documents: new PageDocuments(
      () => (owner.hasDatabases && platform.documentCopies?.(owner.localName)) || null,
      new DocumentKeepers(connection, () => owner.members, warn),
    ),
    unmerged: new PageUnmerged(connection, warn),
  }
}
