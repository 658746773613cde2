/** The variables that a first visit shows from the box's copy, until its worker has them (R4). */
import type { ShownVersion } from '../../contract/variables.js'
import type { Dot } from '../../replica/batch.js'
import type { UnsavedTask } from './unsaved.js'

export class CopiedVersions {
  /** What the copy has. Empty once the room is ready. */
  offered: readonly ShownVersion[] = []
  /** By variable, the shown versions that the worker lacks. */
  readonly ahead: Map<string, readonly ShownVersion[]> = new Map()
  /** The writes that wait for the worker to have what they replace, which would else return beside them. */
  readonly held: UnsavedTask[] = []
  readonly #clock: ReadonlyMap<string, number>

  /** `clock` has how many updates of each author the worker has. */
  constructor(clock: ReadonlyMap<string, number>) {
    this.#clock = clock
  }

  /** The copy's versions of that variable. Empty if the worker has one of them, and so has the copy. */
  take(name: string): readonly ShownVersion[] {
    const versions = this.offered.filter((one) => one.name === name)
    if (versions.length === 0 || versions.some(({ dot }) => this.#hasSeen(dot))) return []
    this.ahead.set(name, versions)
    return versions
  }

  /** Forgets the versions of that variable that the worker has by now, and returns the others. */
  settle(name: string): readonly ShownVersion[] {
    const versions = this.ahead.get(name)?.filter(({ dot }) => !this.#hasSeen(dot)) ?? []
    if (versions.length > 0) this.ahead.set(name, versions)
    else this.ahead.delete(name)
    return versions
  }

  /** True if that task has to wait. An author's tasks keep their order. */
  holds(task: UnsavedTask): boolean {
    const waits = task.updates.some(({ name, over }) => this.ahead.get(name)?.some(({ dot }) => over.includes(dot)))
    return (waits || this.held.length > 0) && this.held.push(task) > 0
  }

  #hasSeen(dot: Dot): boolean {
    const at = dot.lastIndexOf(':')
    return (this.#clock.get(dot.slice(0, at)) ?? 0) >= Number(dot.slice(at + 1))
  }
}
