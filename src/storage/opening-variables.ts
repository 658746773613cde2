import type { StorageFault } from '../shared/storage-fault.js'
import type { Exchanged, VariableStorage, Visitor } from './variables.js'

/** Variables on a disk that is still being opened. Only exchanges wait for that. */
export class OpeningVariables implements VariableStorage {
  readonly #opening: Promise<VariableStorage>

  /** `opening` may reject with a `StorageFault`. Then each exchange rejects with it. */
  constructor(opening: Promise<VariableStorage>) {
    this.#opening = opening
    opening.catch(() => {})
  }

  async exchange(visitor: Visitor): Promise<Exchanged | null> {
    return (await this.#opening).exchange(visitor)
  }

  async claimTurn(author: string, turn: number): Promise<boolean> {
    return (await this.#opening).claimTurn(author, turn)
  }

  whenLost(tell: (fault: StorageFault) => void): void {
    this.#opening.then(
      (storage) => storage.whenLost(tell),
      () => {},
    )
  }

  close(): void {
    this.#opening.then(
      (storage) => storage.close(),
      () => {},
    )
  }
}
