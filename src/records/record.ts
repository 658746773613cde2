/** One record in one form. It keeps the form, the draft and the lock in step. */
import type { AnyRoom } from '../app/any-room.js'
import type { DraftState } from '../app/drafts.js'
import { typeOf } from '../client/arguments.js'
import { ObservableValue, report } from '../client/observable.js'
import type { Timer } from '../shared/instant.js'
import type { Backend, Loaded } from './backend.js'
import type { Company } from './company.js'
import { conflictsOf } from './conflicts.js'
import { asSeen, type Draft, joinKinds, mapParts, pressed, refreshed, stateOf, touchedIn } from './draft.js'
import type { Drafts } from './drafts.js'
import { RecordError } from './errors.js'
import { asError, isPassing, retryAfterOf } from './failure.js'
import type { Adapter } from './form/adapter.js'
import type { Change } from './form/judge.js'
import { ShownForm } from './form/shown-form.js'
import { outputOfNew } from './form/submits.js'
import { newId, newKey } from './ids.js'
import type { NewDrafts } from './new-drafts.js'
import { folded } from './paths.js'
import { withoutSecrets, withSecretsOf } from './secrets.js'
import type { Sender } from './sender.js'
import { datesIn } from './spelling.js'
import { pauseAfter, type Surroundings, whenWoken } from './surroundings.js'
import { Turn } from './turn.js'
import type { OpenRecord, RecordId, RecordState, SaveOutcome } from './types.js'
import type { Typing } from './typing.js'
import {
  copyOf,
  differences,
  encode,
  isAlike,
  isGroup,
  only,
  pick,
  type Values,
  withMembers,
  without,
} from './values.js'
import { applied } from './walk.js'

/** What all records of a kind share. */
export interface Parts {
  readonly backend: Backend
  readonly drafts: Drafts
  readonly newDrafts: NewDrafts
  readonly sender: Sender
  readonly company: Company
  readonly surroundings: Surroundings
  readonly mayTakeOver: boolean
  readonly sharesTyping: boolean
  readonly signal: AbortSignal
  hush(reason: unknown): void
}

/** The last record of each form, and the form's values before its first one. */
const uses = /* @__PURE__ */ new WeakMap<object, { readonly record: FormRecord; readonly blank: Values }>()

export class FormRecord extends ObservableValue<RecordState> implements OpenRecord {
  readonly #parts: Parts
  readonly #end = new AbortController()
  readonly #form: ShownForm
  /** The form's values before its first record. */
  readonly #blank: Values
  /** The path of the page that shows the record. That of a record which this form has made comes with her next change. */
  #page: string | undefined
  readonly #adapter: Adapter | undefined
  #id: RecordId
  /** The key of its draft. That of a new record changes, and `#keyed` aborts then. */
  #key!: string
  #keyed = new AbortController()
  #turn!: Turn
  #room: AnyRoom | undefined
  /** The state of the drafts at the last look. Undefined until the person is known. */
  #login: DraftState | undefined
  #typing: Typing | undefined
  /** The backend's last record. Until it has loaded, the base of the draft stands in for its values. */
  #saved: Loaded | undefined
  #status: RecordState['status'] = 'loading'
  #order = 0
  #loadError: Error | undefined
  #formError: Error | undefined
  /** Set from a refused Save until the browser can parse each control again. */
  #unparsed: Error | undefined
  #retry: Timer | undefined
  #failures = 0
  #hasDraft = false
  /** How the last draft has ended, until her next change. */
  #ending: 'saved' | 'discarded' | 'goneOut' | undefined

  /** `adapter` replaces the one that fits `form`. */
  constructor(id: RecordId, form: object, parts: Parts, adapter?: Adapter) {
    // The last step of this constructor sets the first state.
    super({} as RecordState)
    const { backend, drafts, sender, company, surroundings } = parts
    const { signal } = this.#end
    this.#id = id
    this.#parts = parts
    this.#adapter = adapter
    this.#page = adapter?.page ?? pathOfPage()
    const before = uses.get(form)
    before?.record.close()
    this.#form = new ShownForm(
      form,
      { changed: () => this.#take(), discard: this.discard, outdated: this.#load, filled: this.#prefill },
      signal,
      adapter,
    )
    this.#blank = before?.blank ?? this.#form.read()
    uses.set(form, { record: this, blank: this.#blank })
    if (before) this.#form.clear(before.blank, before.record.#form.shown)
    if (this.#isNew) this.#status = 'ready'
    if (this.#isNew) this.#saved = { values: this.#blank, version: null }
    this.#useKey(this.#isNew ? newKey() : `${id}`)

    backend.answered.add((one, record, order) => one === this.#key && this.#hear(record, order), signal)
    sender.saved.add((one) => {
      if (one === this.#key && this.#ending !== 'goneOut') this.#ending = 'saved'
    }, signal)
    sender.created.add((one, record) => one === this.#key && this.#become(record), signal)
    drafts.changed.add((isOfOtherTab) => this.#followDraft(isOfOtherTab), signal)
    company.changed.add(() => this.#enter(), signal)
    company.returned.add(this.#load, signal)
    company.heard.add(({ key, version }) => {
      if (key === this.#key && version !== undefined && (version === null || version !== this.#saved?.version))
        this.#load()
    }, signal)
    whenWoken(surroundings, this.#load, signal)
    parts.signal.addEventListener('abort', this.close, { signal })
    signal.addEventListener('abort', () => this.#keyed.abort())
    this.#load()
    this.#enter()
    this.#followDraft(false)
  }

  /** `event`: React Hook Form's `handleSubmit` passes it with its resolver's values. */
  readonly save = (async (given?: object, event?: unknown): Promise<SaveOutcome | 'refused'> => {
    try {
      return await this.#save(given, 'preventDefault' in Object(event))
    } catch (error) {
      const shown = this.#errorOf(this.#draft())
      if (![shown, shown?.cause].includes(error)) throw error
      // React would replace the form by an error boundary.
      if (given instanceof FormData) return 'refused'
      this.#parts.hush(error)
      throw error
    }
  }) as OpenRecord['save']

  async #save(given: object | undefined, isResolved: boolean): Promise<SaveOutcome> {
    const { sender, signal } = this.#parts
    const form = this.#form
    if (signal.aborted) throw new TypeError('records: expected open ones, but close() was called')
    this.#refuseIfClosed()
    if (!this.#saved)
      throw (
        this.#loadError ??
        new RecordError(this.#status === 'deleted' ? 'deleted' : 'backend', 'The record has not loaded.')
      )
    const isOpen = !this.#end.signal.aborted
    if (isOpen) this.#take(true)
    const fault = this.#formError ?? this.#unparsed
    if (fault) throw fault
    const press = form.submits.takePress(isGroup(given))
    const { base, input } = press
    if (isOpen) this.#prepare()
    const outputOf = this.#isNew ? outputOfNew : form.submits.outputOf.bind(form.submits)
    const making = isGroup(given) ? outputOf(press, given, isResolved) : input
    const output = making instanceof Promise ? await making : making
    this.#refuseIfClosed()

    const stored = this.#draft()
    // Another form may have gone on with the draft since this one has closed.
    const hers = (stored ? touchedIn(stored) : []).filter((field) => isOpen || !isAlike(base[field], input[field]))
    const fields = this.#isNew ? Object.keys(output) : [...new Set([...hers, ...differences(input, output)])]
    const draft =
      fields.length > 0 && pressed(stored ?? this.#newDraft(this.#saved.values), fields, { base, input, output })
    if (!draft && this.#status === 'deleted') throw new RecordError('deleted', 'This record was deleted.')
    this.#ending = draft ? undefined : 'saved'
    if (!draft) this.#turn.release()
    if (!draft) return 'saved'
    const [sent] = await Promise.allSettled([sender.send(this.#key, { ...draft, page: this.#page ?? draft.page })])
    // A discard can come during that wait.
    if ((this.#ending as string) === 'discarded') return 'discarded'
    if (sent.status === 'rejected') throw sent.reason
    return sent.value
  }

  /** Takes all that the form shows into the draft, as a press of Save does, and gives it. */
  takeValues(): Values {
    this.#take(true)
    return this.#form.shown ?? {}
  }

  #refuseIfClosed(): void {
    const { state, areClosed } = this.#parts.drafts
    if (areClosed)
      throw new RecordError('login', state === 'other' ? 'Another account has logged in.' : 'You have logged out.')
  }

  readonly send = async (): Promise<void> => {
    if (!this.#parts.drafts.areClosed) await this.#parts.sender.confirm(this.#key)
  }

  readonly discard = (): void => {
    const { drafts, sender } = this.#parts
    if (this.#end.signal.aborted || drafts.areClosed) return
    this.#take()
    const [key, hasGone] = [this.#key, sender.isOut(this.#key)]
    this.#ending = hasGone ? 'goneOut' : 'discarded'
    drafts.set(key, undefined)
    // Her next typing is another record.
    if (this.#isNew) this.#useKey(newKey())
    void hasGone?.then((mayHavePassed) => {
      if (!mayHavePassed && this.#ending === 'goneOut') this.#ending = 'discarded'
      this.#show()
    })
    if (this.#formError && this.#saved) this.#form.clear(this.#saved.values)
    this.#form.settle(true)
    this.#formError = undefined
    this.#unparsed &&= this.#form.markUnparsed()
    this.#turn.release()
  }

  readonly ask = (): void => this.#turn.ask()
  readonly withdraw = (): void => this.#turn.withdraw()
  readonly takeOver = (): void => void (this.current.mayTakeOver && this.#turn.takeOver())
  readonly handOver = (): void => this.#turn.release()
  readonly decline = (): void => this.#turn.decline()

  readonly answer = async (field: string, keep: 'mine' | 'theirs' | 'both'): Promise<void> => {
    const side = ({ mine: 'unsaved', theirs: 'current', both: 'both' } as const)[keep]
    if (typeof side !== 'string') throw new TypeError(`keep: expected 'mine', 'theirs' or 'both', got ${typeOf(keep)}`)
    if (keep === 'both' && this.current.conflicts.some((one) => one.field === field && !one.mayKeepBoth))
      throw new TypeError(`keep: expected 'mine' or 'theirs', since ${field} is no long text`)
    this.#take()
    if (!this.#parts.drafts.areClosed) await this.#parts.sender.answer(this.#key, field, side)
  }

  readonly close = (): void => {
    if (this.#end.signal.aborted) return
    if (this.#form.hasNews) this.#take()
    this.#retry?.cancel()
    this.#end.abort()
    this.end()
  }

  get #isNew(): boolean {
    return this.#id === newId
  }

  /** `keyed` has the claim of a new record's draft, if the caller has got one. */
  #useKey(key: string, keyed?: AbortController): void {
    const { company, drafts, newDrafts, surroundings } = this.#parts
    this.#keyed.abort()
    this.#keyed = keyed ?? new AbortController()
    const { signal } = this.#keyed
    const listener = { changed: (): unknown => signal.aborted || this.#show(), passed: () => this.#passed() }
    this.#key = key
    this.#turn = new Turn(key, company, surroundings.clock, { ...listener, hasDraft: () => this.#hasDraft }, signal)
    if (this.#isNew && !keyed) void newDrafts.claim(key, signal)
    if (this.#login) drafts.noteShown(key, signal)
  }

  /** A blank form goes on with a new record that she has left in an earlier page. */
  async #resume(): Promise<void> {
    const keyed = new AbortController()
    const key = await this.#parts.newDrafts.resume(keyed.signal)
    this.#take()
    if (!key || !this.#isNew || this.#draft() || this.#end.signal.aborted) return keyed.abort()
    this.#useKey(key, keyed)
    this.#followDraft(false)
  }

  /** The backend has made the new record, and the form is that record's from now on. */
  #become({ id, ...record }: Loaded & { readonly id: RecordId }): void {
    this.#id = id
    this.#saved = record
    this.#page = undefined
    this.#ending = 'saved'
    this.#useKey(`${id}`)
    this.#hasDraft = false
    this.#enter()
  }

  /** What the app puts into the form of a new record are its first values. */
  readonly #prefill = (values: Values): void => {
    if (!this.#isNew) return
    const blank = this.#saved?.values ?? {}
    try {
      this.#saved = { values: withMembers(blank, folded(copyOf(values, 'the form', true))), version: null }
    } catch {
      // The next look at the form names the value that no draft can hold.
    }
    queueMicrotask(() => this.#show())
  }

  /** The stored draft, with the newest values in the fields that she has not touched. */
  #draft(): Draft | undefined {
    const { drafts } = this.#parts
    // The record may have that draft already, since a form's page goes as soon as it has posted.
    const isEarly = this.#adapter?.takeEarly && this.#status === 'loading'
    const draft = drafts.areClosed || isEarly ? undefined : drafts.get(this.#key)
    if (draft) this.#saved ??= { values: draft.base, version: null }
    const saved = this.#saved?.values
    return draft && saved && refreshed(this.#status === 'ready' ? withSecretsOf(saved, draft) : draft, saved)
  }

  #newDraft(base: Values): Draft {
    this.#parts.sender.noteBegun(this.#key)
    return { id: this.#id, seenAt: this.#parts.surroundings.clock.now().wall, base, values: base, ...this.#form.kinds }
  }

  /** Puts her newest change into the draft. */
  #take(isSave = false): void {
    let change: Change | undefined
    const before = this.#formError ?? this.#unparsed
    try {
      change = this.#form.takeChange(isSave)
      this.#formError = undefined
    } catch (error) {
      this.#formError = asError(error)
    }
    if (isSave || this.#unparsed) this.#unparsed = this.#form.markUnparsed()
    if (change) this.#change(change)
    else this.#hideSecrets()
    if (before?.message !== (this.#formError ?? this.#unparsed)?.message) this.#show()
  }

  #change({ from, to, seen = {} }: Change): void {
    const [saved, fields] = [this.#saved?.values, differences(from, to)]
    if (!saved || this.#parts.drafts.areClosed || fields.length === 0) return
    const draft = asSeen(this.#draft() ?? this.#newDraft(saved), only(seen, fields), to)
    // Her other tab may have changed such a field just now.
    const isShown = isAlike(only(draft.values, fields), only(from, fields))
    const values = isShown ? { ...draft.values, ...only(to, fields) } : applied(draft.values, from, to)
    const beside = Object.keys(datesIn(only(to, fields))).length > 0 ? datesIn(draft.base) : draft.beside
    this.#ending = undefined
    this.#page ??= pathOfPage()
    const page = this.#page
    this.#parts.drafts.set(this.#key, { ...draft, ...joinKinds(draft, this.#form.kinds), values, beside, page })
    if (this.#hasDraft) this.#turn.want()
  }

  /** A control that has come since her last change can show that a stored value is a secret. */
  #hideSecrets(): void {
    const draft = this.#draft()
    const kinds = draft && joinKinds(draft, this.#form.kinds)
    if (kinds && kinds.secrets?.length !== (draft.secrets ?? []).length)
      this.#parts.drafts.set(this.#key, { ...draft, ...kinds })
  }

  /** Before a save: drops the fields that record and form have lost, and asks about missing rows. */
  #prepare(): void {
    const [saved = {}, rest] = [this.#saved?.values, this.#form.takeWithoutMissing()]
    const draft = this.#draft() ?? this.#newDraft(saved)
    const dropped = Object.keys(draft.base).filter((field) => !(field in saved) && this.#form.lacks(field))
    const short = rest ? differences(draft.values, rest) : []
    if (dropped.length + short.length === 0) return
    this.#parts.drafts.set(this.#key, {
      ...mapParts(draft, (part) => without(part, dropped)),
      withRows: { ...draft.withRows, ...only(draft.values, short) },
      withoutRows: { ...draft.withoutRows, ...only(rest ?? {}, short) },
    })
  }

  /** An answer that the backend has given to another account says nothing about her record. */
  #followLogin(): void {
    const { drafts } = this.#parts
    const [before, now] = [this.#login, drafts.place?.state.current]
    if (now === before) return
    this.#login = now
    if (!before) drafts.noteShown(this.#key, this.#keyed.signal)
    if (drafts.areClosed) {
      this.#ending = this.#loadError = this.#formError = this.#unparsed = undefined
      if (this.#isNew) return
      this.#saved = undefined
      this.#status = 'loading'
    } else if (!before && this.#isNew) void this.#resume()
    else if (before && now === 'present') this.#load()
  }

  #followDraft(isOfOtherTab: boolean): void {
    this.#followLogin()
    const hadDraft = this.#hasDraft
    this.#hasDraft = !this.#parts.drafts.areClosed && Boolean(this.#parts.drafts.get(this.#key))
    if (this.#hasDraft && !hadDraft && !isOfOtherTab) this.#turn.want()
    if (hadDraft && !this.#hasDraft) {
      this.#form.settle(false)
      this.#turn.release()
      // That tab may have saved.
      if (isOfOtherTab) this.#load()
    }
    this.#show()
  }

  #enter(): void {
    const { room } = this.#parts.company
    if (!room || room === this.#room || this.#isNew) return
    this.#room = room
    this.#join(room, this.#parts.company.prefix + this.#key, this.#end.signal)
  }

  #join(room: AnyRoom, name: string, signal: AbortSignal): void {
    this.#turn.enter(room, signal)
    // Without that code the viewers get the changes at the save.
    if (this.#parts.sharesTyping)
      import('./typing.js')
        .then(({ Typing }) => {
          this.#typing = new Typing(room.channel<string>(name), () => this.#show(), signal)
          this.#show()
        })
        .catch(() => {})
    // A page has at most 64 intents. Beyond them it is no viewer, and all else works.
    room.intents.announce({ resource: name, action: 'view' }).then(
      (intent) => (signal.aborted ? intent.withdraw() : signal.addEventListener('abort', () => intent.withdraw())),
      () => {},
    )
  }

  #passed(): void {
    this.#typing?.keep(this.#turn.holder)
    this.#load()
  }

  readonly #load = (): void => {
    const { backend, drafts, surroundings } = this.#parts
    const order = this.#order
    if (this.#end.signal.aborted || this.#isNew || drafts.areClosed) return
    this.#retry?.cancel()
    backend.load(this.#id).catch((error: unknown) => {
      if (this.#end.signal.aborted || order !== this.#order || drafts.areClosed) return
      this.#retry?.cancel()
      const { clock } = surroundings
      const pause = Math.max(pauseAfter(this.#failures++), retryAfterOf(error, clock.now().wall))
      if (isPassing(error)) this.#retry = clock.after(pause, this.#load)
      if (this.#status === 'loading') this.#status = 'failed'
      if (this.#status === 'failed') this.#loadError = asError(error)
      this.#followDraft(false)
    })
  }

  #hear(record: Loaded | null, order: number): void {
    if (this.#parts.drafts.areClosed) return
    // Only another load can tell which of two answers is newer.
    if (order < this.#order)
      return void (record?.version !== this.#saved?.version && this.#status === 'ready' && this.#load())
    this.#take()
    const undoing = record && this.#form.hear(record.values)
    if (undoing) this.#change(undoing)
    this.#order = order
    this.#failures = 0
    this.#loadError = undefined
    this.#status = record ? 'ready' : 'deleted'
    this.#saved = record ?? this.#saved
    if (record) void this.#parts.sender.follow(this.#key, record)
    this.#followDraft(false)
  }

  #show(): void {
    if (this.#end.signal.aborted) return
    const valuesOf = (one: Draft | undefined): Values =>
      one?.values ?? { ...this.#saved?.values, ...this.#typing?.of(this.#turn.holder) }
    let draft = this.#draft()
    const early = this.#saved && this.#form.takeEarly(this.#saved.values)
    if (early) {
      this.#change(early)
      draft = this.#draft()
    }
    if (!this.#parts.drafts.areClosed && this.#form.isBehind(valuesOf(draft))) {
      this.#take()
      draft = this.#draft()
    }
    const saved = this.#saved?.values
    const state = this.#stateOf(draft)
    if (state.editor && this.#ending === 'saved') this.#ending = undefined
    try {
      if (this.#parts.drafts.areClosed) this.#form.hide(this.#blank)
      else if (saved) this.#form.show(valuesOf(draft), draft?.base ?? saved)
      this.#form.setReadOnly(!state.mayEdit)
    } catch (error) {
      // The app's form has thrown, which is no failure of the backend or the room.
      report(error)
    }
    const changes = (): Values => (draft ? withoutSecrets(pick(draft.values, touchedIn(draft)), draft.secrets) : {})
    this.#typing?.share(state.hasLock ? changes() : undefined)
    if (state.error !== this.current.error || encode(state) !== encode(this.current)) this.set(state)
  }

  #stateOf(draft: Draft | undefined): RecordState {
    const { company, drafts, newDrafts, mayTakeOver } = this.#parts
    const { editor, hasLock, asker, isAsking, notice } = this.#turn
    const closed = drafts.areClosed && (drafts.state === 'other' ? 'otherAccount' : 'loggedOut')
    const mayExist = this.#status === 'deleted' && draft?.fault && draft.due && !draft.isDeleted
    const ending = this.#ending === 'discarded' || draft ? undefined : this.#ending
    const state = draft ? stateOf(draft) : null
    return {
      id: this.#id,
      status: closed || (mayExist ? 'ready' : this.#status),
      mayEdit: !closed && !editor && Boolean(draft || (this.#saved && this.#status !== 'deleted')),
      draft: state,
      unconfirmed: (state === 'unconfirmed' && draft?.unconfirmed) || null,
      isStored: Boolean(closed) || drafts.isStored(this.#key),
      hasLock,
      isConnected: company.isConnected,
      editor,
      viewers: company.peopleOf(company.viewers().get(this.#key), editor?.user),
      asker,
      isAsking,
      mayTakeOver: Boolean(editor && (mayTakeOver || editor.isSelf)),
      notice: editor ? notice : (ending ?? (this.#isNew && !draft && newDrafts.areWaiting ? 'earlierWaits' : null)),
      conflicts: draft ? conflictsOf(draft) : [],
      error: this.#errorOf(draft) ?? null,
    }
  }

  #errorOf(draft: Draft | undefined): Error | undefined {
    const ofSave = draft && this.#parts.sender.errorOf(this.#key, draft)
    return this.#formError ?? this.#unparsed ?? ofSave ?? this.#loadError
  }
}

function pathOfPage(): string | undefined {
  return globalThis.location && location.pathname + location.search + location.hash
}
