/** The messages on a document's channel. A receiver ignores types that it does not know. */

export interface Message {
  /**
   * - `update`: a Yjs update.
   * - `ask`: a state vector. `answer` has the update that it lacks, or `too-large` says that no message holds it.
   * - `hash`: the SHA-256 of the sender's snapshot.
   */
  readonly type: 'update' | 'ask' | 'answer' | 'too-large' | 'hash'
  readonly data: Uint8Array
  /** The same in a question and its answer, since all providers of a page hear each answer. Else 0. */
  readonly question: number
}

/** Throws `TypeError` for a value that no provider sends. */
export function checkMessage(value: unknown): Message {
  const { type, data, question } = (value ?? {}) as Partial<Message>
  if (typeof type === 'string' && ArrayBuffer.isView(data) && typeof question === 'number') return value as Message
  throw new TypeError('expected an object with type, data and question')
}
