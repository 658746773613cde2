/**
 * Blocks a WebKit page at a chosen moment of its worker. A worker's IndexedDB calls pass through its page's thread, so
 * a transaction that is open when the page blocks, even one that only reads, locks the database until the page runs again.
 */
import { randomUUID } from 'node:crypto'
import type { WebKitTab } from './webkit.js'

interface Stall {
  readonly begins: 'between transactions' | 'in a transaction'
  /**
   * The stall ends after this, ms, or as soon as the other tab has written and still holds `lock`. In a transaction it
   * also ends once that tab has lost its quorum.
   */
  readonly atMost: number
  readonly lock: string
}

interface Stalled {
  readonly hasWritten: boolean
  /** The statuses that the other tab's room has taken since the stall began. */
  readonly statuses: readonly string[]
}

/** Runs in the worker. Posts `now` at the next moment of the kind that its page asks for. */
function watchTransactions(): void {
  const channel = new BroadcastChannel('stall')
  let wanted: Stall['begins'] | null = null
  let open = 0
  channel.onmessage = ({ data }) => {
    if (data !== 'now') wanted = data
  }
  const reach = (moment: Stall['begins']): void => {
    if (moment !== wanted) return
    wanted = null
    channel.postMessage('now')
    // Stays in this moment for a second, by when the page has blocked.
    for (const since = performance.now(); performance.now() - since < 1_000;);
  }
  const begin = IDBDatabase.prototype.transaction
  IDBDatabase.prototype.transaction = function (...args) {
    const transaction = begin.apply(this, args)
    open += 1
    const end = (): void => {
      open -= 1
      if (open === 0) reach('between transactions')
    }
    for (const type of ['complete', 'abort']) transaction.addEventListener(type, end)
    if (transaction.objectStoreNames.contains('journal'))
      transaction.addEventListener('success', () => reach('in a transaction'), { capture: true })
    return transaction
  }
}

/** Call this before the tab joins. */
export async function prepareStall(tab: WebKitTab): Promise<void> {
  await tab.evaluate((prelude) => {
    window.kit.prelude = prelude
  }, `(${watchTransactions})()`)
}

/** Blocks `tab` while `other` writes the key `meanwhile`. The pages act by themselves: the driver reaches no tab while one is blocked. */
export async function stall(tab: WebKitTab, other: WebKitTab, how: Stall): Promise<Stalled> {
  const flag = `/flag/${randomUUID()}`
  await other.evaluate(
    (flag, lock) => {
      const { room } = window.kit
      const { channel, statuses } = Object.assign(window, {
        channel: new BroadcastChannel('stall'),
        statuses: [] as string[],
      })
      channel.onmessage = async ({ data }) => {
        if (data !== 'now') return
        room.addEventListener('statuschange', () => {
          statuses.push(room.status)
          if (room.status === 'no-quorum') void fetch(`${flag}/told`, { method: 'POST' })
        })
        // On a busy machine the takeover outlasts a lease, so the lock is `unsure` before it is `held` again.
        do await room.store.set('meanwhile', 'by the other tab')
        while (window.kit.lock(lock).state === 'unsure')
        if (window.kit.lock(lock).state === 'held') await fetch(flag, { method: 'POST' })
      }
    },
    flag,
    how.lock,
  )
  const hasWritten = await tab.evaluate(
    async (flag, { begins, atMost }) => {
      const channel = new BroadcastChannel('stall')
      channel.postMessage(begins)
      await new Promise((resolve) => channel.addEventListener('message', resolve))
      const isSet = (path: string): boolean => {
        const request = new XMLHttpRequest()
        request.open('GET', path, false)
        request.send()
        return request.responseText === 'true'
      }
      for (const since = performance.now(); performance.now() - since < atMost; window.kit.block(200)) {
        if (isSet(flag)) return true
        if (begins === 'in a transaction' && isSet(`${flag}/told`)) break
      }
      return false
    },
    flag,
    how,
  )
  return { hasWritten, statuses: await other.evaluate(() => (window as unknown as Stalled).statuses) }
}
