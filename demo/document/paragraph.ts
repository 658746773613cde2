/**
 * One paragraph: its text in the store, its lock, and what this page has of both. Text and holder come from the room
 * alone, and every write carries the token of the lock it is made under.
 */
import {
  type Lock,
  LockLostError,
  type LockObservation,
  type Revised,
  type Room,
  RoomLeftError,
  StaleFenceError,
  type Value,
} from '../../src/index.js'
import { messageOf } from '../frame/dom.js'
import type { EventLog } from '../frame/event-log.js'
import type { Directory, Person } from '../frame/person.js'
import { Conflict } from './conflict.js'
import type { Part } from './content.js'
import { applyDraft, type Draft } from './draft.js'
import { LatestWriter, type WriterState } from './latest-writer.js'
import { type Card, CardView, type Notice } from './paragraph-view.js'
import { type Grant, parseGrant, parseStored, type Stored } from './stored.js'

export interface ParagraphContext {
  readonly room: Room<Person>
  readonly self: Person
  readonly directory: Directory
  /** The lock has another holder, or other peers wait for it. */
  readonly lockChanged: () => void
  /** The token of a lock that is held, null while it is not known. */
  readonly tokenOf: (lock: string) => number | null
  /** Whether this page is in the room, with or without a majority. */
  readonly isPresent: () => boolean
  readonly log: EventLog
  readonly announce: (text: string) => void
  /** The person may write now. */
  readonly granted: (number: number) => void
}

/** What this page is doing with the lock. */
type Doing =
  | { readonly type: 'nothing' }
  | { readonly type: 'asking'; readonly controller: AbortController }
  | { readonly type: 'opening'; readonly lock: Lock }
  | { readonly type: 'editing'; readonly lock: Lock; readonly writer: LatestWriter; readonly saving: WriterState }
  | { readonly type: 'closing'; readonly lock: Lock; readonly writer: LatestWriter; readonly saving: WriterState }

export class Paragraph {
  readonly #part: Part
  readonly #context: ParagraphContext
  readonly #view: CardView
  readonly #conflict: Conflict
  #grant: Grant | null = null
  #doing: Doing = { type: 'nothing' }
  /** What the person has typed without the lock. It stays in the field until a lock takes it or the person discards it. */
  #draft: Draft | null = null
  readonly #warnOfDraft = (event: Event): void => event.preventDefault()
  /** The person has finished before the lock has come. */
  #isDoneEarly = false
  #notice: Notice | null = null
  #lock: LockObservation | null = null
  /** Whether the text is known: from the store, or because the room is there and its store has none. */
  #isLoaded = false
  /** Whether this browser's copy of the store has answered. */
  #isRead = false
  #stored: Stored

  constructor(part: Part, context: ParagraphContext) {
    this.#part = part
    this.#context = context
    this.#stored = parseStored(undefined, part)
    this.#view = new CardView(part.number, {
      edit: () => void this.#edit(),
      cancel: () => this.#cancel(),
      done: () => void this.done(),
      input: (text) => this.#input(text),
      dismiss: () => this.#setNotice(null),
    })
    this.#conflict = new Conflict(context.room, part)
    this.#view.addBelowText(this.#conflict.element)
    context.room.store.observe(part.grantKey).subscribe((record) => {
      this.#grant = parseGrant(record?.value)
      this.render()
    })
    context.room.locks.observe(part.lock).subscribe((lock) => this.#observed(lock))
    context.room.store.observe(part.key).subscribe((record) => this.#show(record))
    // `observe` waits for the room if the key is absent, as that of an unedited paragraph is.
    context.room.store.entries('', { consistency: 'local' }).then(
      (copy) => {
        // A newcomer's copy is empty, and says nothing about the paragraph.
        if (copy.length > 0 && !this.#isRead) this.#show(copy.find(({ key }) => key === part.key))
      },
      // The status line tells why the room has failed.
      () => {},
    )
    this.render()
  }

  get element(): HTMLElement {
    return this.#view.element
  }

  render(): void {
    const { room, isPresent } = this.#context
    // A newcomer's store is empty until it has the room, and with it the members' names.
    const hasRoom = room.members.current.some(({ self, state }) => !self && state !== undefined)
    this.#isLoaded ||= this.#isRead && (hasRoom || isPresent())
    // A draft that waits for its lock is no write yet, so `warnOfUnsaved` does not know it.
    if (this.#draft) addEventListener('beforeunload', this.#warnOfDraft)
    else removeEventListener('beforeunload', this.#warnOfDraft)
    const card = this.#card()
    this.#view.render(card)
    if (this.#isLoaded) this.#conflict.render(this.#stored, card.mode === 'free')
  }

  #card(): Card {
    const { room, directory, tokenOf } = this.#context
    const mode = this.#mode()
    const { holder = null, waiters = [] } = mode === 'away' ? {} : (this.#lock ?? {})
    const doing = this.#doing
    const mine = 'lock' in doing ? doing.lock : null
    const place = waiters.indexOf(room.peerId) + 1
    const token = mine ? mine.token : holder === null ? null : tokenOf(this.#part.lock)
    const { text, by } = this.#stored
    return {
      mode,
      hasMajority: room.status === 'ready',
      text,
      hasDraft: this.#draft !== null,
      isDraftBehind: this.#draft !== null && this.#draft.base !== text,
      by,
      holder: mine ? directory.show(room.peerId) : holder === null ? null : directory.show(holder),
      // Until its holder has counted it, the number of the new grant is not known.
      grant: token === this.#grant?.token ? this.#grant : null,
      queue: waiters.map((peerId) => directory.show(peerId)),
      place: place > 0 ? place : null,
      saving: 'saving' in doing ? this.#savingOf(doing.saving) : null,
      loading: !this.#isLoaded,
      notice: this.#notice,
    }
  }

  #savingOf(saving: WriterState): Card['saving'] {
    return saving !== 'saved' && this.#context.room.status === 'no-quorum' ? 'stuck' : saving
  }

  #mode(): Card['mode'] {
    const doing = this.#doing
    switch (doing.type) {
      case 'nothing':
        if (!this.#context.isPresent()) return 'away'
        return (this.#lock?.holder ?? null) === null ? 'free' : 'taken'
      case 'asking':
        return 'waiting'
      case 'editing':
        return doing.lock.state === 'unsure' ? 'unsure' : 'held'
      default:
        return doing.type
    }
  }

  async #edit(): Promise<void> {
    if (this.#doing.type !== 'nothing') return
    const { room, self } = this.#context
    const controller = new AbortController()
    // An unsaved text stays in sight, to be copied into the field.
    if (this.#notice?.unsaved === undefined) this.#notice = null
    this.#isDoneEarly = false
    this.#do({ type: 'asking', controller })
    this.#view.focusField()
    let lock: Lock
    try {
      const { signal } = controller
      lock = await room.locks.acquire(this.#part.lock, { signal, attributes: self })
    } catch (error) {
      this.#do({ type: 'nothing' })
      const why = error instanceof RoomLeftError ? 'this page has left the room' : messageOf(error)
      if (!controller.signal.aborted) this.#fail(`The lock was not granted: ${why}.`)
      return
    }
    this.#do({ type: 'opening', lock })
    lock.signal.addEventListener('abort', () => this.#lost(lock, lock.signal.reason))
    await this.#open(lock)
  }

  /**
   * Reads the text and counts this grant. No other page writes under this page's lock, so the text stays as it was read until this
   * page changes it.
   */
  async #open(lock: Lock): Promise<void> {
    const { room, self, granted } = this.#context
    const { key, grantKey } = this.#part
    let stored: Stored
    try {
      const [text, grant] = await Promise.all([room.store.get(key), room.store.get(grantKey)])
      stored = parseStored(text?.value, this.#part)
      const number = (parseGrant(grant?.value)?.number ?? 0) + 1
      await room.store.set(grantKey, { number, token: lock.token }, { fence: lock })
    } catch (error) {
      if (this.#has(lock)) this.#giveUp(lock, `The paragraph could not be opened: ${messageOf(error)}.`)
      return
    }
    if (!this.#has(lock)) return
    const writer = new LatestWriter({
      initial: stored.text,
      write: (text) => room.store.set(key, { text, by: self }, { fence: lock }),
      // The same text may be written twice under one token, since no other page writes in between.
      mayRetry: (error) => !(error instanceof StaleFenceError) && lock.state !== 'lost' && room.status !== 'failed',
      onState: (saving) => this.#saving(lock, saving),
      onFailure: (error) => this.#lost(lock, error),
    })
    const text = this.#takeDraft(stored.text)
    this.#view.fill(text)
    this.#do({ type: 'editing', lock, writer, saving: 'saved' })
    writer.set(text)
    if (this.#isDoneEarly) await this.done()
    else granted(this.#part.number)
  }

  /** Returns the stored text with what the person has typed. A draft that does not fit goes into a notice. */
  #takeDraft(stored: string): string {
    const draft = this.#draft
    if (!draft) return stored
    this.#draft = null
    const text = applyDraft(draft, stored)
    if (text !== null) return text
    this.#notice = {
      text: 'Another page changed the same part while you waited. This was not saved:',
      unsaved: draft.text,
    }
    return stored
  }

  #input(text: string): void {
    if ('writer' in this.#doing) {
      this.#doing.writer.set(text)
      return
    }
    const base = this.#draft?.base ?? this.#stored.text
    // After a refusal the field stays, also if its text is the old one again.
    this.#draft = text === base && this.#doing.type !== 'nothing' ? null : { base, text }
    this.render()
  }

  #cancel(): void {
    if (this.#doing.type === 'asking') this.#doing.controller.abort()
    else this.#notice = null
    this.#draft = null
    this.render()
  }

  /** Saves the text, then releases the lock. If the lock has not come yet, resolves at once and does that later. */
  async done(): Promise<void> {
    const doing = this.#doing
    this.#isDoneEarly = doing.type === 'asking' || doing.type === 'opening'
    if (doing.type !== 'editing') return
    const { lock, writer } = doing
    this.#do({ ...doing, type: 'closing' })
    await writer.flush()
    if (!this.#has(lock)) return
    try {
      await lock.release()
      if (this.#has(lock)) this.#do({ type: 'nothing' })
    } catch (error) {
      if (this.#has(lock)) this.#giveUp(lock, `The lock was not given back in good order: ${messageOf(error)}.`)
    }
  }

  #giveUp(lock: Lock, text: string): void {
    this.#do({ type: 'nothing' })
    this.#fail(text)
    lock.release().catch(() => {})
  }

  #fail(text: string): void {
    this.#setNotice({ text: this.#draft ? `${text} Your text is not saved, and stays in the field.` : text })
  }

  /** The room has taken the lock, or refused a write. What it has not confirmed is shown to the person who typed it. */
  #lost(lock: Lock, error: unknown): void {
    const doing = this.#doing
    if (!this.#has(lock) || doing.type === 'nothing') return
    const unsaved = 'writer' in doing ? doing.writer.unsaved : null
    if ('writer' in doing) doing.writer.stop()
    this.#do({ type: 'nothing' })
    const what = unsaved === null ? 'Everything you typed was saved.' : 'This was not saved any more:'
    if (doing.type === 'opening') this.#fail(lossSentence(error))
    else this.#setNotice({ text: `${lossSentence(error)} ${what}`, ...(unsaved !== null && { unsaved }) })
    this.#context.log.add(`You lost paragraph ${this.#part.number}`, this.#context.room.peerId)
    this.#context.announce(`You lost the lock of paragraph ${this.#part.number}.`)
    lock.release().catch(() => {})
  }

  #has(lock: Lock): boolean {
    return 'lock' in this.#doing && this.#doing.lock === lock
  }

  #saving(lock: Lock, saving: WriterState): void {
    const doing = this.#doing
    if (this.#has(lock) && 'saving' in doing) this.#do({ ...doing, saving })
  }

  #do(doing: Doing): void {
    this.#doing = doing
    this.render()
    this.#context.lockChanged()
  }

  #setNotice(notice: Notice | null): void {
    this.#notice = notice
    this.render()
  }

  #show(record: Revised<Value> | undefined): void {
    this.#isRead = true
    this.#isLoaded ||= record !== undefined
    this.#stored = parseStored(record?.value, this.#part)
    this.render()
  }

  #observed(lock: LockObservation): void {
    const before = this.#lock
    this.#lock = lock
    this.render()
    if (before?.holder !== lock.holder || before.waiters.join() !== lock.waiters.join()) this.#context.lockChanged()
    // Before the room is ready, the holder is the one that this peer's disk remembers, and may be gone.
    if (before && before.holder !== lock.holder && this.#context.room.status === 'ready') this.#tell(lock.holder)
  }

  #tell(holder: string | null): void {
    const { directory, log, announce } = this.#context
    const { number } = this.#part
    if (holder === null) {
      log.add(`Paragraph ${number} is free`)
    } else {
      const sentence = () =>
        `${directory.isSelf(holder) ? 'You hold' : `${directory.name(holder)} holds`} paragraph ${number}`
      log.add(sentence, holder)
      if (!directory.isSelf(holder)) announce(`${sentence()}.`)
    }
  }
}

function lossSentence(error: unknown): string {
  if (error instanceof StaleFenceError) return 'The room refused a write: its token is not current any more.'
  if (!(error instanceof LockLostError)) return `The lock is gone: ${messageOf(error)}.`
  switch (error.reason) {
    case 'expired':
    case 'frozen':
      return 'The room heard nothing from this page for too long, and passed the lock on.'
    case 'stolen':
    case 'revoked':
      return 'Another member took the lock.'
    case 'reset':
      return 'You have met the others again, and a lock from the time apart does not count there.'
    case 'left':
      return 'This page is not in the room any more, so it holds nothing.'
  }
}
