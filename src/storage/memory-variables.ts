import {
  advance,
  type Exchanged,
  type KnownReplica,
  type StoredVersion,
  type VariableStorage,
  type Visitor,
} from './variables.js'

/**
 * Variables in memory, which end with this object. In tests it stands for the disk of a browser.
 */
export class MemoryVariables implements VariableStorage {
  #there: KnownReplica = { clock: new Map(), tips: new Set(), versions: new Map() }
  readonly #values = new Map<string, StoredVersion>()
  #print: number | null = null
  readonly #turns = new Map<string, number>()

  async exchange(visitor: Visitor): Promise<Exchanged | null> {
    if (this.#print !== null && this.#print === visitor.print()) return null
    const { next, print, missing } = visitor.meet(this.#there)
    for (const dot of this.#values.keys()) if (!next.versions.has(dot)) this.#values.delete(dot)
    for (const [dot, version] of next.versions) if (version) this.#values.set(dot, version)
    this.#there = {
      ...advance(this.#there, next),
      versions: new Map([...next.versions.keys()].map((dot) => [dot, null])),
    }
    this.#print = print
    const read = missing.flatMap((dot) => {
      const version = this.#values.get(dot)
      return version ? [[dot, version] as const] : []
    })
    return { next, read: new Map(read) }
  }

  async claimTurn(author: string, turn: number): Promise<boolean> {
    if ((this.#turns.get(author) ?? 0) !== turn) return false
    this.#turns.set(author, turn + 1)
    return true
  }

  /** Memory is never lost. */
  whenLost(): void {}

  close(): void {}
}
