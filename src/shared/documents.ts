/** What pages and keepers tell each other about the Yjs documents of a room, besides their content. */
import type { StorageReason } from './storage-fault.js'

/** Each keeper listens to this channel, so its streams show the keepers that store documents. */
export const keeperChannel = 'yjs/keeper'

/** The page waits for the keeper's stream of that document, or for a refusal on its channel. */
export interface OpenRequest {
  readonly type: 'open'
  readonly name: string
  readonly forFlush?: boolean
  /** Of the page's document. */
  readonly stateVector?: Uint8Array
  readonly hash?: Uint8Array
  /** Unless 0, it asks for what the page lacks of the stored copy. A `served` message with this number follows that. */
  readonly question?: number
}

export type KeeperRequest =
  | OpenRequest
  /** `answerTo` names the channel for the answers. */
  | { readonly type: 'export'; readonly answerTo: string }
  | { readonly type: 'import'; readonly answerTo: string; readonly document: KeptContent }

export interface KeptContent {
  readonly name: string
  /** Yjs updates. */
  readonly updates: readonly Uint8Array[]
}

/** Why a keeper does not store a document. `unkept`: it lacks the package `yjs`, and stores none. */
export type Refusal =
  | { readonly code: 'unkept' }
  | { readonly code: 'limit-exceeded'; readonly message: string; readonly limit: string; readonly value: number }
  | { readonly code: 'storage'; readonly message: string; readonly reason: StorageReason }
  | { readonly code: 'invalid-export'; readonly message: string }

/** Why a keeper does not store a document that it knows how to store. */
export type Fault = Extract<Refusal, { code: 'limit-exceeded' | 'storage' }>

/** An export is answered by one message for each document. The last answer to any request has no document. */
export interface KeeperAnswer {
  readonly document?: KeptContent
  /** For the console, if that document lacks edits: a sentence about the room, without its subject. */
  readonly warning?: string
  readonly refusal?: Refusal
}
