/** One record in one form. It keeps the form, the draft and the lock in step. */
import type { AnyRoom } from '../app/any-room.js'
import { typeOf } from '../client/arguments.js'
import { ObservableValue, report } from '../client/observable.js'
import type { Timer } from '../shared/instant.js'
import type { Backend, Loaded } from './backend.js'
import type { Company } from './company.js'
import { conflictsOf } from './conflicts.js'
import { type Draft, joinKinds, mapParts, pressed, refreshed, stateOf, touchedIn } from './draft.js'
import type { Drafts } from './drafts.js'
import { asError, isPassing, RecordError } from './errors.js'
import type { Change } from './form/judge.js'
import { ShownForm } from './form/shown-form.js'
import { withoutSecrets, withSecretsOf } from './secrets.js'
import type { Sender } from './sender.js'
import { datesIn } from './spelling.js'
import { pauseAfter, type Surroundings, whenWoken } from './surroundings.js'
import { Turn } from './turn.js'
import type { OpenRecord, RecordId, RecordState, SaveOutcome } from './types.js'
import type { Typing } from './typing.js'
import { differences, encode, isAlike, isGroup, only, pick, type Values, without } from './values.js'
import { applied } from './walk.js'

/** What all records of a kind share. */
export interface Parts {
  readonly backend: Backend
  readonly drafts: Drafts
  readonly sender: Sender
  readonly company: Company
  readonly surroundings: Surroundings
  readonly mayTakeOver: boolean
  readonly sharesTyping: boolean
  readonly signal: AbortSignal
}

/** The last record of each form, and the form's values before its first one. */
const uses = /* @__PURE__ */ new WeakMap<object, { readonly record: FormRecord; readonly blank: Values }>()

export class FormRecord extends ObservableValue<RecordState> implements OpenRecord {
  readonly #id: RecordId
  readonly #key: string
  readonly #parts: Parts
  readonly #end = new AbortController()
  readonly #form: ShownForm
  readonly #turn: Turn
  #typing: Typing | undefined
  #hasRoom = false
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
  #ending: 'saved' | 'discarded' | undefined

  constructor(id: RecordId, form: object, parts: Parts) {
    // The last step of this constructor sets the first state.
    super({} as RecordState)
    const { backend, drafts, sender, company, surroundings } = parts
    const { signal } = this.#end
    const key = `${id}`
    this.#id = id
    this.#key = key
    this.#parts = parts
    const before = uses.get(form)
    before?.record.close()
    this.#form = new ShownForm(
      form,
      { changed: () => this.#take(), discard: this.discard, outdated: this.#load },
      signal,
    )
    uses.set(form, { record: this, blank: before?.blank ?? this.#form.read() })
    if (before) this.#form.clear(before.blank)
    this.#turn = new Turn(
      key,
      company,
      surroundings.clock,
      { changed: () => this.#show(), passed: () => this.#passed() },
      signal,
    )

    backend.answered.add((one, record, order) => one === key && this.#hear(record, order), signal)
    sender.saved.add((one) => {
      if (one === key) this.#ending = 'saved'
    }, signal)
    drafts.changed.add((isOfOtherTab) => this.#followDraft(isOfOtherTab), signal)
    company.changed.add(() => this.#enter(), signal)
    company.returned.add(this.#load, signal)
    company.heard.add(({ key: one, version }) => {
      if (one === key && version !== undefined && (version === null || version !== this.#saved?.version)) this.#load()
    }, signal)
    whenWoken(surroundings, this.#load, signal)
    parts.signal.addEventListener('abort', this.close, { signal })
    this.#load()
    this.#enter()
    this.#followDraft(false)
  }

  /** `event`: React Hook Form's `handleSubmit` passes it with its resolver's values. */
  readonly save = (async (given?: object, event?: unknown): Promise<SaveOutcome> => {
    const { drafts, sender, signal } = this.#parts
    const form = this.#form
    if (signal.aborted) throw new TypeError('records: expected open ones, but close() was called')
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
    const making = isGroup(given) ? form.submits.outputOf(press, given, 'preventDefault' in Object(event)) : input
    const output = making instanceof Promise ? await making : making

    const stored = this.#draft()
    // Another form may have gone on with the draft since this one has closed.
    const hers = (stored ? touchedIn(stored) : []).filter((field) => isOpen || !isAlike(base[field], input[field]))
    const fields = [...new Set([...hers, ...differences(input, output)])]
    const draft =
      fields.length > 0 && pressed(stored ?? this.#newDraft(this.#saved.values), fields, { base, input, output })
    if (!draft && this.#status === 'deleted') throw new RecordError('deleted', 'This record was deleted.')
    this.#ending = draft ? undefined : 'saved'
    if (draft) drafts.set(this.#key, draft)
    else this.#turn.release()
    const outcome = draft ? await sender.send(this.#key) : 'saved'
    // A discard can come during that wait.
    return (this.#ending as string) === 'discarded' ? 'discarded' : outcome
  }) as OpenRecord['save']

  readonly discard = (): void => {
    if (this.#end.signal.aborted) return
    this.#take()
    this.#ending = 'discarded'
    this.#parts.drafts.set(this.#key, undefined)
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
    await this.#parts.sender.answer(this.#key, field, side)
  }

  readonly close = (): void => {
    if (this.#end.signal.aborted) return
    if (this.#form.hasNews) this.#take()
    this.#retry?.cancel()
    this.#end.abort()
    this.end()
  }

  /** The stored draft, with the newest values in the fields that she has not touched. */
  #draft(): Draft | undefined {
    const draft = this.#parts.drafts.get(this.#key)
    if (draft) this.#saved ??= { values: draft.base, version: null }
    const saved = this.#saved?.values
    return draft && saved && refreshed(this.#status === 'ready' ? withSecretsOf(saved, draft) : draft, saved)
  }

  #newDraft(base: Values): Draft {
    return { id: this.#id, base, values: base, ...this.#form.kinds }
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

  #change({ from, to }: Change): void {
    const saved = this.#saved?.values
    if (!saved) return
    const draft = this.#draft() ?? this.#newDraft(saved)
    const fields = differences(from, to)
    // Her other tab may have changed such a field just now.
    const isShown = isAlike(only(draft.values, fields), only(from, fields))
    const values = isShown ? { ...draft.values, ...only(to, fields) } : applied(draft.values, from, to)
    const beside = Object.keys(datesIn(only(to, fields))).length > 0 ? datesIn(draft.base) : draft.beside
    this.#ending = undefined
    this.#parts.drafts.set(this.#key, { ...draft, ...joinKinds(draft, this.#form.kinds), values, beside })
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

  #followDraft(isOfOtherTab: boolean): void {
    const hadDraft = this.#hasDraft
    this.#hasDraft = Boolean(this.#draft())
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
    if (!room || this.#hasRoom) return
    this.#hasRoom = true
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
    const { backend, surroundings } = this.#parts
    const order = this.#order
    if (this.#end.signal.aborted) return
    this.#retry?.cancel()
    backend.load(this.#id).catch((error: unknown) => {
      if (this.#end.signal.aborted || order !== this.#order) return
      this.#retry?.cancel()
      if (isPassing(error)) this.#retry = surroundings.clock.after(pauseAfter(this.#failures++), this.#load)
      if (this.#status === 'loading') this.#status = 'failed'
      if (this.#status === 'failed') this.#loadError = asError(error)
      this.#show()
    })
  }

  #hear(record: Loaded | null, order: number): void {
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
    this.#show()
  }

  #show(): void {
    if (this.#end.signal.aborted) return
    const valuesOf = (one: Draft | undefined): Values =>
      one?.values ?? { ...this.#saved?.values, ...this.#typing?.of(this.#turn.holder) }
    let draft = this.#draft()
    if (this.#form.isBehind(valuesOf(draft))) {
      this.#take()
      draft = this.#draft()
    }
    const saved = this.#saved?.values
    const state = this.#stateOf(draft)
    if (state.editor && this.#ending === 'saved') this.#ending = undefined
    try {
      if (saved) this.#form.show(valuesOf(draft), draft?.base ?? saved)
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
    const { company, drafts, sender, mayTakeOver } = this.#parts
    const { editor, hasLock, asker, isAsking, notice } = this.#turn
    return {
      status: this.#status,
      mayEdit: !editor && Boolean(draft || (this.#saved && this.#status !== 'deleted')),
      draft: draft ? stateOf(draft) : null,
      isStored: drafts.isStored(this.#key),
      hasLock,
      isConnected: company.isConnected,
      editor,
      viewers: company.peopleOf(company.viewers().get(this.#key), editor?.user),
      asker,
      isAsking,
      mayTakeOver: Boolean(editor && (mayTakeOver || editor.isSelf)),
      notice: editor ? notice : !draft && this.#ending === 'saved' ? 'saved' : null,
      conflicts: draft ? conflictsOf(draft) : [],
      error:
        this.#formError ?? this.#unparsed ?? (draft && sender.errorOf(this.#key, draft)) ?? this.#loadError ?? null,
    }
  }
}
