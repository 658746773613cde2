/** One round of a save: it loads, merges and writes a record, or makes a new one. */
import { chunk } from '../bridge/chunk.js'
import type { Backend, Loaded } from './backend.js'
import type { Clearance, Verdict } from './clearance.js'
import { type Attempt, type Draft, landed, mapParts, stateOf } from './draft.js'
import type { Drafts } from './drafts.js'
import { RecordError } from './errors.js'
import { isMissing, isPassing, statusOf } from './failure.js'
import { Listeners } from './listeners.js'
import { storedOf, withSecretsOf } from './secrets.js'
import { datesIn } from './spelling.js'
import type { RecordId, RecordVersion } from './types.js'
import { differences, encode, isAlike, only, pick } from './values.js'

export const loadMerge: () => Promise<typeof import('./merge.js')> = /* @__PURE__ */ chunk(
  'the code that merges',
  'mergeDue',
  () => import('./merge.js'),
)

/** What the last round has shown. */
export interface Stale {
  /** The record whose version the backend has just refused, and that refusal. */
  record?: Loaded
  error?: unknown
  /** The failed request had a member that the record no longer has, so the next one leaves it out. */
  hasDropped?: boolean | undefined
  skipsDropped?: boolean
}

/** Why a round has written nothing. `away`: the server does not answer, so a new record would end in a question. */
export type Stop = Extract<Verdict, 'login' | 'unchecked'> | 'away'

/** She can type, save again or discard during each wait, so each step reads the draft anew. */
export class Rounds {
  /** The backend has a change that this page has sent, or has found there. */
  readonly saved: Listeners<[key: string, version: RecordVersion]> = new Listeners()
  /** The backend has made the record of that draft. */
  readonly created: Listeners<[key: string, record: Loaded & { readonly id: RecordId }]> = new Listeners()
  /** The writes that are under way. Each resolves with false if the backend has refused it. */
  readonly out: Map<string, Promise<boolean>> = new Map()
  readonly #backend: Backend
  readonly #drafts: Drafts
  readonly #clearance: Clearance

  constructor(backend: Backend, drafts: Drafts, clearance: Clearance) {
    this.#backend = backend
    this.#drafts = drafts
    this.#clearance = clearance
  }

  async update(key: string, { id }: Draft, stale: Stale): Promise<Stop | undefined> {
    const drafts = this.#drafts
    const record = await this.#backend.load(id)
    if (!record) throw deleted()
    const merge = needsMerge(drafts.get(key), record) ? await loadMerge().catch(throwAsFetch) : undefined
    // The login can change during a slow load, whose answer may then be another company's record.
    const verdict = await this.#clearance.verdict(key)
    if (verdict === 'login' || verdict === 'unchecked') return verdict
    const stored = drafts.get(key)
    if (!stored?.due || stored.unconfirmed === 'otherAccount' || (!merge && needsMerge(stored, record))) return
    const before = withSecretsOf(record.values, { ...stored, unconfirmed: undefined })
    const rest = merge?.withoutApplied(before, record)
    if (rest) {
      if (stateOf(rest) !== 'conflict') this.saved.tell(key, record.version)
      return void drafts.set(key, rest)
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
      return void drafts.set(key, { ...now, asked, doubts, beside: datesIn(record.values), fault: undefined })
    }

    const fields = Object.keys(values)
    const over = pick(record.values, fields)
    const attempt: Attempt = { version: record.version, over, mine: now.due, typed: now.typed, values }
    const isIt = sameAs(attempt, now)
    const isRepeated = now.sent?.some(isIt)
    const takeBack = (): unknown => isRepeated || drafts.update(key, (one) => withoutAttempt(one, isIt))
    drafts.set(key, isRepeated ? now : { ...now, sent: [...(now.sent ?? []), attempt] })
    let answer: Loaded | undefined = record
    try {
      // With an earlier request under way, even a save of equal values matters: it uses up that version.
      const changed = differences(over, values)
      if (now.sent?.length || changed.length > 0) {
        if (!(await this.#isReady(key, isIt))) return void takeBack()
        const whole = { ...record.values, ...only(values, changed) }
        answer = await this.#write(key, this.#backend.save(id, whole, record.version))
      }
    } catch (error) {
      const status = statusOf(error) ?? 500
      if (status === 409 || status === 412) {
        // An equal request before this one may have passed without an answer.
        const mark = (one: Attempt): Attempt => (isIt(one) && !isRepeated ? { ...one, isRefused: true } : one)
        drafts.update(key, (one) => ({ ...one, sent: one.sent?.map(mark) }))
        return void Object.assign(stale, { record, error })
      }
      stale.hasDropped = hasDropped
      if (status < 500) takeBack()
      throw error
    }
    if (!answer) return
    const saved = answer.values
    this.saved.tell(key, answer.version)
    drafts.update(key, (one) =>
      one.sent?.some(isIt) ? landed(withSecretsOf(record.values, one), attempt, fields, saved) : one,
    )
  }

  /** No load can show what became of this request, so its attempt stays unless the backend has refused it. */
  async create(key: string): Promise<Stop | undefined> {
    const drafts = this.#drafts
    const verdict = await this.#clearance.verdict(key)
    const draft = drafts.get(key)
    if (verdict === 'login') return verdict
    if (globalThis.navigator?.onLine === false || (verdict !== 'confirmed' && draft?.fault)) return 'away'
    if (verdict === 'unchecked') return verdict
    if (!draft?.due || draft.unconfirmed === 'otherAccount') return
    const attempt: Attempt = { version: null, over: {}, mine: draft.due, typed: draft.typed, values: draft.due }
    const isIt = sameAs(attempt, draft)
    const takeBack = (): void => drafts.update(key, (one) => withoutAttempt(one, isIt))
    drafts.set(key, { ...draft, sent: [attempt], unconfirmed: undefined })
    if (!(await this.#isReady(key, isIt))) return void takeBack()
    const record = await this.#write(key, this.#backend.create(attempt.values)).catch((error: unknown) => {
      if (isRefusal(error)) takeBack()
      throw error
    })
    const last = drafts.get(key)
    // What she has typed since her press goes on as a draft of the record.
    const fields = Object.keys(attempt.values)
    const kept = last && mapParts(last, (part) => only(part, [...fields, ...Object.keys(record.values)]))
    if (kept)
      drafts.set(`${record.id}`, { ...landed(kept, attempt, fields, record.values), id: record.id, page: undefined })
    this.created.tell(key, record)
    drafts.set(key, undefined)
  }

  /** A browser that is killed must not forget a request that has left. False if the save has ended meanwhile, or the login. */
  async #isReady(key: string, isIt: (one: Attempt) => boolean): Promise<boolean> {
    await this.#drafts.flush(key)
    return this.#drafts.state === 'present' && Boolean(this.#drafts.get(key)?.sent?.some(isIt))
  }

  #write<T>(key: string, request: Promise<T>): Promise<T> {
    this.out.set(
      key,
      request.then(Boolean, (error: unknown) => !isRefusal(error)),
    )
    return request.finally(() => this.out.delete(key))
  }
}

export function deleted(): RecordError {
  return new RecordError('deleted', 'This record was deleted.')
}

/** True for a failed `load` or `save` whose record is missing. */
export function isDeletion(error: unknown): boolean {
  return error instanceof RecordError ? error.reason === 'deleted' : isMissing(error)
}

/** True if the backend has certainly not written. */
function isRefusal(error: unknown): boolean {
  const status = statusOf(error)
  return status ? status < 500 : !isPassing(error) && !(error instanceof RecordError)
}

/** Another tab may store the draft meanwhile, and lacks this page's secrets. */
function sameAs(attempt: Attempt, draft: Draft): (one: Attempt) => boolean {
  const textOf = (one: Attempt): string => encode(storedOf({ ...draft, sent: [one] }).sent)
  const text = textOf(attempt)
  return (one) => textOf(one) === text
}

function withoutAttempt(draft: Draft, isIt: (one: Attempt) => boolean): Draft {
  return { ...draft, sent: draft.sent?.filter((one) => !isIt(one)) }
}

/** False if the record is as she has seen it, in all that concerns her changes. */
function needsMerge(draft: Draft | undefined, { values }: Loaded): boolean {
  if (!draft) return false
  const { base, due = {}, beside = datesIn(base), sent = [] } = withSecretsOf(values, draft)
  const seen = { ...(Object.keys(datesIn(due)).length > 0 && beside), ...only(base, Object.keys(due)) }
  const isOther = (field: string): boolean => field in seen !== field in values || !isAlike(seen[field], values[field])
  return sent.length > 0 || Object.keys({ ...seen, ...due }).some(isOther)
}

/** Code that has not loaded is a failure of the network, so the save is tried again. */
function throwAsFetch({ message }: Error): never {
  throw new TypeError(message)
}
