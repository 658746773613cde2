/**
 * The worker's entry. Runs the peers of all rooms of its page, each life with the browser's storage,
 * locks and channels.
 */

import { bridgeVersion, type Envelope, type LateScript, type WorkerNews } from '../contract/protocol.js'
import { randomText } from '../storage/identities.js'
import { whenDataLost } from '../storage/open.js'
import { LifeEndpoint } from './life-endpoint.js'
import { runScript } from './worker-code.js'
import { runLife } from './worker-life.js'
import { BrowserLocks } from './worker-locks.js'

const lives = new Map<number, LifeEndpoint>()
const tell = (news: WorkerNews): void => self.postMessage(news)

/** The page's first message begins a life. It sends none after the last one. */
function begin(life: number): LifeEndpoint {
  const endpoint = new LifeEndpoint(life, self as unknown as Worker)
  lives.set(life, endpoint)
  runLife(endpoint, () => lives.delete(life))
  return endpoint
}

function greet(): void {
  tell({ comity: 'hello', version: bridgeVersion })
  const lock = `comity:worker:${randomText()}`
  new BrowserLocks().hold(lock).then(
    () => tell({ comity: 'running', lock }),
    // A page without Web Locks hears why when it claims an identity.
    () => {},
  )
}

/** The page notices the end, and starts a worker that is whole. */
function giveUp(error: unknown): void {
  reportError(error)
  self.close()
}

whenDataLost((cause, database) => tell({ comity: 'data-loss', cause, database }))
self.addEventListener('message', ({ data }: MessageEvent<Partial<Envelope & LateScript> | null>) => {
  if (typeof data?.lateSource === 'string') runScript(data.lateSource).catch(giveUp)
  if (typeof data?.life !== 'number') return
  const endpoint = lives.get(data.life) ?? begin(data.life)
  endpoint.deliver(data.message)
})
// A policy may allow a worker from a Blob and no script from one. That has to show before a room depends on it.
runScript('').then(greet, () => tell({ comity: 'incomplete' }))
