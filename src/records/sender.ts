/** Sends the saves that are due, also those of closed tabs and of records that no form shows. */
import { unlessAborted } from '../client/aborted.js'
import type { Timer } from '../shared/instant.js'
import type { Side } from '../shared/three-text.js'
import type { Backend, Loaded } from './backend.js'
import { Clearance } from './clearance.js'
import { type Draft, type Fault, oldAfter, questionsOf, stateOf } from './draft.js'
import type { Drafts } from './drafts.js'
import { RecordError } from './errors.js'
import { asError, isPassing, reasonOf, retryAfterOf, statusOf } from './failure.js'
import { isNewKey } from './ids.js'
import type { NewDrafts } from './new-drafts.js'
import { deleted, isDeletion, loadMerge, Rounds, type Stale } from './rounds.js'
import { savesSecret } from './secrets.js'
import { pauseAfter, type Surroundings, whenWoken } from './surroundings.js'
import type { SaveOutcome, Unconfirmed } from './types.js'
import { isAlike, only } from './values.js'

/** The most rounds of loading and saving in a row. A record that changes faster than that is tried again later. */
const roundsMax = 8

interface Parts {
  readonly backend: Backend
  readonly drafts: Drafts
  readonly newDrafts: NewDrafts
  readonly surroundings: Surroundings
  readonly signal: AbortSignal
}

export class Sender {
  readonly saved: Rounds['saved']
  readonly created: Rounds['created']
  readonly #kind: string
  readonly #parts: Parts
  readonly #drafts: Drafts
  readonly #clearance: Clearance
  readonly #rounds: Rounds
  /** The last failure of each record in this page. Its draft has only the message. */
  readonly #errors = new Map<string, Error>()
  /** For the key of each new record that this page has made, that of the record. */
  readonly #made = new Map<string, string>()
  readonly #underWay = new Set<string>()
  #timer: Timer | undefined
  #failures = 0

  constructor(kind: string, parts: Parts) {
    const { backend, drafts, surroundings, signal } = parts
    this.#kind = kind
    this.#parts = parts
    this.#drafts = drafts
    this.#clearance = new Clearance(drafts, surroundings, signal)
    this.#rounds = new Rounds(backend, drafts, this.#clearance)
    this.saved = this.#rounds.saved
    this.created = this.#rounds.created
    this.created.add((key, { id }) => this.#made.set(key, `${id}`), signal)
    drafts.changed.add(() => this.#plan(), signal)
    whenWoken(surroundings, this.sendDue, signal)
    signal.addEventListener('abort', () => this.#timer?.cancel())
  }

  /** Call it when the backend may have come back, or the login has changed. */
  readonly sendDue = (): void => {
    this.#failures = 0
    this.#sendDue()
  }

  /** She has begun a draft in this page. */
  noteBegun(key: string): void {
    this.#clearance.noteBegun(key)
  }

  /** Undefined unless a write is under way. It resolves with false if the backend refuses that write. */
  isOut(key: string): Promise<boolean> | undefined {
    return this.#rounds.out.get(key)
  }

  /** Stores and sends the draft of her press. Rejects if the save is refused. It promises only a save that is on the disk. */
  async send(key: string, draft: Draft): Promise<SaveOutcome> {
    const { drafts, signal } = this.#parts
    const over = new AbortController()
    let [isSaved, changed] = [false, (): void => {}]
    for (const news of [this.saved, this.created])
      news.add((one: string) => {
        isSaved ||= one === key
      }, over.signal)
    drafts.changed.add(() => changed(), over.signal)
    drafts.set(key, { ...draft, dueAt: this.#now, missingAt: undefined, isDeleted: undefined })
    this.#clearance.notePressed(key)
    try {
      const first = await this.#send(key)
      if (first !== 'waiting') return first
      for (;;) {
        const next = new Promise<void>((resolve) => {
          changed = resolve
        })
        const isStored = await drafts.flush(key)
        const outcome = this.#outcomeOf(key)
        if (outcome) return outcome === 'saved' && !isSaved ? 'discarded' : outcome
        if (isStored) return 'waiting'
        await unlessAborted(next, signal)
      }
    } finally {
      over.abort()
    }
  }

  /** Settles the question about a field, and goes on with the save. The draft tells of its failure. */
  async answer(key: string, field: string, side: Side): Promise<void> {
    const { answered } = await loadMerge()
    this.#drafts.update(key, (draft) =>
      field in questionsOf(draft) ? { ...answered(draft, field, side), dueAt: this.#now } : draft,
    )
    await this.#send(key).catch(() => {})
  }

  /** Her yes to a save that is unconfirmed. The draft tells of its failure. */
  async confirm(key: string): Promise<void> {
    const draft = this.#drafts.get(key)
    if (!draft?.unconfirmed) return
    if (draft.unconfirmed === 'unchecked') this.#clearance.allow(key)
    const sent = draft.unconfirmed === 'maybeCreated' ? undefined : draft.sent
    this.#drafts.set(key, { ...draft, sent, dueAt: this.#now, unconfirmed: undefined, fault: undefined })
    await this.#send(key).catch(() => {})
  }

  /** Gives the open questions the values of a newer record. Never rejects. */
  async follow(key: string, { values }: Loaded): Promise<void> {
    const { asked = {} } = this.#drafts.get(key) ?? {}
    if (isAlike(asked, only(values, Object.keys(asked)))) return
    const [merge, verdict] = await Promise.all([loadMerge().catch(() => {}), this.#clearance.verdict(key)])
    if (!merge || verdict === 'login') return
    this.#drafts.update(key, (draft) => merge.followed(draft, values))
    this.sendDue()
  }

  errorOf(key: string, { fault }: Draft): Error | undefined {
    if (!fault) return undefined
    const known = this.#errors.get(key)
    if (!known || reasonOf(known) !== fault.message) this.#errors.set(key, new RecordError('backend', fault.message))
    return this.#errors.get(key)
  }

  get #now(): number {
    return this.#parts.surroundings.clock.now().wall
  }

  /** Undefined while the save goes on by itself. Throws its refusal. */
  #outcomeOf(key: string): SaveOutcome | undefined {
    const draft = this.#drafts.get(key)
    if (this.#drafts.state === 'forgotten') return 'discarded'
    if (draft?.fault?.state === 'refused') throw this.errorOf(key, draft)
    if (draft && stateOf(draft) === 'conflict') return 'conflict'
    if (!draft?.due) return 'saved'
    return isDue(draft) ? undefined : 'conflict'
  }

  /** The saves that go on by themselves, each with the time from which it may. */
  #due(): [key: string, retryAt: number][] {
    return this.#drafts.keys().flatMap((key) => {
      const draft = this.#underWay.has(key) || this.#drafts.areClosed ? undefined : this.#drafts.get(key)
      return draft && isDue(draft) ? [[key, draft.fault?.retryAt ?? 0]] : []
    })
  }

  #sendDue(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    if (this.#parts.signal.aborted) return
    // The draft tells of a refusal.
    for (const [key, retryAt] of this.#due()) if (retryAt <= this.#now) this.#send(key, true).catch(() => {})
    this.#plan()
  }

  #plan(): void {
    if (this.#timer || this.#parts.signal.aborted) return
    if (this.#due().length > 0)
      this.#timer = this.#parts.surroundings.clock.after(pauseAfter(this.#failures++), () => this.#sendDue())
    else if (this.#underWay.size === 0) this.#failures = 0
  }

  /** `isRetry`: no person has asked for this try. */
  async #send(key: string, isRetry = false): Promise<SaveOutcome> {
    const { newDrafts, surroundings } = this.#parts
    this.#underWay.add(key)
    try {
      if (isRetry && isNewKey(key) && !(await newDrafts.maySend(key))) return 'waiting'
      // The banner promises a save as soon as it has failed.
      if (!isRetry) await this.#drafts.flush(key)
      const run = (): Promise<SaveOutcome> => this.#run(key, isRetry)
      const outcome = await surroundings.exclusively(`comity:records/${this.#kind}/${key}`, run)
      if (outcome === 'conflict') await this.#drafts.flush(key)
      // She may have pressed Save again while the record was made.
      const made = this.#made.get(key)
      return made ? await this.#send(made, isRetry) : outcome
    } finally {
      this.#underWay.delete(key)
      this.#plan()
    }
  }

  async #run(key: string, isRetry: boolean): Promise<SaveOutcome> {
    const drafts = this.#drafts
    let stale: Stale = {}
    for (let round = 0; ; round++) {
      const [outcome, draft] = [this.#outcomeOf(key), drafts.get(key)]
      if (outcome || !draft) return outcome ?? 'saved'
      // Another tab may have heard `Retry-After` while this one has waited for its turn.
      if ((draft.fault?.retryAt ?? 0) > this.#now) return 'waiting'
      if (isNewKey(key) && draft.sent?.length) return this.#ask(key, 'maybeCreated')
      if (this.#now - (draft.dueAt ?? this.#now) > oldAfter) return this.#ask(key, 'old')
      if (round === roundsMax) return this.#fail(key, 'waiting', 'The record keeps changing.')
      if (drafts.areClosed || (drafts.state === 'ended' && (await this.#clearance.verdict(key)) === 'login'))
        return this.#fail(key, 'login', noLogin)
      try {
        const stop = await (isNewKey(key) ? this.#rounds.create(key) : this.#rounds.update(key, draft, stale))
        if (stop === 'unchecked') return this.#ask(key, stop)
        if (stop) return this.#fail(key, stop === 'login' ? stop : 'waiting', noLogin)
      } catch (error) {
        // A backend refuses a column that it has dropped, or stumbles over it.
        if (stale.hasDropped && !stale.skipsDropped && (!isPassing(error) || statusOf(error) === 500)) {
          stale = { skipsDropped: true }
          continue
        }
        stale = {}
        if (isNewKey(key) && drafts.get(key)?.sent?.length && isPassing(error)) continue
        if (await this.#mayPass(key, error, isRetry)) return 'waiting'
        // She may have mended the value and pressed Save again.
        const due = drafts.get(key)?.due
        if (due && !isAlike(due, draft.due)) continue
        const isDeleted = isDeletion(error) && !isNewKey(key)
        this.#fail(key, 'refused', error)
        if (isDeleted) drafts.update(key, (one) => ({ ...one, isDeleted, missingAt: this.#now }))
        throw error
      }
    }
  }

  /** Stores the failure if the save has to be tried again. A backend without her login may redirect, refuse, or deny the record. */
  async #mayPass(key: string, error: unknown, isRetry: boolean): Promise<boolean> {
    const isOut = statusOf(error) === 401 || this.#drafts.state !== 'present'
    if (isOut) this.#clearance.distrust()
    // A network that is down would delay the news of that, so the login's answer comes by itself then.
    const verdict = this.#clearance.verdict(key)
    if (isPassing(error)) this.#fail(key, isOut ? 'login' : 'waiting', error, retryAfterOf(error, this.#now))
    else if ((await verdict) === 'login') this.#fail(key, 'login', noLogin)
    else if (isRetry && isDeletion(error)) {
      // The pause doubles, since only a proxy's denial ends.
      const pause = this.#now - (this.#drafts.get(key)?.missingAt ?? this.#now)
      this.#fail(key, 'waiting', deleted(), pause)
    } else return false
    return true
  }

  #ask(key: string, unconfirmed: Unconfirmed): SaveOutcome {
    this.#drafts.update(key, (draft) => (isDue(draft) ? { ...draft, unconfirmed } : draft))
    return this.#outcomeOf(key) ?? 'waiting'
  }

  /** `pause`: no page tries again for so long, ms. */
  #fail(key: string, state: Fault['state'], thrown: unknown, pause = 0): 'waiting' {
    const error = asError(thrown)
    const retryAt = pause ? this.#now + pause : undefined
    this.#errors.set(key, error)
    this.#drafts.update(key, (draft) => {
      const fault = { state, message: reasonOf(error), retryAt, mayHaveSecret: savesSecret(draft) || undefined }
      const unconfirmed = draft.unconfirmed === 'unchecked' ? undefined : draft.unconfirmed
      return draft.due ? { ...draft, fault, unconfirmed, ...(state === 'refused' && { due: undefined }) } : draft
    })
    return 'waiting'
  }
}

const noLogin = 'The server has not confirmed your login.'

/** A save that is `unchecked` goes out when the server confirms her login. */
function isDue(draft: Draft): boolean {
  return Boolean(draft.due) && stateOf(draft) !== 'conflict' && (draft.unconfirmed ?? 'unchecked') === 'unchecked'
}
