/** `recordsOf`: checks its arguments, and joins the parts that all records of a kind share. */
import type { AnyRoom } from '../app/any-room.js'
import { replayJournal } from '../app/draft-journal.js'
import { type DraftPlace, draftPlaceOf } from '../app/drafts.js'
import { openedOf } from '../app/facts.js'
import { checkObject, typeOf } from '../client/arguments.js'
import { ComityError } from '../client/comity-error.js'
import { findPeer, peerOf } from '../client/entry-peer.js'
import { optionsOf } from '../client/ignored-options.js'
import { type Observable, report } from '../client/observable.js'
import type { Room } from '../client/room.js'
import { Backend } from './backend.js'
import { Company, type News } from './company.js'
import { Deletions } from './deletions.js'
import { Drafts } from './drafts.js'
import { hushIn } from './hush.js'
import { checkId, newId } from './ids.js'
import { observeList } from './list.js'
import { NewDrafts } from './new-drafts.js'
import { FormRecord, type Parts } from './record.js'
import { Sender } from './sender.js'
import { ofBrowser, type Surroundings } from './surroundings.js'
import type { RecordId, RecordList, Records, RecordsOptions, RecordVersion } from './types.js'
import type { Values } from './values.js'

/**
 * The records of one kind in the app's own backend, such as `'customer'`. The backend decides each save by its version.
 * The room adds who is where, a lock for each record, and the news of a save, so a form also works without the room.
 *
 * Call it once for each kind when the app starts, since it also sends the saves that earlier pages have left. `room` is
 * the result of `openRoom`, and need not be awaited. `kind` has 1 to 32 letters, digits, `_` or `-`.
 *
 * Throws `TypeError` for wrong arguments. This module can be imported on a server.
 */
export function recordsOf<
  V extends object = Record<string, unknown>,
  I extends RecordId = RecordId,
  N extends RecordVersion = RecordVersion,
  P = unknown,
  S = unknown,
>(room: Room<P, S> | PromiseLike<Room<P, S>>, kind: string, options: RecordsOptions<V, I, N>): Records<V, I> {
  if (!findPeer(room) && typeof Object(room).then !== 'function')
    throw new TypeError(`room: expected the result of openRoom(), got ${typeOf(room)}`)
  if (typeof kind !== 'string' || !/^[\w-]{1,32}$/.test(kind))
    throw new TypeError('kind: expected 1 to 32 letters, digits, _ or -')
  const given = optionsOf(checkObject(options, 'options'), 'recordsOf()', 'load, save, create, takeOver, live')
  for (const [name, type] of Object.entries({
    load: 'function',
    save: 'function',
    create: 'function',
    takeOver: 'boolean',
    live: 'boolean',
  }))
    if (typeof given[name] !== type && (name === 'load' || name === 'save' || given[name] !== undefined))
      throw new TypeError(`options.${name}: expected a ${type}, got ${typeOf(given[name])}`)
  const coming = room as AnyRoom | PromiseLike<AnyRoom>
  return createRecords(coming, placeOf(coming), kind, options as never, ofBrowser()) as Records<V, I>
}

/** Resolves when the person is known, and her drafts are there. */
export async function placeOf(room: AnyRoom | PromiseLike<AnyRoom>): Promise<DraftPlace> {
  return (await Promise.all([draftPlaceOf(room), replayJournal()]))[0]
}

/** `recordsOf` with checked arguments. */
export function createRecords(
  room: AnyRoom | PromiseLike<AnyRoom>,
  place: Promise<DraftPlace>,
  kind: string,
  options: RecordsOptions<Values>,
  surroundings: Surroundings,
): Records<Values> {
  const end = new AbortController()
  const { signal } = end
  const backend = new Backend(options, surroundings.clock)
  const drafts = new Drafts(kind, surroundings, signal)
  const parts = joinParts(room, place, kind, options, { backend, drafts, surroundings, signal })
  const { company } = parts
  let list: Observable<RecordList> | undefined

  /** The room does not give a page its own news. */
  function tell(news: News): void {
    company.tellChanged(news)
    company.heard.tell(news, '')
  }

  return {
    open(id, form: object) {
      if (signal.aborted) throw new TypeError('records: expected open ones, but close() was called')
      if (id === newId && !options.create)
        throw new TypeError(`options.create: expected a function, since the id '${newId}' stands for a new record`)
      const record = new FormRecord(checkId(id), form, parts)
      drafts.place?.login?.resume()
      return record
    },
    changed: (id) => tell({ key: `${checkId(id)}`, version: null }),
    deleted(id) {
      const key = `${checkId(id)}`
      if (!drafts.areClosed) drafts.set(key, undefined)
      tell({ key, version: null, isDeleted: true })
    },
    observe: () => (list ??= observeList(company, drafts, signal)),
    close: () => end.abort(),
  }
}

/** Makes the other parts that all records of a kind share, and lets them follow the room and the login. */
export function joinParts(
  room: AnyRoom | PromiseLike<AnyRoom>,
  place: Promise<DraftPlace>,
  kind: string,
  options: Pick<RecordsOptions<Values>, 'takeOver' | 'live'>,
  { backend, drafts, surroundings, signal }: Pick<Parts, 'backend' | 'drafts' | 'surroundings' | 'signal'>,
): Parts {
  const newDrafts = new NewDrafts(drafts, surroundings)
  const sender = new Sender(kind, { backend, drafts, newDrafts, surroundings, signal })
  const company = new Company(kind, surroundings.clock, signal)
  const deletions = new Deletions(backend, drafts, surroundings, signal)
  const { takeOver: mayTakeOver = true, live: sharesTyping = false } = options
  const hush = hushIn(surroundings, signal)

  function settleIn(found: DraftPlace): void {
    if (signal.aborted) return
    drafts.moveTo(found, signal)
    found.state.subscribe(sender.sendDue, { signal })
    found.state.subscribe(deletions.look, { signal })
    found.login?.followRoom(enter, signal)
  }

  function enter(found: AnyRoom): void {
    if (!signal.aborted) company.enter(found, signal)
  }

  sender.saved.add((key, version) => company.tellChanged({ key, version }), signal)
  company.heard.add(({ key, isDeleted }) => isDeleted && deletions.hear(key), signal)
  company.returned.add(sender.sendDue, signal)
  // The room's promise has the same failure.
  place.then(settleIn, () => {})
  // The bar tells of a room that has failed, and the forms go on. A wrong argument is the app's fault.
  Promise.resolve(room)
    .then((found) => {
      peerOf(found)
      if (!openedOf(found)?.login) enter(found)
    })
    .catch(
      (error: unknown) =>
        error instanceof ComityError || !surroundings.events || Object(error).name === 'AbortError' || report(error),
    )

  return { backend, drafts, newDrafts, sender, company, surroundings, mayTakeOver, sharesTyping, signal, hush }
}
