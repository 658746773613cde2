import type { ShownVersion, VariablesEvent, VariablesWatch } from '../../contract/variables.js'
import type { Author, Dot } from '../../replica/batch.js'
import type { Replica } from '../../replica/replica.js'

/** Finds out what has changed since the last event of the page. */
export class VariablesFeed {
  readonly #names = new Set<string>()
  readonly #prefixes = new Set<string>()
  /** Prefixes for which the page has had no event yet. */
  #newPrefixes: string[] = []
  /** For each variable, the versions that the page knows. */
  readonly #told = new Map<string, string>()
  readonly #clock = new Map<Author, number>()
  #saved = 0

  watch(watch: VariablesWatch): void {
    if (watch.type === 'watch') {
      this.#names.add(watch.name)
      this.#told.delete(watch.name)
    } else if (!this.#prefixes.has(watch.prefix)) {
      this.#prefixes.add(watch.prefix)
      this.#newPrefixes.push(watch.prefix)
      for (const name of this.#told.keys()) if (name.startsWith(watch.prefix)) this.#told.delete(name)
    }
  }

  unwatch(watch: VariablesWatch): void {
    if (watch.type === 'watch') this.#names.delete(watch.name)
    else this.#prefixes.delete(watch.prefix)
    for (const name of watch.type === 'watch' ? [watch.name] : this.#told.keys())
      if (!this.#names.has(name) && !this.#isListed(name)) this.#told.delete(name)
  }

  /** Returns the next event, or null if nothing has changed. `advanced`: no other author has new updates. */
  next(replica: Replica, saved: number, advanced: Iterable<Author> | null = null): VariablesEvent | null {
    if (this.#names.size + this.#prefixes.size === 0 && saved === this.#saved) return null
    // Begins with the names that the page knows, since some may have no value any more.
    const shown = new Map<string, Dot[]>()
    for (const name of this.#names) shown.set(name, [])
    for (const name of this.#told.keys()) shown.set(name, [])
    const names = new Set<string>()
    let bytes = 0
    for (const [dot, { name, value }] of replica.versions) {
      names.add(name)
      bytes += name.length + value.byteLength
      const dots = shown.get(name)
      if (dots) dots.push(dot)
      else if (this.#isListed(name)) shown.set(name, [dot])
    }
    const versions: [string, ShownVersion[]][] = []
    for (const [name, dots] of shown)
      if (this.#isNew(name, dots.join())) versions.push([name, versionsAt(replica, dots)])
    const prefixes = this.#newPrefixes.filter((prefix) => this.#prefixes.has(prefix))
    this.#newPrefixes = []
    const clock: [Author, number][] = []
    for (const author of advanced ?? replica.clock.keys()) {
      const number = replica.clock.get(author)?.number ?? 0
      if (number <= (this.#clock.get(author) ?? 0)) continue
      this.#clock.set(author, number)
      clock.push([author, number])
    }
    if (versions.length + prefixes.length + clock.length === 0 && saved === this.#saved) return null
    this.#saved = saved
    return { versions, prefixes, clock, saved, size: { variables: names.size, bytes } }
  }

  #isListed(name: string): boolean {
    for (const prefix of this.#prefixes) if (name.startsWith(prefix)) return true
    return false
  }

  #isNew(name: string, dots: string): boolean {
    if (this.#told.get(name) === dots) return false
    if (dots === '' && !this.#names.has(name)) this.#told.delete(name)
    else this.#told.set(name, dots)
    return true
  }
}

function versionsAt({ versions }: Replica, dots: readonly Dot[]): ShownVersion[] {
  return dots.flatMap((dot) => {
    const version = versions.get(dot)
    return version ? [{ dot, ...version }] : []
  })
}
