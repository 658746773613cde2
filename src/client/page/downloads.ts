/** The chunks that a private room with signaling waits for. */
import { chunk } from '../../bridge/chunk.js'
import { loadSource, loadStart } from '../../bridge/client.js'

export const linking = 'the script that connects browsers'
export const loadNetwork = /* @__PURE__ */ chunk(linking, 'PageNetwork', () => import('./network/network.js'))
export const loadSeal = /* @__PURE__ */ chunk(linking, 'SignalSeal', () => import('../../network/signal-seal.js'))

/**
 * Begins those downloads. The small ones come first, so that signaling answers while the worker's code loads. The start
 * of the room reports a failure.
 */
export function prefetch(): void {
  for (const load of [loadStart, loadNetwork, loadSeal, loadSource]) load().catch(() => {})
}

/** The same beside a download that the page needs sooner. The worker's code is asked for a round trip later, since a host may mix its answers. */
export function prefetchBehind(): void {
  for (const loading of [loadNetwork(), loadSeal(), loadStart().then(loadSource)]) loading.catch(() => {})
}

/** The tries of `again`, and the pause between them, ms. They outlast the gap of a mobile line. */
const [triesMax, tryAgainAfter] = [5, 2_000]

/** For a room that the app has already, and that a broken download must not end. Rejects as the last try does. */
export async function again<T>(load: () => Promise<T>): Promise<T> {
  for (let tries = 1; tries < triesMax; tries++) {
    const loaded = await load().catch(() => new Promise<void>((resolve) => setTimeout(resolve, tryAgainAfter)))
    if (loaded) return loaded
  }
  return load()
}
