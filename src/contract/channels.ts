/** What a page and its worker tell each other about channels. */
import type { PeerId } from '../raft/entry.js'
import type { StreamEnd } from '../shared/channel.js'

/** The receivers of a message that is sent during a search. The worker finds their streams itself. */
export interface Sought {
  readonly name: string
  /** Null: each page that listens. */
  readonly to: readonly PeerId[] | null
}

export type ChannelNotice =
  /** The page uses channels, so its worker searches for the pages that listen. Answered by one `searched`. */
  | { readonly type: 'use' }
  /** `listening` is new each time that the page begins to listen to a channel. */
  | { readonly type: 'listen'; readonly listening: number; readonly name: string }
  | { readonly type: 'unlisten'; readonly listening: number }
  /** Answered by one `settled`, also after an `abort`. */
  | {
      readonly type: 'send'
      readonly message: number
      readonly streams: readonly number[] | Sought
      readonly body: Uint8Array
    }
  | { readonly type: 'abort'; readonly message: number }
  /** Answered by one `settled` that follows the streams of all peers in reach. It lists those peers, and this one. */
  | { readonly type: 'survey'; readonly message: number }
  /** The answer to each `message`, in their order. */
  | { readonly type: 'taken' }

export type ChannelNews =
  /** Another page listens to that channel. */
  | { readonly type: 'stream'; readonly stream: number; readonly name: string; readonly peerId: PeerId }
  | { readonly type: 'ended'; readonly stream: number; readonly reason: StreamEnd }
  | { readonly type: 'message'; readonly listening: number; readonly from: PeerId; readonly body: Uint8Array }
  /** `found`: the peers whose streams the worker has found for the message. */
  | {
      readonly type: 'settled'
      readonly message: number
      readonly delivered: readonly PeerId[]
      readonly found?: readonly PeerId[]
    }
  /** The page has the streams of all peers in reach. */
  | { readonly type: 'searched' }
