/** Sends the saves that are due, also those of closed tabs and of records that no form shows. */
import { chunk } from '../bridge/chunk.js'
import type { Timer } from '../shared/instant.js'
import type { Side } from '../shared/three-text.js'
import type { Backend, Loaded } from './backend.js'
import { type Attempt, type Draft, landed, questionsOf, stateOf } from './draft.js'
import type { Drafts } from './drafts.js'
import { asError, isPassing, RecordError, statusOf } from './errors.js'
import { Listeners } from './listeners.js'
import { storedOf, withSecretsOf } from './secrets.js'
import { datesIn } from './spelling.js'
import { pauseAfter, type Surroundings, whenWoken } from './surroundings.js'
import type { RecordVersion } from './types.js'
import { differences, encode, isAlike, only, pick } from './values.js'

/** The most rounds of loading and saving in a row. A record that changes faster than that is tried again later. */
const roundsMax = 8

const loadMerge = /* @__PURE__ */ chunk('the code that merges', 'mergeDue', () => import('./merge.js'))

type Outcome = 'saved' | 'waiting' | 'conflict'

export class Sender {
  /** The backend has a change that this page has sent, or has found there. */
  readonly saved: Listeners<[key: string, version: RecordVersion]> = new Listeners()
  readonly #kind: string
  readonly #backend: Backend
  readonly #drafts: Drafts
  readonly #surroundings: Surroundings
  readonly #signal: AbortSignal
  /** The last failure of each record in this page. Its draft has only the message. */
  readonly #errors = new Map<string, Error>()
  readonly #underWay = new Set<string>()
  #timer: Timer | undefined
  #failures = 0

  constructor(kind: string, backend: Backend, drafts: Drafts, surroundings: Surroundings, signal: AbortSignal) {
    this.#kind = kind
    this.#backend = backend
    this.#drafts = drafts
    this.#surroundings = surroundings
    this.#signal = signal
    drafts.changed.add(() => this.#plan(), signal)
    whenWoken(surroundings, this.sendDue, signal)
    signal.addEventListener('abort', () => this.#timer?.cancel())
  }

  /** Call it when the backend may have come back. */
  readonly sendDue = (): void => {
    this.#failures = 0
    this.#sendDue()
  }

  /** Sends what is due of one record, after the person's press. Rejects if the save is refused. */
  send(key: string): Promise<Outcome> {
    return this.#send(key, this.#drafts.place?.state.current !== 'present')
  }

  /** Settles the question about a field, and goes on with the save. The draft tells of its failure. */
  async answer(key: string, field: string, side: Side): Promise<void> {
    const { answered } = await loadMerge()
    this.#drafts.update(key, (draft) => (field in questionsOf(draft) ? answered(draft, field, side) : draft))
    await this.send(key).catch(() => {})
  }

  errorOf(key: string, { fault }: Draft): Error | undefined {
    if (!fault) return undefined
    if (this.#errors.get(key)?.message !== fault.message)
      this.#errors.set(key, new RecordError('backend', fault.message))
    return this.#errors.get(key)
  }

  #due(): string[] {
    return this.#drafts.keys().filter((key) => !this.#underWay.has(key) && isDue(this.#drafts.get(key)))
  }

  #sendDue(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    // The draft tells of a refusal.
    if (!this.#signal.aborted) for (const key of this.#due()) this.#send(key, true).catch(() => {})
  }

  #plan(): void {
    if (this.#timer || this.#signal.aborted) return
    if (this.#due().length > 0)
      this.#timer = this.#surroundings.clock.after(pauseAfter(this.#failures++), () => this.#sendDue())
    else if (this.#underWay.size === 0) this.#failures = 0
  }

  /** `checksLogin`: the browser's cookie may be another person's by now. */
  async #send(key: string, checksLogin: boolean): Promise<Outcome> {
    this.#underWay.add(key)
    try {
      const { place } = this.#drafts
      if (checksLogin && place) {
        const isConfirmed = await place.confirm()
        const state = place.state.current === 'present' ? 'waiting' : 'login'
        if (!isConfirmed || state === 'login') return this.#fail(key, state, 'The server has not confirmed your login.')
      }
      return await this.#surroundings.exclusively(`comity:records/${this.#kind}/${key}`, () => this.#run(key))
    } finally {
      this.#underWay.delete(key)
      this.#plan()
    }
  }

  async #run(key: string): Promise<Outcome> {
    let stale: Stale = {}
    for (let round = 0; ; round++) {
      const draft = this.#drafts.get(key)
      if (draft && stateOf(draft) === 'conflict') return 'conflict'
      if (draft?.fault?.state === 'refused') throw this.errorOf(key, draft)
      if (!draft?.due) return 'saved'
      if (round === roundsMax) return this.#fail(key, 'waiting', 'The record keeps changing.')
      try {
        await this.#round(key, draft, stale)
      } catch (error) {
        // A backend refuses a column that it has dropped, or stumbles over it.
        if (stale.hasDropped && !stale.skipsDropped && (!isPassing(error) || statusOf(error) === 500)) {
          stale = { skipsDropped: true }
          continue
        }
        if (isPassing(error)) return this.#fail(key, statusOf(error) === 401 ? 'login' : 'waiting', error)
        // She may have mended the value and pressed Save again.
        const due = this.#drafts.get(key)?.due
        stale = {}
        if (due && !isAlike(due, draft.due)) continue
        this.#fail(key, 'refused', error)
        throw error
      }
    }
  }

  /** She can type, save again or discard during each wait, so each step reads the draft anew. */
  async #round(key: string, { id }: Draft, stale: Stale): Promise<void> {
    const drafts = this.#drafts
    const record = await this.#backend.load(id)
    if (!record) throw new RecordError('deleted', 'This record was deleted.')
    const merge = needsMerge(drafts.get(key), record) ? await loadMerge().catch(throwAsFetch) : undefined
    const stored = drafts.get(key)
    if (!stored?.due) return
    const before = withSecretsOf(record.values, stored)
    const rest = merge?.withoutApplied(before, record)
    if (rest) {
      if (stateOf(rest) !== 'conflict') this.saved.tell(key, record.version)
      return drafts.set(key, rest)
    }
    // A request can still arrive while the record has its version.
    const isOpen = (one: Attempt): boolean => one.version === record.version && !one.isRefused
    const now = { ...before, due: before.due ?? {}, sent: before.sent?.filter(isOpen) }
    // The status 409 also stands for refusals, as of a name that is taken.
    if (encode(stale.record) === encode(record)) {
      drafts.set(key, now)
      throw stale.error
    }
    const merged = merge?.mergeDue(now, record.values, Boolean(stale.skipsDropped))
    const { values = now.due, doubts = {}, hasDropped } = merged ?? {}
    if (Object.keys(doubts).length > 0) {
      const asked = pick(record.values, Object.keys(doubts))
      return drafts.set(key, { ...now, asked, doubts, beside: datesIn(record.values), fault: undefined })
    }

    const fields = Object.keys(values)
    const over = pick(record.values, fields)
    const attempt: Attempt = { version: record.version, over, mine: now.due, typed: now.typed, values }
    // Another tab may store the draft meanwhile, and lacks this page's secrets.
    const textOf = (one: Attempt): string => encode(storedOf({ ...now, sent: [one] }).sent)
    const text = textOf(attempt)
    const isIt = (one: Attempt): boolean => textOf(one) === text
    const isRepeated = now.sent?.some(isIt)
    if (!isRepeated) drafts.set(key, { ...now, sent: [...(now.sent ?? []), attempt] })
    let answer = record
    try {
      // With an earlier request under way, even a save of equal values matters: it uses up that version.
      const changed = differences(over, values)
      if (now.sent?.length || changed.length > 0)
        answer = await this.#backend.save(id, { ...record.values, ...only(values, changed) }, record.version)
    } catch (error) {
      const status = statusOf(error) ?? 500
      if (status === 409 || status === 412) {
        // An equal request before this one may have passed without an answer.
        const mark = (one: Attempt): Attempt => (isIt(one) && !isRepeated ? { ...one, isRefused: true } : one)
        drafts.update(key, (one) => ({ ...one, sent: one.sent?.map(mark) }))
        return void Object.assign(stale, { record, error })
      }
      stale.hasDropped = hasDropped
      if (status < 500 && !isRepeated)
        drafts.update(key, (one) => ({ ...one, sent: one.sent?.filter((sent) => !isIt(sent)) }))
      throw error
    }
    this.saved.tell(key, answer.version)
    drafts.update(key, (one) =>
      one.sent?.some(isIt) ? landed(withSecretsOf(record.values, one), attempt, fields, answer.values) : one,
    )
  }

  #fail(key: string, state: 'waiting' | 'login' | 'refused', thrown: unknown): 'waiting' {
    const error = asError(thrown)
    const fault = { state, message: error.message }
    this.#errors.set(key, error)
    this.#drafts.update(key, (draft) =>
      draft.due ? { ...draft, fault, ...(state === 'refused' && { due: undefined }) } : draft,
    )
    return 'waiting'
  }
}

/** What the last round has shown. */
interface Stale {
  /** The record whose version the backend has just refused, and that refusal. */
  record?: Loaded
  error?: unknown
  /** The failed request had a member that the record no longer has, so the next one leaves it out. */
  hasDropped?: boolean | undefined
  skipsDropped?: boolean
}

/** False if the record is as she has seen it, in all that concerns her changes. */
function needsMerge(draft: Draft | undefined, { values }: Loaded): boolean {
  if (!draft) return false
  const { base, due = {}, beside = datesIn(base), sent = [] } = withSecretsOf(values, draft)
  const seen = { ...(Object.keys(datesIn(due)).length > 0 && beside), ...only(base, Object.keys(due)) }
  const isOther = (field: string): boolean => field in seen !== field in values || !isAlike(seen[field], values[field])
  return sent.length > 0 || Object.keys({ ...seen, ...due }).some(isOther)
}

function isDue(draft: Draft | undefined): boolean {
  return Boolean(draft?.due && stateOf(draft) !== 'conflict')
}

/** Code that has not loaded is a failure of the network, so the save is tried again. */
function throwAsFetch({ message }: Error): never {
  throw new TypeError(message)
}
