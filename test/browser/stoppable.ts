/** Stops all processes of a Chromium without a word, as a phone does when it is locked. Not on Windows. */
import process from 'node:process'
import type { BrowserContext } from '@playwright/test'

export interface Stoppable {
  /** SIGSTOP: its pages get no event, and its sockets stay open and silent. Calls of Playwright wait meanwhile. */
  stop(): void
  /** SIGCONT. Call it before the context is closed. Does nothing if the browser runs or has ended. */
  wake(): void
  /** SIGKILL. Resolves when the context has closed. Its profile can then be opened again. */
  kill(): Promise<void>
}

/** `context` has a browser of its own, from `launchPersistentContext`. Rejects if its process is not found. */
export async function stoppable(context: BrowserContext): Promise<Stoppable> {
  const session = await context.browser()?.newBrowserCDPSession()
  const found = await session?.send('SystemInfo.getProcessInfo')
  const pid = found?.processInfo.find(({ type }) => type === 'browser')?.id
  if (!pid) throw new Error('stoppable: expected a context of Chromium')
  let isClosed = false
  const closed = new Promise<void>((resolve) =>
    context.once('close', () => {
      isClosed = true
      resolve()
    }),
  )
  const send = (signal: NodeJS.Signals): void => {
    // Playwright starts each browser as the leader of a new process group.
    if (!isClosed) process.kill(-pid, signal)
  }
  return {
    stop: () => send('SIGSTOP'),
    wake: () => send('SIGCONT'),
    kill() {
      send('SIGKILL')
      return closed
    },
  }
}
