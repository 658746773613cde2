import type { Batch, Dot } from './batch.js'
import { apply, emptyReplica, join, type Replica, stateFor } from './replica.js'

/** A page that sets variables at one replica, like a page and its worker together. */
export class Writer {
  readonly author: string
  #number = 0

  constructor(author: string) {
    this.author = author
  }

  /** Sets all values in one batch, which replaces every version there. Null deletes. */
  set(replica: Replica, values: Readonly<Record<string, string | null>>, at: number): Batch {
    const updates = Object.entries(values).map(([name, value]) => {
      const shown = dotsOf(replica, name)
      const times = shown.map((dot) => (replica.versions.get(dot)?.at ?? 0) + 1)
      return { name, at: Math.max(at, ...times), value: value === null ? null : bytesOf(value), over: shown }
    })
    const batch = { author: this.author, number: this.#number + 1, after: [...replica.tips], updates }
    this.#number += updates.length
    apply(replica, batch)
    return batch
  }
}

export function dotsOf({ versions }: Replica, name: string): Dot[] {
  return [...versions].filter(([, version]) => version.name === name).map(([dot]) => dot)
}

/** The values of all versions of a variable, sorted. */
export function valuesOf({ versions }: Replica, name: string): string[] {
  const found = [...versions.values()].filter((version) => version.name === name)
  return found.map(({ value }) => new TextDecoder().decode(value)).sort()
}

function bytesOf(text: string): Uint8Array {
  return new TextEncoder().encode(text)
}

/** Joins the replicas in this order. */
export function joined(...replicas: readonly Replica[]): Replica {
  const result = emptyReplica()
  for (const replica of replicas) join(result, stateFor(replica, result.clock))
  return result
}

/**
 * The content of a replica in a form that can be compared: independent of the order in which it was
 * learned.
 */
export function contentOf({ clock, tips, versions }: Replica): unknown {
  const sorted = (entries: Iterable<readonly [string, unknown]>) => [...entries].sort(([a], [b]) => (a < b ? -1 : 1))
  return { clock: sorted(clock), tips: [...tips].sort(), versions: sorted(versions) }
}
