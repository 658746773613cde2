import type { SessionId } from '../../machine/command.js'
import type { Outcome } from '../../machine/outcome.js'
import type { FenceCheck } from '../../machine/store/command.js'
import type { World } from '../doubles/world.js'
import type { Kept, TrueChange } from './changes.js'
import type { Caller, Step } from './steps.js'

/** How long a retry is reserved for busy pages, ms. Not imported, so that a wrong value shows. */
const reservedFor = 10_000
/** How long a page counts as busy after the end of its task, ms. Not imported either. */
const betweenTasks = 1_000

interface Task extends Kept {
  readonly key: string
  /** The tries that have failed or crashed. */
  failures: number
  terms: { readonly prefix: string; readonly tries: number; readonly delay: number }
  holder: (Caller & { readonly token: number; isStarted: boolean }) | null
  /** The sessions that have failed it, the latest last. */
  failedIn: SessionId[]
  /** `token` is 0 during the delay. After it, only the sessions of `failedIn` have to wait. */
  pause: { readonly until: number; readonly token: number } | null
}

const usualTerms = { prefix: '', tries: 5, delay: 1_000 }

type Waiter = Caller & { readonly prefix: string }
type Taken = Extract<Outcome, { type: 'queue.taken' }>

/**
 * A model of queues. The oldest free task goes to the waiter with the fewest tasks, and no request
 * waits while a task is free for it. A task is dead-lettered only after pages have started it as
 * often as its terms allow, and have failed or crashed each time.
 */
export class QueueChecker {
  readonly #world: World
  /** Every key of the store, since any prefix can be a queue. */
  readonly #tasks = new Map<string, Task>()
  /** The oldest first. */
  #waiters: Waiter[] = []
  /** The holds that ended by a change of their key, by token. True if the holder deleted the key. */
  readonly #changed = new Map<number, boolean>()
  /** The holders whose task has ended, and that have not asked for the next one. */
  #finished: { key: string; holder: NonNullable<Task['holder']>; until: number }[] = []
  #token = 0

  constructor(world: World) {
    this.#world = world
  }

  /** Whether the session has the task under this token. */
  passes({ name, token }: FenceCheck, session: SessionId): boolean {
    const holder = this.#tasks.get(name)?.holder
    return holder?.token === token && holder.session === session
  }

  /** Whether a page may read `held`. A write of the key does not wait for the holder, like `steal`. */
  mayBeHeld({ name, token }: FenceCheck): boolean {
    return this.#tasks.get(name)?.holder?.token === token || this.#changed.has(token)
  }

  /** Whether the holder of this token deleted the task while it had it. */
  wasDone(token: number): boolean {
    return this.#changed.get(token) === true
  }

  /** `version` is that of the machine. Below 4 each handout is a try. */
  applied(step: Step, version: number): void {
    const answers = new Map<string, Taken>()
    for (const [id, outcome] of step.answers) if (outcome.type === 'queue.taken') answers.set(id, outcome)
    // Deadlines come before the instruction of the entry (C1).
    this.#endPauses(answers, step)
    const changed = step.changes.flatMap(({ key }) => this.#tasks.get(key) ?? [])
    for (const change of step.changes) this.#stored(change, step)
    for (const { key, holder, terms } of changed) {
      if (!holder?.isStarted || !step.isOpen(holder.session)) continue
      if ([...this.#tasks.keys()].some((other) => other.startsWith(terms.prefix)))
        this.#finished.push({ key, holder, until: step.time + betweenTasks })
    }
    for (const task of this.#tasks.values()) {
      if (!task.holder || !step.ends(task.holder)) continue
      this.#free(task, version < 4 || (task.holder.isStarted && !step.isVoluntary))
    }
    this.#waiters = this.#waiters.filter((waiter) => !step.ends(waiter))
    if (step.call) this.#called(step.call, step.time)
    this.#handOut(answers, step)
    for (const [id, { key }] of answers) this.#convict(`${id} got ${key} in entry ${step.index}, out of turn`)
  }

  #endPauses(answers: Map<string, Taken>, step: Step): void {
    const { time } = step
    this.#finished = this.#finished.filter(({ until }) => until > time)
    const tasks = [...this.#tasks.values()]
    if (!tasks.some(({ pause }) => pause)) return
    const due = tasks.flatMap((task) => (task.pause && task.pause.until <= time ? [{ task, ...task.pause }] : []))
    if (due.length === 0) return
    // First to the waiters that have not failed them.
    for (const { task } of due) task.pause = { until: time, token: 1 }
    this.#handOut(answers, step)
    for (const { task, token: before } of due) {
      if (task.holder) continue
      const tokens = [...tasks, ...this.#finished].map(({ key, holder }) =>
        holder && key.startsWith(task.terms.prefix) && !task.failedIn.includes(holder.session) ? holder.token : 0,
      )
      const token = Math.max(...tokens)
      task.pause = token > before ? { until: time + reservedFor, token } : null
    }
    this.#handOut(answers, step)
  }

  #free(task: Task, hasFailed: boolean): void {
    task.holder = null
    if (hasFailed) task.failures += 1
    this.#world.coverage.hit(isDead(task) ? 'task rests' : 'task free again')
  }

  #stored({ key, now }: TrueChange, step: Step): void {
    const holder = this.#tasks.get(key)?.holder
    if (holder) {
      this.#changed.set(holder.token, !now && step.call?.caller.session === holder.session)
      if (!step.ends(holder)) this.#convict(`entry ${step.index} changed ${key}, and ${holder.id} keeps the task`)
    }
    if (now)
      this.#tasks.set(key, { ...now, key, failures: 0, terms: usualTerms, holder: null, failedIn: [], pause: null })
    else this.#tasks.delete(key)
  }

  #called({ caller, command }: NonNullable<Step['call']>, time: number): void {
    if (command.type === 'queue.take') {
      const { prefix } = command
      this.#waiters.push({ ...caller, prefix })
      this.#finished = this.#finished.filter(
        ({ key, holder }) => holder.session !== caller.session || !key.startsWith(prefix),
      )
    }
    for (const task of this.#tasks.values()) {
      if (command.type === 'queue.retry') {
        const isMeant = task.key.startsWith(command.prefix) && (command.key ?? task.key) === task.key
        if (isMeant && isDead(task)) Object.assign(task, { failures: 0, failedIn: [] })
      }
      if (!('request' in command) || task.holder?.id !== `${caller.session}/${command.request}`) continue
      if (command.type === 'queue.start') {
        task.holder.isStarted = true
        task.terms = command
      } else if (command.type === 'queue.fail') {
        const until = time + (command.after ?? task.terms.delay * 2 ** task.failures)
        task.failedIn = [...task.failedIn.filter((session) => session !== caller.session), caller.session]
        this.#free(task, true)
        if (!isDead(task)) task.pause = { until, token: 0 }
      }
    }
  }

  /** Finds the waiter of each free task, and removes its answer from `answers`. */
  #handOut(answers: Map<string, Taken>, step: Step): void {
    if (this.#waiters.length === 0) return
    const free = [...this.#tasks.values()].filter((task) => !task.holder && !isDead(task) && task.pause?.token !== 0)
    for (const task of free.sort((a, b) => a.revision - b.revision || (a.key < b.key ? -1 : 1))) {
      const rank = ({ session }: Waiter) => task.failedIn.indexOf(session)
      const [waiter] = this.#waiters
        .filter((one) => task.key.startsWith(one.prefix) && (!task.pause || rank(one) < 0))
        .sort((a, b) => rank(a) - rank(b) || this.#loadOf(a) - this.#loadOf(b))
      if (!waiter) continue
      const answer = answers.get(waiter.id)
      answers.delete(waiter.id)
      if (answer?.key === task.key) this.#taken(task, waiter, answer)
      else this.#convict(`${task.key} is free for ${waiter.id} in entry ${step.index}, which got ${answer?.key}`)
    }
  }

  #taken(task: Task, waiter: Waiter, { key, value, tries, token }: Taken): void {
    const { id } = waiter
    task.holder = { ...waiter, token, isStarted: false }
    task.pause = null
    this.#waiters = this.#waiters.filter((other) => other !== waiter)
    if (tries !== task.failures + 1) this.#convict(`try ${task.failures + 1} of ${key} was counted as ${tries}`)
    if (value.join() !== task.value.join()) this.#convict(`${id} got another value than ${key} has`)
    if (token <= this.#token) this.#convict(`the token of ${key} did not rise: ${token}`)
    this.#token = token
  }

  #loadOf({ session }: Caller): number {
    return [...this.#tasks.values()].filter(({ holder }) => holder?.session === session).length
  }

  #convict(sentence: string): void {
    this.#world.convict('queue', sentence)
  }
}

function isDead({ holder, failures, terms }: Task): boolean {
  return !holder && failures >= terms.tries
}
