/**
 * A browser's first visit to a room, or its return (R4). The page reads the box's copy itself, and the app gets a handle on it while the
 * usual call is still under way. In each doubt the app gets the result of that call.
 */
import type { FirstCopy } from '../../client/early/copy.js'
import { lastIdsOf, proposalFor } from '../../client/early/identity.js'
import { EarlyPeer } from '../../client/early/peer.js'
import { peerOf } from '../../client/entry-peer.js'
import { installed } from '../../client/installed.js'
import { checkJoin, type Joining } from '../../client/options.js'
import { dialAhead } from '../../client/page/network/ahead.js'
import { requirePlatform } from '../../client/platform.js'
import type { Room } from '../../client/room.js'
import { keysOf } from '../../client/secret.js'
import { loadFirstCopy, loadLaterCopy } from '../../mailbox/first/copy.js'
import { type Failure, internalFailure } from '../../shared/failure.js'
import { peoplePrefix } from '../../shared/people.js'
import type { RoomKeys } from '../../shared/secret.js'
import type { AnyRoom } from '../any-room.js'
import { BarFrame } from '../bar/frame.js'
import { askForName } from '../bar/name-form.js'
import { checkOpened, noteOpened, type Opened } from '../facts.js'
import { roomOfAddress } from '../link/address.js'
import { guardHistory } from '../link/history.js'
import { type Invite, parseInvite } from '../link/invite.js'
import { findRoom, type KnownRoom, tabKeyOf } from '../link/known-rooms.js'
import { linkTo, secretInAnchor } from '../link/links.js'
import { namesOf, observePeople } from '../people/people.js'
import { type NameAnswer, readLastName, readUser, storeLastName, storeUser } from '../people/person.js'
import { keepText, readText } from '../storage.js'
import { type FirstOptions, firstOptionsOf } from './options.js'

/** The rest of the code loads without the server's answer after this long, ms: two round trips of a bad line. */
const answerWithin = 1_000
/** The usual call goes on by itself after this long, ms. A blocked database may never answer. */
const preparedWithin = 3_000

/** Where the invite of a first visit comes from. */
export interface Invitation {
  readonly invite: Invite
  /** Adds the room to this browser's list. The usual call does that once more. */
  list(): Promise<KnownRoom>
  linkTo(secret: string): string
  /** False if the app's code may need the room's mailbox within a call, so that its handle has to wait for that. */
  readonly mayLackMailbox: boolean
}

/** By their secrets, the first visits whose usual calls have not settled. */
const begun = /* @__PURE__ */ new Map<string, FirstVisit>()

/** As `beginFirstVisit`, for the room of the page's address. */
export function firstVisitOfAddress(name: string, options: unknown, mayLackMailbox = false): FirstVisit | undefined {
  if (typeof location === 'undefined' || installed.length > 0) return undefined
  // Back may have led to a room that this tab has removed.
  guardHistory()
  const invite = parseInvite(secretInAnchor(location.hash.slice(1)) ?? '')
  if (!invite || invite.isCut) return undefined
  return beginFirstVisit(name, options, { invite, list: () => roomOfAddress(name), linkTo, mayLackMailbox })
}

/** Undefined if the room cannot open early, as with these options of `openRoom`. Never throws. */
export function beginFirstVisit(name: string, given: unknown, invitation: Invitation): FirstVisit | undefined {
  const { secret } = invitation.invite
  const known = begun.get(secret)
  const listed = findRoom(secret)
  const isReload = listed && readText('sessionStorage', tabKeyOf(name)) === secret
  const mayBegin = globalThis.navigator?.onLine && !isReload && !listed?.ended && !listed?.unused
  const options = installed.length === 0 && (known || mayBegin) && firstOptionsOf(name, given)
  if (!options) return undefined
  if (known) return known.name === name ? known : undefined
  const visit = new FirstVisit(name, options, invitation, listed !== undefined)
  begun.set(secret, visit)
  return visit
}

export class FirstVisit {
  readonly name: string
  /** Resolves when `user` and `answer` are set, or will not be. Never rejects. */
  readonly prepared: Promise<void>
  /** Resolves when further downloads no longer delay the copy. */
  readonly answered: Promise<void>
  /** A `join` as this user continues with the early peer. */
  user: string | undefined
  /** Resolves with the person that she has picked, or with null once the page has any other answer to the name question. */
  answer: Promise<NameAnswer | null> | undefined
  readonly #options: FirstOptions
  readonly #invitation: Invitation
  /** The last one has the present user. */
  readonly #peers: EarlyPeer[] = []
  /** Aborts when the first usual call has settled. */
  readonly #entered = new AbortController()
  /** Resolves with the peer on which the app may have its handle now. */
  readonly #usable: Promise<EarlyPeer | undefined>
  /** Until the bar takes it. */
  #frame: BarFrame | undefined
  #copy: Promise<void> | undefined
  #usual: Promise<AnyRoom> | undefined
  #hasFailed = false
  #isPrepared = false

  constructor(name: string, options: FirstOptions, invitation: Invitation, isReturn: boolean) {
    this.name = name
    this.#options = options
    this.#invitation = invitation
    let onAnswer = (): void => {}
    this.answered = new Promise((resolve) => {
      onAnswer = resolve
      setTimeout(resolve, answerWithin)
    })
    if (invitation.mayLackMailbox) dialAhead(options.socketUrl)
    const frame = options.bar ? new BarFrame(options.words, options.bar) : undefined
    this.#frame = frame
    // A browser that returns has the rest of the code in its cache.
    if (isReturn) onAnswer()
    const preparing = isReturn ? this.#prepareReturn() : this.#prepare(frame, onAnswer)
    const late = new Promise<void>((resolve) => setTimeout(resolve, preparedWithin))
    this.prepared = Promise.race([preparing.catch(onAnswer), late]).then(() => {
      this.#isPrepared = true
    })
    this.#usable = this.prepared.then(() => this.#whenUsable()).catch(() => undefined)
  }

  /** The bar goes on in this frame, and removes it. It is given out once. */
  takeFrame(): BarFrame | undefined {
    const frame = this.#frame
    this.#frame = undefined
    frame?.sayTrouble(null)
    return frame
  }

  /** The rest of the code has not come, and the page tries again. */
  sayFailed(error: unknown): void {
    const { words } = this.#options
    this.#frame?.sayTrouble(navigator.onLine ? words.noServer : words.offline)
    if (!this.#hasFailed) console.warn(`comity: ${Object(error).message}`)
    this.#hasFailed = true
  }

  /**
   * `call` is the usual call of `openRoom`. Its handle keeps the room and the bar for as long as an early one lasts.
   * It gets a signal in place of the app's, which must not end a room that the app has already.
   */
  async open<P, S>(call: (signal?: AbortSignal) => Promise<Room<P, S>>, signal?: AbortSignal): Promise<Room<P, S>> {
    const passed = signal && new AbortController()
    const usual = (async () => call(passed?.signal))() as Promise<AnyRoom>
    const own = usual.catch(() => undefined)
    let isGiven = false
    const pass = (): void => passed?.abort(signal?.reason)
    signal?.addEventListener('abort', () => (isGiven ? void own.then(pass) : pass()), { once: true })
    this.#usual ??= usual
    if (this.#usual === usual)
      usual.then(
        (room) => this.#end(room),
        (error: unknown) => this.#end(undefined, error),
      )
    const peer = await Promise.race([this.#usable, usual.then(() => undefined)])
    if (!peer || signal?.aborted || this.#entered.signal.aborted) return usual as Promise<Room<P, S>>
    isGiven = true
    const room = peer.handle()
    const leave = room.leave.bind(room)
    room.leave = () => leave().then(async () => (await own)?.leave())
    void own.then((entered) => {
      // The room lacks the person that she has picked, so she has answered again. The app has it under the old user.
      if (entered && peerOf(entered) !== peer) location.reload()
      entered?.observeStatus().subscribe(({ status }) => status === 'left' && void leave())
    })
    return room as Room<P, S>
  }

  async #prepare(frame: BarFrame | undefined, onAnswer: () => void): Promise<void> {
    const [{ name }, { server, askName }, { invite, list }] = [this, this.#options, this.#invitation]
    const keys = await keysOf(name, invite.secret)
    const token = invite.pass || undefined
    const copy = loadFirstCopy({ name, keys, server, token, onAnswer }).catch(() => void onAnswer())
    const [ids, known] = await Promise.all([proposalFor(keys.localName), list()])
    if (!ids || readUser(keys.address) || !this.#mayShow(known)) return onAnswer()
    const peer = this.#addPeer(new EarlyPeer(this.#joiningOf(keys, token), ids, ids.browserId))
    this.#show(copy)
    if (askName && frame) this.answer = this.#ask(peer, frame)
  }

  async #prepareReturn(): Promise<void> {
    const [{ name }, { server, askName }, { invite, list }] = [this, this.#options, this.#invitation]
    const keys = await keysOf(name, invite.secret)
    const [ids, known] = await Promise.all([lastIdsOf(keys.localName), list()])
    const [stored, token] = [readUser(keys.address), known.passes?.[0] || undefined]
    if (!ids || (askName && !stored) || !this.#mayShow(known)) return
    const user = stored ?? ids.browserId
    this.#addPeer(new EarlyPeer(this.#joiningOf(keys, token), ids, user, true), known.isOwn)
    // A member may have removed her name, and she is asked again then.
    const listsHer = ({ variables }: FirstCopy): boolean => variables.some((one) => one.name === peoplePrefix + user)
    const copy = loadLaterCopy({ name, keys, server, token })
    this.#show(copy.then((found) => (found && (!askName || listsHer(found)) ? found : undefined)))
  }

  /** False once the usual call has gone on, and if the address has changed meanwhile. */
  #mayShow({ secret }: KnownRoom): boolean {
    return secret === this.#invitation.invite.secret && !this.#isPrepared && !this.#entered.signal.aborted
  }

  /** Throws if this page cannot have such a room. */
  #joiningOf(keys: RoomKeys, token: string | undefined): Joining {
    const joining = { ...checkJoin(this.name, this.#options.join), keys, token: token ? () => token : null }
    requirePlatform(joining)
    return joining
  }

  #show(copy: Promise<FirstCopy | undefined>): void {
    this.#copy = copy.then(
      (found) => {
        if (found) for (const one of this.#peers) one.show(found)
      },
      () => {},
    )
  }

  #addPeer(peer: EarlyPeer, isOwn = false): EarlyPeer {
    const [{ words, askName }, { invite, linkTo }] = [this.#options, this.#invitation]
    const room = peer.handle()
    const entering = Promise.resolve().then(() => this.#usual)
    entering.catch(() => {})
    const facts: Opened = {
      words,
      asksName: askName,
      hasUniqueNames: askName,
      isOwn,
      linkedSecret: invite.secret,
      link: () => linkTo(invite.secret),
      door: undefined,
      entering,
      forget: (how) => entering.then((entered) => checkOpened(entered).forget(how)),
    }
    noteOpened(room, facts)
    void room.leave()
    this.#peers.push(peer)
    this.user = peer.user
    return peer
  }

  /** The people come from the copy, or else from the room. */
  async #ask(peer: EarlyPeer, frame: BarFrame): Promise<NameAnswer | null> {
    const [room, asking] = [peer.handle(), new AbortController()]
    const [people, address] = [observePeople(room), peer.joining.keys?.address as string]
    const end = (): void => asking.abort()
    this.#entered.signal.addEventListener('abort', end)
    // Another tab of this browser may answer.
    people.subscribe((all) => all.has(room.user) && end(), asking)
    room.observeStatus().subscribe(({ status, error }) => (error || status === 'left') && end(), asking)
    frame.placement.look()
    const question = { people, mayPick: true, isUnique: true, offered: readLastName(), signal: asking.signal }
    const answer = await askForName(this.#options.words, frame.question, question)
    end()
    if (answer) {
      const user = 'user' in answer ? answer.user : room.user
      storeUser(address, user, keepText)
      storeLastName(address, 'name' in answer ? answer.name : (people.current.get(user)?.name ?? ''))
      // The room reports the failure that would reject this.
      if ('name' in answer)
        namesOf(room)
          .get(user)
          .set(answer.name)
          .catch(() => {})
      else if (peer.copy) this.#addPeer(new EarlyPeer(peer.joining, peer.ids, user)).show(peer.copy)
      this.user = user
    }
    void room.leave()
    return answer && 'user' in answer ? answer : null
  }

  async #whenUsable(): Promise<EarlyPeer | undefined> {
    await Promise.all([this.#copy, this.answer])
    const peer = this.#peers.at(-1)
    if (!this.#invitation.mayLackMailbox) await peer?.whole
    if (!peer?.copy || peer.user !== this.user) return undefined
    if (peer.isReturn) return peer
    const address = peer.joining.keys?.address as string
    const stored = readUser(address)
    // The next visit has to be of the same user, also if this tab closes before the browser has an id.
    return (stored ? stored === peer.user : !this.#options.askName && storeUser(address, peer.user)) ? peer : undefined
  }

  /** The usual call has resolved with `room`, or has rejected. */
  #end(room: AnyRoom | undefined, error?: unknown): void {
    begun.delete(this.#invitation.invite.secret)
    this.#entered.abort()
    this.takeFrame()?.remove()
    for (const peer of this.#peers) if (!room || peer.whole) peer.fail(failureOf(error))
  }
}

function failureOf(error: unknown): Failure {
  const { code, message, reason } = Object(error)
  return typeof code === 'string' ? ({ code, message, details: { reason } } as Failure) : internalFailure(error)
}
