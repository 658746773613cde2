/** The public types of `comity/records`. */
import type { Observable } from '../client/observable.js'

/** A whole number, or a text of 1 to 200 code units. `7` and `'7'` are one record, and `'new'` stands for a new one. */
export type RecordId = string | number

/** What the backend compares at a save, such as a counter or an ETag. Null for a backend without versions. */
export type RecordVersion = string | number | null

/** A record as the backend has it. `values` is a plain object of JSON and dates. */
export interface Versioned<V, N = RecordVersion> {
  readonly values: V
  readonly version: N
}

type Answer<T> = T | PromiseLike<T>

/**
 * How `recordsOf` reaches the backend. A failed call throws an error with the HTTP status in `status`, `statusCode` or
 * `response.status`, or an error of tRPC or Supabase. A call that has not answered after 30 s counts as a failure of the network.
 */
export interface RecordsOptions<V, I = RecordId, N = RecordVersion> {
  /** Reads a record, past any cache. Gives null for a deleted one, or throws with the status 404 or 410. */
  load(id: I): Answer<Versioned<V, N> | null>
  /**
   * Writes all values if the record still has that version, and gives the saved record. Otherwise it throws with the
   * status 409 or 412.
   */
  save(id: I, values: V, version: N): Answer<Versioned<V, N>>
  /**
   * Makes a record of the form that was opened with the id `'new'`, and gives it with its id. A call without an answer is
   * repeated only if the person says so.
   */
  create?: ((values: V) => Answer<Versioned<V, N> & { readonly id: I }>) | undefined
  /** False: a person has to ask for a colleague's lock. Default: true. */
  takeOver?: boolean | undefined
  /**
   * True: the pages that show a record also show its editor's typing. Each member of the room could read that, whatever
   * the backend lets the member load. Default: false.
   */
  live?: boolean | undefined
}

/** Any form, by its values. */
export interface FormAdapter<V> {
  /** The present values. A field that is absent counts as unchanged, and a key that leaves an object as deleted. */
  get(): Partial<V>
  /** Shows these values. They are a copy, which the form may change. */
  set(values: V): void
  /** Calls the listener after each change, also one that the app makes, and returns a function that ends this. */
  subscribe(listener: () => void): () => void
}

/** What a record uses of the result of `useForm`, from React Hook Form 7.55 on. */
export interface HookForm {
  getValues(): object
  setValue(name: never, value: never): void
  reset(values: never, options?: never): void
  resetDefaultValues?(values: never, options?: never): void
  handleSubmit(onValid: (values: unknown) => undefined): () => Promise<unknown>
  watch(callback: never): unknown
  subscribe(options: never): () => void
}

export interface Colleague {
  /** The `room.user` of the person's page. */
  readonly user: string
  /** Undefined until the room's names have loaded. */
  readonly name: string | undefined
}

export interface RecordEditor extends Colleague {
  /** True for this person's other tab or device. */
  readonly isSelf: boolean
  /** When that page requested the lock, by its own clock, in ms since 1970. */
  readonly since: number
}

/**
 * Where a person's changes stand.
 *
 * - `unsaved`: she has not pressed Save.
 * - `saving`: the save is under way.
 * - `waiting`: the backend does not answer, and an open page of the app will send the save.
 * - `login`: the same, once she has logged in again.
 * - `conflict`: the save waits for her answers to `conflicts`.
 * - `unconfirmed`: the save waits for her `send()`, and the state's `unconfirmed` says why.
 * - `refused`: the backend has refused the save, and `error` says why.
 */
export type DraftState = 'unsaved' | 'saving' | 'waiting' | 'login' | 'conflict' | 'unconfirmed' | 'refused'

/**
 * Why a save does not go out by itself.
 *
 * - `old`: it has waited for over a day.
 * - `unchecked`: the server cannot tell whether the browser still has her login. It goes out when the server can.
 * - `otherAccount`: Save was pressed at a time when another account may have had the browser.
 * - `maybeCreated`: `create` has got no answer, so the record may exist.
 */
export type Unconfirmed = 'old' | 'unchecked' | 'otherAccount' | 'maybeCreated'

/** A field that has two values, between which the person has to choose. */
export interface FieldConflict {
  readonly field: string
  /**
   * - `overlap`: both have changed the same thing.
   * - `dates`: her date and one that was changed elsewhere would be in another order, as an end before its start.
   * - `unanswered`: her save has got no answer, and the record does not show whether it has arrived.
   * - `rows`: rows have left a plain form. `theirs` has those rows, and the answer `mine` removes them.
   */
  readonly reason: 'overlap' | 'dates' | 'unanswered' | 'rows'
  /**
   * The backend's value, or that of her stored draft if `isOwn`. Of a list that merges by row, this and `mine` have only
   * the rows that overlap. Secrets are left out.
   */
  readonly theirs: unknown
  readonly mine: unknown
  /** True if she typed into the field before the page knew who she is, and so before it could show her stored draft. */
  readonly isOwn: boolean
  /** True for a text that takes the answer `both`. */
  readonly mayKeepBoth: boolean
}

/** All that the banner shows. */
export interface RecordState {
  /** The id that the form was opened with. `'new'` gives way to the record's id when the backend has made it. */
  readonly id: RecordId
  /**
   * `failed` only while the record has never loaded. A failure of the network is tried again. With `loggedOut` and
   * `otherAccount` the form is blank until her login is back.
   */
  readonly status: 'loading' | 'ready' | 'failed' | 'deleted' | 'loggedOut' | 'otherAccount'
  /** False while the form has no values, and while another page has the lock. */
  readonly mayEdit: boolean
  /** Null without unsaved changes. */
  readonly draft: DraftState | null
  /** Set if `draft` is `unconfirmed`. */
  readonly unconfirmed: Unconfirmed | null
  /**
   * False while a draft or its save is only in memory: the person is not known yet, the browser's storage is full or
   * blocked, or the save changes a secret.
   */
  readonly isStored: boolean
  readonly hasLock: boolean
  /** False once the room has been out of reach for 3 s. The person then edits without the lock. */
  readonly isConnected: boolean
  /** The person at another page that has the lock. */
  readonly editor: RecordEditor | null
  /** The other people who have the record open, apart from the editor. */
  readonly viewers: readonly Colleague[]
  /** The first person who asks this page for its lock. */
  readonly asker: Colleague | null
  /** True from `ask()` until it is answered or withdrawn. */
  readonly isAsking: boolean
  readonly mayTakeOver: boolean
  /**
   * What has just happened. `declined` and `takenOver` are deeds of the `editor`. `goneOut`: her discard has come after
   * the request. `earlierWaits`: the form is for a new record, and the save of an earlier one waits.
   */
  readonly notice: 'saved' | 'declined' | 'takenOver' | 'goneOut' | 'earlierWaits' | null
  readonly conflicts: readonly FieldConflict[]
  /** Why the record has not loaded, or why its draft is not saved. */
  readonly error: Error | null
}

/**
 * - `waiting`: the draft is on the disk, and an open page of the app will send it.
 * - `conflict`: it goes on after her answers.
 * - `discarded`: she was faster.
 */
export type SaveOutcome = 'saved' | 'waiting' | 'conflict' | 'discarded'

/** Each of these is bound to its record, so it can be passed on as a handler. */
export interface RecordActions {
  /**
   * Loads the record, merges the person's changes into it, and saves it. A plain object as the argument goes to the
   * backend, and never into the form. What it leaves out is unchanged, and `save({ ...values, status })` sets `status`.
   * `form.handleSubmit(record.save)` sends what a resolver has made of the fields that she has changed.
   *
   * After `close()` it saves what the form had then, as for an app that offers Undo first.
   *
   * Rejects with the backend's error if that refuses the save, and with `RecordError`. The draft then stays. The
   * state has that error, so it never counts as uncaught. A save that can neither be sent nor stored settles when it can.
   */
  readonly save: {
    /** As the `action` of a form in React, which would replace the form by an error boundary if the call rejected. */
    (data: FormData): Promise<SaveOutcome | 'refused'> & Promise<void>
    (values?: object): Promise<SaveOutcome>
  }
  /** Deletes the draft, shows the saved record, and releases the lock. A request that the backend already has goes on. */
  readonly discard: () => void
  /** Her yes to a save that is `unconfirmed`. The state tells its result. */
  readonly send: () => Promise<void>
  /** Asks the editor for the lock, which passes after 30 s without an answer. */
  readonly ask: () => void
  /** Ends that request. */
  readonly withdraw: () => void
  /** Takes the lock at once, if `mayTakeOver`. The former holder keeps her draft. */
  readonly takeOver: () => void
  /** Releases the lock, and keeps the draft. */
  readonly handOver: () => void
  /** Refuses the request of `asker`. */
  readonly decline: () => void
  /** Settles one of `conflicts`. After the last answer the save goes on, and the state tells its result. */
  readonly answer: (field: string, keep: 'mine' | 'theirs' | 'both') => Promise<void>
}

/** A record in a form. */
export interface OpenRecord extends Observable<RecordState>, RecordActions {
  /** Releases the lock and the form. The draft stays, and a save goes on. */
  readonly close: () => void
}

/** What goes on at one record. */
export interface RecordActivity {
  /** The person who has the lock, who may be this page's own. */
  readonly editor: Colleague | null
  /** The other people who have the record open, apart from the editor. */
  readonly viewers: readonly Colleague[]
  /** The state of this person's draft in this browser. */
  readonly draft: DraftState | null
}

/** The records that have an editor, a viewer or a draft. Its keys are texts, and `get` and `has` also take a number. */
export type RecordList = ReadonlyMap<RecordId, RecordActivity>

/** The records of one kind. */
export interface Records<V, I = RecordId> {
  /**
   * Loads the record into the form, with the person's draft on top. It ends an earlier `open` of that form. With the id
   * `'new'` the form keeps its values, and has no lock until `create` has made the record. Throws `TypeError` or
   * `RangeError` for wrong arguments.
   */
  open(id: I | 'new', form: FormAdapter<V>): OpenRecord
  open(id: I | 'new', form: HTMLFormElement | HookForm): OpenRecord
  /** The app has changed that record by other means, so each open page loads it again. */
  changed(id: I): void
  /** The app has deleted that record. This ends the person's draft of it, and tells the open pages. */
  deleted(id: I): void
  /** Observes who is on which record, for a list. Each call returns the same observable. */
  observe(): Observable<RecordList>
  /** Closes each open record, and stops sending. The drafts and the room stay. */
  close(): void
}
