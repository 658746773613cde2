/** A guest in this process. As a browser has, it has WebRTC, its own socket and its own user. */
import WebSocket from 'ws'
import { visitOn } from '../src/guests/guest/visit.js'
import type { Visit } from '../src/guests/index.js'
import { guestPlatformWith } from '../src/node/platform.js'
import { loadWebRtc } from '../src/node/webrtc.js'
import { createPlatform } from '../src/signaling/client/platform.js'

export async function enterAsGuest(ticket: string, signaling: string): Promise<Visit> {
  const stored = new Map<string, string>()
  const platform = {
    ...guestPlatformWith(await loadWebRtc()),
    ...createPlatform({ createSocket: (url) => new WebSocket(url) as never }),
    storage: () => ({
      get length() {
        return stored.size
      },
      key: (index: number) => [...stored.keys()][index] ?? null,
      removeItem: (key: string) => stored.delete(key),
      getItem: (key: string) => stored.get(key) ?? null,
      setItem: (key: string, value: string) => stored.set(key, value),
    }),
  }
  return visitOn(platform, ticket, { signaling, iceServers: [], onWaiting: () => {}, onError: () => {} })
}

/** Resolves at the first value of the observable that passes the test. */
export function whenShown<T>(
  source: { subscribe(listener: (value: T) => void, options: { signal: AbortSignal }): unknown },
  test: (value: T) => boolean,
): Promise<void> {
  const ending = new AbortController()
  const shown = new Promise<void>((resolve) => {
    source.subscribe((value) => test(value) && resolve(), { signal: ending.signal })
  })
  return shown.finally(() => ending.abort())
}
