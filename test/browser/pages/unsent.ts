/** Visits of a room whose mailbox is in the page's memory, and a logout. */

import { peerOf } from '../../../src/client/entry-peer.js'
import { BrowserMarks } from '../../../src/client/page/stored/mark-store.js'
import type { WaitingWork } from '../../../src/contract/waiting-work.js'
import { forget, join, type Room } from '../../../src/index.js'
import { hasUnsentWork, mailbox, observeSaving } from '../../../src/mailbox/index.js'
import { replicate } from '../../../src/reducer/index.js'
import { mailboxName } from '../../../src/shared/life.js'
import { mailboxStore } from '../../../src/shared/unsent-marks.js'
import type { Copies } from './released-mailbox.js'

export interface Trip {
  readonly signaling: string
  readonly secret: string
  readonly copies: Copies
  /** The box takes no copy. */
  readonly isRefused?: boolean
}

const rules = { initial: 0, reduce: (sum: number, more: number) => sum + more }

const unsent = {
  room: undefined as unknown as Room,
  copies: {} as Copies,
  marks: new BrowserMarks('marks'),
  /** Resolves when another tab has taken this page's mark. */
  lost: Promise.resolve(),
  async enter({ signaling, secret, copies, isRefused }: Trip) {
    const storage = mailbox({
      list: async () => Object.keys(copies),
      get: async (_box, id) => copies[id] && new Uint8Array(copies[id]),
      async put(_box, id, bytes, replaces) {
        if (isRefused) throw new Error('the test refuses this copy')
        for (const old of replaces) delete copies[old]
        copies[id] = [...bytes]
      },
    })
    unsent.copies = copies
    unsent.room = await join('trip', { signaling, secret, mailbox: storage, linger: 0 })
  },
  forget,
  game: () => replicate(unsent.room, 'sum', rules),
  saving(): string {
    const { state, error } = observeSaving(unsent.room).current
    return error ? `${state}: ${error.message}` : state
  },
  match: () => unsent.room.barrier('match', { parties: 2, count: 'users', lasting: true, timeout: Infinity }),
  /** The numbers of writes and votes in the stored marks of waiting work. */
  async waiting(): Promise<number[]> {
    const resultOf = <T>(request: IDBRequest<T>) =>
      new Promise<T>((resolve) => request.addEventListener('success', () => resolve(request.result)))
    const database = await resultOf(indexedDB.open(mailboxName(peerOf(unsent.room).localName)))
    const marks: { waiting?: WaitingWork }[] = await resultOf(
      database.transaction(mailboxStore).objectStore(mailboxStore).getAll(),
    )
    database.close()
    return marks.flatMap(({ waiting }) => (waiting ? [waiting.writes.length, waiting.votes.length] : []))
  },
  /** Resolves with the answer of `hasUnsentWork`, and with what `forget` has done. */
  async logOut(secret: string): Promise<[boolean, string]> {
    const isUnsent = await hasUnsentWork('trip', { secret })
    return [isUnsent, await forget('trip', { secret, ifSaved: true }).then(() => 'deleted', String)]
  },
}

declare global {
  interface Window {
    unsent: typeof unsent
  }
}

window.unsent = unsent
