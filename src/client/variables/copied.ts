/** The variables that a visit shows from the box's copy, until its worker has them (R4). */
import type { ShownVersion } from '../../contract/variables.js'
import type { Dot } from '../../replica/batch.js'
import type { UnsavedTask } from './unsaved.js'

/** How many updates of each author a replica has. */
export type Clock = ReadonlyMap<string, number>

export class CopiedVersions {
  /** What the copy has. Empty once the room is ready. */
  #offered: readonly ShownVersion[] = []
  /** The copy's clock, and the ids of its versions. They stay, since `ahead` can outlast the offer. */
  #copy = { clock: new Map() as Clock, dots: new Set<Dot>() }
  /** By variable, the shown versions that the worker lacks. */
  readonly ahead: Map<string, readonly ShownVersion[]> = new Map()
  /** The writes that wait for the worker to have what they replace, which would else return beside them. */
  readonly held: UnsavedTask[] = []
  readonly #clock: Clock

  /** `clock` has how many updates of each author the worker has. */
  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** True until the room is ready, if the copy has a variable. */
  get isOffered(): boolean {
    return this.#offered.length > 0
  }

  /** Takes the versions and the clock of a copy. An empty list ends the offer. */
  offer(versions: readonly ShownVersion[], clock: Clock): void {
    this.#offered = versions
    if (this.isOffered) this.#copy = { clock, dots: new Set(versions.map(({ dot }) => dot)) }
  }

  /** Whether the copy has seen that version and lacks it. The disk of a return can have such versions. */
  hasReplaced({ dot }: ShownVersion): boolean {
    return hasSeen(this.#copy.clock, dot) && !this.#copy.dots.has(dot)
  }

  /** The copy's versions of that variable. Empty if the worker has one of them, and so has the copy. */
  take(name: string): readonly ShownVersion[] {
    const versions = this.#offered.filter((one) => one.name === name)
    if (versions.length === 0 || versions.some(({ dot }) => hasSeen(this.#clock, dot))) return []
    this.ahead.set(name, versions)
    return versions
  }

  /** Forgets the versions of that variable that the worker has by now, and returns the others. */
  settle(name: string): readonly ShownVersion[] {
    const versions = this.ahead.get(name)?.filter(({ dot }) => !hasSeen(this.#clock, dot)) ?? []
    if (versions.length > 0) this.ahead.set(name, versions)
    else this.ahead.delete(name)
    return versions
  }

  /** True if that task has to wait. An author's tasks keep their order. */
  holds(task: UnsavedTask): boolean {
    const waits = task.updates.some(({ name, over }) => this.ahead.get(name)?.some(({ dot }) => over.includes(dot)))
    return (waits || this.held.length > 0) && this.held.push(task) > 0
  }
}

/** Whether that clock counts the update. */
export function hasSeen(clock: Clock, dot: Dot): boolean {
  const at = dot.lastIndexOf(':')
  return (clock.get(dot.slice(0, at)) ?? 0) >= Number(dot.slice(at + 1))
}
