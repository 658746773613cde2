/** What a login uses of its page. The tests give each simulated tab its own. */
import type { JoinOptions } from '../../client/options.js'
import { type Account, askForAccount } from '../../mailbox/storage/account.js'
import type { Clock } from '../../shared/instant.js'
import { systemClock } from '../../shared/system-clock.js'
import { followRow, type Row, readRow, writeRow } from './row.js'

export interface LoginRequest {
  readonly url: string | URL
  /** The room's name. */
  readonly name: string
  /** The app's own option. */
  readonly token: JoinOptions['token'] | undefined
}

export interface LoginPage {
  readonly clock: Clock
  /** The window. */
  readonly events: Partial<Pick<EventTarget, 'addEventListener'>>
  /** Resolves with null if the browser has no login. */
  ask(): Promise<Account | null>
  readRow(): Row | undefined
  writeRow(row: Row): void
  /** Calls `look` when a tab has changed the row. */
  followRow(look: () => void): void
}

export function pageOf({ url, name, token }: LoginRequest): LoginPage {
  return {
    clock: systemClock,
    events: globalThis,
    ask: async () => askForAccount(url, name, await token?.()),
    readRow: () => readRow(name),
    writeRow: (row) => writeRow(name, row),
    followRow: (look) => followRow(name, look),
  }
}
