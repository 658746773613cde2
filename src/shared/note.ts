/** The text of a note, which names a life that has ended in order (S11). Browsers and directories store it. */

interface Life {
  readonly peerId: string
  readonly incarnation: { readonly counter: number; readonly nonce: string }
}

export function noteOf({ peerId, incarnation: { counter, nonce } }: Life): string {
  return `${peerId} ${counter} ${nonce}`
}

/** Null for a text that `noteOf` does not return. */
export function lifeInNote(note: string): Life | null {
  const [, peerId, counter, nonce] = /^([!-~]{1,64}) (\d{1,15}) ([!-~]{1,64})$/.exec(note) ?? []
  return peerId && nonce ? { peerId, incarnation: { counter: Number(counter), nonce } } : null
}
