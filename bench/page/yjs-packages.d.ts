/** What the benchmark uses of `y-webrtc`: an import by `NodeNext` does not find its types. */
declare module 'y-webrtc' {
  import type { Doc } from 'yjs'

  export interface Connection {
    readonly peer: {
      getStats(tell: (error: Error | null, reports: readonly Readonly<Record<string, unknown>>[]) => void): void
    }
  }
  export interface ProviderOptions {
    readonly signaling: readonly string[]
    readonly peerOpts: { readonly config: RTCConfiguration }
  }
  export class WebrtcProvider {
    constructor(room: string, doc: Doc, options: ProviderOptions)
    /** Null at first. */
    readonly room: { readonly webrtcConns: ReadonlyMap<string, Connection> } | null
  }
}
