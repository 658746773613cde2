/** One record in one form. It keeps the form, the draft and the lock in step. */
import type { AnyRoom } from '../app/any-room.js'
import { typeOf } from '../client/arguments.js'
import { ObservableValue, report } from '../client/observable.js'
import type { Timer } from '../shared/instant.js'
import type { Backend, Loaded } from './backend.js'
import type { Company } from './company.js'
import { type Draft, isProse, questionsOf, refreshed, stateOf, touchedIn } from './draft.js'
import type { Drafts } from './drafts.js'
import { asError, isPassing, RecordError } from './errors.js'
import { ShownForm } from './form.js'
import type { Sender } from './sender.js'
import { pauseAfter, type Surroundings, whenWoken } from './surroundings.js'
import { Turn } from './turn.js'
import type { OpenRecord, RecordId, RecordState, SaveOutcome } from './types.js'
import type { Typing } from './typing.js'
import { copyOf, encode, isGroup, pick, type Values } from './values.js'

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
    this.#form = new ShownForm(form, () => this.#take(), this.discard, signal)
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

  readonly save = async (given?: object): Promise<SaveOutcome> => {
    const { drafts, sender } = this.#parts
    if (this.#end.signal.aborted) throw new TypeError('record: expected an open one, but close() was called')
    if (!this.#saved)
      throw (
        this.#loadError ??
        new RecordError(this.#status === 'deleted' ? 'deleted' : 'backend', 'The record has not loaded.')
      )
    this.#take()
    if (this.#formError) throw this.#formError
    if (isGroup(given)) {
      const values = copyOf(given, 'the argument of save()', true)
      const draft = this.#draft()
      // A resolver makes a number of a text, which counts as no change by itself.
      const touched = draft ? touchedIn(draft).filter((field) => field in values) : []
      this.#change({ ...this.#form.unlike(values), ...pick(values, touched) })
    }
    const draft = this.#draft()
    if (!draft && this.#status === 'deleted') throw new RecordError('deleted', 'This record was deleted.')
    this.#ending = draft ? undefined : 'saved'
    if (draft) drafts.set(this.#key, { ...draft, due: pick(draft.values, touchedIn(draft)), fault: undefined })
    else this.#turn.release()
    const outcome = draft ? await sender.send(this.#key) : 'saved'
    // A discard can come during that wait.
    return (this.#ending as string) === 'discarded' ? 'discarded' : outcome
  }

  readonly discard = (): void => {
    if (this.#end.signal.aborted) return
    this.#take()
    this.#ending = 'discarded'
    this.#parts.drafts.set(this.#key, undefined)
    if (this.#formError && this.#saved) this.#form.clear(this.#saved.values)
    this.#formError = undefined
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
    this.#retry?.cancel()
    this.#end.abort()
    this.end()
  }

  /** The stored draft, with the newest values in the fields that she has not touched. */
  #draft(): Draft | undefined {
    const draft = this.#parts.drafts.get(this.#key)
    if (draft) this.#saved ??= { values: draft.base, version: null }
    return draft && this.#saved && refreshed(draft, this.#saved.values)
  }

  /** Puts her newest changes into the draft. */
  #take(): void {
    let changes: Values = {}
    const before = this.#formError
    try {
      changes = this.#form.takeChanges()
      this.#formError = undefined
    } catch (error) {
      this.#formError = asError(error)
    }
    this.#change(changes)
    if (before !== this.#formError) this.#show()
  }

  #change(changes: Values): void {
    const base = this.#saved?.values
    if (!base || Object.keys(changes).length === 0) return
    const draft = this.#draft() ?? { id: this.#id, base, values: base, prose: [] }
    const prose = [...new Set([...draft.prose, ...this.#form.prose])]
    this.#ending = undefined
    this.#parts.drafts.set(this.#key, { ...draft, values: { ...draft.values, ...changes }, prose })
    if (this.#hasDraft) this.#turn.want()
  }

  #followDraft(isOfOtherTab: boolean): void {
    const hadDraft = this.#hasDraft
    this.#hasDraft = Boolean(this.#draft())
    if (this.#hasDraft && !hadDraft && !isOfOtherTab) this.#turn.want()
    if (hadDraft && !this.#hasDraft) {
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
    this.#order = order
    this.#failures = 0
    this.#loadError = undefined
    this.#status = record ? 'ready' : 'deleted'
    this.#saved = record ?? this.#saved
    this.#show()
  }

  #show(): void {
    if (this.#end.signal.aborted) return
    const draft = this.#draft()
    const saved = this.#saved?.values
    const state = this.#stateOf(draft)
    if (state.editor && this.#ending === 'saved') this.#ending = undefined
    try {
      if (saved)
        this.#form.show(draft?.values ?? { ...saved, ...this.#typing?.of(this.#turn.holder) }, draft?.base ?? saved)
      this.#form.setReadOnly(!state.mayEdit)
    } catch (error) {
      // The app's form has thrown, which is no failure of the backend or the room.
      report(error)
    }
    this.#typing?.share(state.hasLock ? pick(draft?.values ?? {}, draft ? touchedIn(draft) : []) : undefined)
    if (state.error !== this.current.error || encode(state) !== encode(this.current)) this.set(state)
  }

  #stateOf(draft: Draft | undefined): RecordState {
    const { company, drafts, sender, mayTakeOver } = this.#parts
    const { editor, hasLock, asker, isAsking, notice } = this.#turn
    const conflicts = Object.entries(draft ? questionsOf(draft) : {}).map(([field, theirs]) => ({
      field,
      theirs,
      mine: draft?.values[field],
      isOwn: field in (draft?.earlier ?? {}),
      mayKeepBoth: isProse(theirs, draft?.values[field], field, draft?.prose ?? []),
    }))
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
      conflicts,
      error: this.#formError ?? (draft && sender.errorOf(this.#key, draft)) ?? this.#loadError ?? null,
    }
  }
}
