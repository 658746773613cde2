/** The content of the rooms that `record-stored.ts` writes and `stored.test.ts` expects. Recordings depend on it. */

export const roomName = 'minutes'

/** Keys of the store, with a value of each kind. */
export const keys = {
  text: 'größer 🙂',
  numbers: [0, -1, 1.5, 2 ** 53 - 1],
  nested: { yes: true, nothing: null, list: [{ a: 1 }] },
  bytes: Uint8Array.of(0, 1, 255),
  date: new Date(1_800_000_000_000),
  map: new Map([['a', new Set([1, 2])]]),
  // Larger than a page of LMDB.
  long: 'line\n'.repeat(2_000),
}

export const variables = { title: 'Minutes', 'todo/1': { done: false }, 'todo/2': { done: true } }

export const booking = { start: 1_000, end: 2_000, attributes: { topic: 'budget' } }

/** What only the recorder knows, in `stored-VERSION/facts.json`. */
export interface Facts {
  /** Of the peer in the open room. */
  readonly peerId: string
  /** The last fencing token that the open room has granted. */
  readonly token: number
  /** Of the private room of the same name. It protects nothing else. */
  readonly secret: string
}
