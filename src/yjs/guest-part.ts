/**
 * The part of a visit for one document's name. A destroyed provider keeps it until its last edits are sent, and the
 * next provider of that name waits for its turn.
 */
import type { ComityError } from '../client/errors.js'
import { type Attaching, attachKey, type Part, type PartMessage, type PartPort } from '../guests/guest/part.js'

/** A provider, as its visit sees it. */
type Turn = Required<
  Pick<Part, 'linked' | 'unlinked' | 'stalled' | 'receive' | 'end' | 'hurry' | 'hidden' | 'isSending'>
>

const partsOf = new WeakMap<Attaching, Map<string, DocumentPart>>()

/** Attaches a provider, and throws, as the visit does. The name of a provider that only sends its last edits is free. */
export function takeTurn(visit: Attaching, name: string, create: (port: PartPort) => Turn): void {
  const parts = partsOf.get(visit) ?? new Map<string, DocumentPart>()
  partsOf.set(visit, parts)
  const known = parts.get(name)
  if (known?.isSending) known.add(create)
  else {
    const part = visit[attachKey](name, (port) => new DocumentPart(port, () => parts.delete(name)).add(create))
    parts.set(name, part)
  }
}

class DocumentPart implements Part {
  readonly #port: PartPort
  readonly #detached: () => void
  /** Only the first one speaks with the member. */
  #turns: readonly Turn[] = []
  #isLinked = false
  #end: ComityError | null = null

  constructor(port: PartPort, detached: () => void) {
    this.#port = port
    this.#detached = detached
  }

  get isSending(): boolean {
    return this.#end !== null || this.#turns.every(({ isSending }) => isSending)
  }

  add(create: (port: PartPort) => Turn): this {
    const turn = create({ ...this.#port, detach: () => this.#remove(turn) })
    const end = this.#end
    this.#turns = [...this.#turns, turn]
    if (end) queueMicrotask(() => this.end(end))
    return this
  }

  linked(): void {
    this.#isLinked = true
    this.#turns[0]?.linked()
  }

  unlinked(): void {
    this.#isLinked = false
    for (const turn of this.#turns) turn.unlinked()
  }

  stalled(isStalled: boolean): void {
    for (const turn of this.#turns) turn.stalled(isStalled)
  }

  receive(message: PartMessage): boolean {
    return this.#turns[0]?.receive(message) ?? true
  }

  hurry(): void {
    this.#turns[0]?.hurry()
    this.hidden()
  }

  hidden(): void {
    for (const turn of this.#turns) turn.hidden()
  }

  end(error: ComityError): void {
    this.#end = error
    for (const turn of this.#turns) turn.end(error)
    if (!this.#isLinked) this.unlinked()
  }

  #remove(turn: Turn): void {
    const wasFirst = turn === this.#turns[0]
    this.#turns = this.#turns.filter((other) => other !== turn)
    if (this.#turns.length === 0) {
      this.#detached()
      this.#port.detach()
    } else if (wasFirst && this.#isLinked) this.linked()
  }
}
