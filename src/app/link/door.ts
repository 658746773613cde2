/** A page's way into a room whose server may have passes. It follows a replaced link where it can, and else ends the room here. */

import { peerOf } from '../../client/entry-peer.js'
import { errorOf } from '../../client/error-of.js'
import { ComityError, RoomAuthError, RoomLeftError, StorageError } from '../../client/errors.js'
import type { JoinOptions } from '../../client/options.js'
import { MailboxError, observeSaving } from '../../mailbox/index.js'
import { askForPass, type PassState } from '../../mailbox/storage/pass.js'
import { createTurns, type InTurn } from '../../shared/in-turn.js'
import { proofOf } from '../../shared/secret-proof.js'
import type { AnyRoom } from '../any-room.js'
import { isTestPage } from '../page.js'
import { endTickets } from './end-tickets.js'
import { newPass } from './invite.js'
import { amend, findRoom, type KnownRoom, outlastsPage, remember } from './known-rooms.js'
import { flushPass, readMadePasses } from './made-passes.js'
import { withPasses } from './passes.js'

/** Why the server refuses all of this browser's passes. */
export type Verdict = 'replaced' | 'deleted'

/**
 * A page stays without direct links for this long, ms. By then it has stored its waiting writes, and the browser's other
 * tabs have ended their links too, through which a removed page could connect again.
 */
const cutFor = 1_200
/** A refused page asks the server again after this long, ms. The server has just answered, so its outage is likely short. */
const askAgainAfter = 2_000

const failures = {
  replaced: {
    code: 'room-auth',
    message: 'a member has replaced the link of this room',
    details: { reason: 'removed' },
  },
  deleted: { code: 'room-auth', message: 'a member has deleted this room', details: { reason: 'deleted' } },
} as const

/** What the server has said of a pass. */
interface Answer {
  readonly pass: string
  readonly state: PassState
}

export class Door {
  verdict: Verdict | undefined
  /** Called with the verdict. The room fails a moment later. */
  onshut: ((verdict: Verdict) => void) | undefined
  /** Called when the page has another pass, or is admitted after a verdict. Only a new visit can open the room then. */
  onpass: (() => void) | undefined
  readonly #name: string
  readonly #known: KnownRoom
  readonly #place: { readonly url: string; readonly room: string }
  /** Empty for the room's first link. */
  #pass: string
  #room: AnyRoom | undefined
  /** The requests run one at a time, so that none judges a pass that another is about to change. */
  readonly #inTurn: InTurn = createTurns()
  #hasPasses: boolean | undefined
  /** The last request has failed. */
  #lacksServer = false
  /** The pass that this page has made, until its bar has shown that link. Another tab may take the list's `made` first. */
  #made: string | undefined
  #nextCheck: ReturnType<typeof setTimeout> | undefined
  #ticketsEnded: Promise<void> | undefined

  /** Undefined unless one server alone stands between the room and its people, and the app has no token for it. */
  static of(name: string, known: KnownRoom, address: string, given: JoinOptions<never>): Door | undefined {
    const { mailbox, signaling, token } = given
    const url = mailbox?.url
    if (!url || token || isTestPage() || [signaling].flat().join() !== url) return undefined
    return new Door(name, known, { url, room: address })
  }

  private constructor(name: string, known: KnownRoom, place: { readonly url: string; readonly room: string }) {
    this.#name = name
    this.#known = known
    this.#place = place
    this.#pass = known.passes?.[0] ?? ''
  }

  /** For `join`. A room with its first link has no token, so a server without passes sees no difference. */
  get options(): { token?: () => string } {
    return this.#pass ? { token: () => this.#pass } : {}
  }

  /** Looks after the room from now on. */
  guard(room: AnyRoom): void {
    this.#room = room
    room.addEventListener('error', ({ detail }) => {
      if (detail instanceof RoomAuthError && detail.reason === 'token') this.#checkSoon(true)
    })
    let last: string | undefined
    observeSaving(room).subscribe(({ state, error }) => {
      const reason = error instanceof MailboxError && error.reason
      const moment = `${state === 'loading'} ${reason}`
      // At each visit, and after each outage, the server may have lost its disk.
      if (moment !== last && (reason === 'denied' || this.#listed.passes || this.#listed.ended))
        this.#checkSoon(reason === 'denied')
      last = moment
    })
  }

  /** Resolves with false if the server has no passes. Rejects with `MailboxError` if it has never answered. */
  async isOffered(): Promise<boolean> {
    return this.#hasPasses ?? (await this.#ask(this.#pass)) !== 'unsupported'
  }

  /** True for a refusal that ends with another pass or with a verdict, so a person need not read it. */
  explains(error: Error): boolean {
    if (!(error instanceof MailboxError) || this.#hasPasses === false) return false
    // The server ends each socket with the old pass, which looks like an outage to the mailbox.
    const isSentAway = this.#room !== undefined && peerOf(this.#room).waiting.isDenied && !this.#lacksServer
    return error.refusal === 'unauthorized' || (error.reason === 'unreachable' && isSentAway)
  }

  /** Resolves when the page has a new pass. That is on the disk before the server hears of it, since the answer may be lost. */
  replace(): Promise<void> {
    return this.#inTurn(async () => {
      const { secret } = this.#known
      // The key of a removed room must not come back.
      if (this.#room?.status === 'left' && !findRoom(secret))
        throw new RoomLeftError('this browser has removed the room')
      const { made, fitted } = this.#listed
      // The server may have taken the last pass without an answer. It takes the same one again.
      const next = made && made !== this.#pass && made !== fitted ? made : newPass()
      remember(this.#name, { ...withPasses(this.#listed, this.#pass, next), made: next, endsTickets: next })
      if (!outlastsPage(secret))
        throw new StorageError('this browser does not let the page store a new link, so the present one stays')
      await flushPass(this.#name, secret, next)
      this.#made = next
      const state = await this.#change(next)
      if (state !== 'fits') return this.#refuse(state)
      this.#cut()
      this.#use(next)
      await this.#ticketsEnded
    })
  }

  delete(): Promise<void> {
    return this.#inTurn(async () => {
      const state = await this.#change(null)
      return state === 'fits' || state === 'deleted' ? this.#shut('deleted') : this.#refuse(state)
    })
  }

  /** Tries a pass from a link, or with the empty text those that other tabs have stored. Resolves with true if the page has one that fits. */
  try(pass: string): Promise<boolean> {
    return this.#inTurn(async () => {
      if (pass) remember(this.#name, withPasses(this.#listed, this.#pass, pass))
      const isAdmitted = await this.#check()
      // A server that has lost its disk admits the page without a change of its pass.
      if (isAdmitted && this.verdict) this.onpass?.()
      return isAdmitted
    })
  }

  /** True once for a pass that this browser has made. The person has yet to send that link to the others. */
  takeNews(): boolean {
    const { made, ...rest } = this.#listed
    const isNew = made === this.#pass || this.#made === this.#pass
    if (made === this.#pass) remember(this.#name, rest)
    if (isNew) this.#made = undefined
    return isNew
  }

  get #listed(): KnownRoom {
    return findRoom(this.#known.secret) ?? this.#known
  }

  get #isOpen(): boolean {
    return this.#room !== undefined && this.#room.status !== 'left' && !this.#room.error
  }

  async #ask(token: string, next?: string | null): Promise<PassState> {
    const change = next !== undefined && { next, proof: await proofOf(this.#name, this.#known.secret) }
    const state = await askForPass({ ...this.#place, token, ...change }).catch((error: unknown) => {
      this.#lacksServer = true
      throw error
    })
    this.#lacksServer = false
    this.#hasPasses = state !== 'unsupported'
    return state
  }

  /** Without an answer the server may have made the change, so the page asks until it knows. */
  #change(next: string | null): Promise<PassState> {
    return this.#ask(this.#pass, next).catch((error: MailboxError) => {
      this.#checkLater(error)
      throw error
    })
  }

  /** `isRefused`: the page has stopped dialing, or cannot save, until it knows why. */
  #checkSoon(isRefused: boolean): void {
    this.#inTurn(async () => {
      if (this.#isOpen && !this.verdict && (await this.#check()) && isRefused) this.#dial()
    }).catch((error: MailboxError) => isRefused && this.#checkLater(error))
  }

  #checkLater({ reason }: MailboxError): void {
    if (reason !== 'unreachable') return
    clearTimeout(this.#nextCheck)
    this.#nextCheck = setTimeout(() => this.#checkSoon(true), askAgainAfter)
  }

  /** Resolves with true if the server has passes, and admits the page. */
  async #check(): Promise<boolean> {
    const own = await this.#askForOwn()
    if (own.state === 'replaced') this.#cut()
    const { pass, state } = (own.state === 'replaced' && (await this.#askForOthers())) || own
    if (state === 'fits') this.#use(pass)
    if (state === 'replaced' || state === 'deleted') this.#shut(state)
    else amend(this.#known.secret, 'ended', undefined)
    return state === 'fits' || state === 'none'
  }

  /** A server that has lost its disk gets a pass that has fitted before. Any other could be a slip, and would lock all members out. */
  async #askForOwn(): Promise<Answer> {
    const [{ fitted }, pass] = [this.#listed, this.#pass]
    const state = await this.#ask(pass)
    return state === 'none' && fitted ? { pass: fitted, state: await this.#ask(fitted, fitted) } : { pass, state }
  }

  /** The first of this browser's other passes that is not replaced. */
  async #askForOthers(): Promise<Answer | undefined> {
    const made = await readMadePasses(this.#name, this.#known.secret)
    const { passes = [], fitted } = this.#listed
    for (const pass of new Set([...passes, ...made])) {
      const state = pass && pass !== this.#pass ? await this.#ask(pass) : 'replaced'
      // The list has lost this pass in a crash, and with it the note of what was left to do.
      if (state === 'fits' && pass !== fitted && !passes.includes(pass))
        for (const field of ['made', 'endsTickets'] as const) amend(this.#known.secret, field, pass)
      if (state !== 'replaced') return { pass, state }
    }
    return undefined
  }

  /** The server has not made the change that this page has asked for. */
  async #refuse(state: PassState): Promise<never> {
    if (state === 'unsupported')
      throw new MailboxError(
        'no-mailbox',
        'the server stores no new passes: it needs mailboxes in a directory, and no authorize, keep, redis or revocable: false',
      )
    await this.#check()
    if (this.verdict) throw errorOf(failures[this.verdict])
    throw new ComityError('conflict', 'the link has just been replaced, and this page has the new one', {
      retryable: true,
    })
  }

  #use(pass: string): void {
    const listed = findRoom(this.#known.secret)
    // A room that another tab has removed meanwhile must not come back.
    if (listed && (listed.fitted !== pass || listed.passes?.[0] !== pass)) {
      // A made pass that has fitted and is replaced is no news, and must not be set again.
      const { made, ...rest } = listed
      remember(this.#name, {
        ...withPasses(made !== pass && made === listed.fitted ? rest : listed, pass),
        fitted: pass,
      })
    }
    const room = this.#room
    if (room && !this.verdict) setTimeout(() => this.verdict || peerOf(room).cutLinks(false), cutFor)
    if (room && !this.verdict) this.#ticketsEnded = endTickets(this.#name, this.#known.secret, pass, room)
    if (pass === this.#pass) return
    this.#pass = pass
    this.#dial()
    this.onpass?.()
  }

  #dial(): void {
    if (!this.#room || this.verdict) return
    const peer = peerOf(this.#room)
    peer.updateOptions({ ...peer.joining, ...this.options })
  }

  /** A direct link may lead to a page that is to stay out. */
  #cut(): void {
    if (this.#room) peerOf(this.#room).cutLinks(true)
  }

  #shut(verdict: Verdict): void {
    const room = this.#room
    amend(this.#known.secret, 'ended', verdict)
    if (this.verdict || !room) return
    this.verdict = verdict
    this.#cut()
    this.onshut?.(verdict)
    const { connection } = peerOf(room)
    setTimeout(() => connection.ended ?? connection.fail(failures[verdict]), cutFor)
  }
}
