/** Keeps the page's address and its room together while a router changes that address. The page wraps no method of `history`. */
import { parseInvite } from './invite.js'
import { isSecretOf } from './known-rooms.js'
import { isBare, isRoute, isTakenForRoute, lacksInvite, linkTo, secretInAnchor } from './links.js'

/** How long a changed address is left alone, ms. An app that leaves its room with its route does so meanwhile. */
const pause = 200

/** A page that still runs this long after the answer to "Leave site?" stays, ms. */
const staysAfter = 1_000

/** The event `currententrychange` of the Navigation API. */
interface EntryChange extends Event {
  readonly navigationType: string | null
  readonly from: { readonly url: string | null }
}

/** An address of another room reloads the page, and an address without an invite gets that back. */
export class AddressFollower {
  readonly #name: string
  readonly #signal: AbortSignal
  /** These three are kept, since the timer can outlast the globals of an app's test. */
  readonly #location = location
  readonly #history = history
  readonly #listen = addEventListener.bind(globalThis)
  /** The anchor at the call of `openRoom`. A router that has read it may put it back later. */
  readonly #atStart = location.hash
  /** Undefined if the link was cut off. */
  #secret: string | undefined
  /** The last address to which the person or the app has gone on purpose. */
  #askedFor: string | undefined
  /** A person can refuse a reload, and is then not asked again. */
  #reloadedFor: string | undefined
  /** The last address that has got its invite back. */
  #lent: { readonly before: string; readonly after: string } | undefined
  #timer: ReturnType<typeof setTimeout> | undefined

  constructor(name: string, signal: AbortSignal) {
    this.#name = name
    this.#signal = signal
  }

  /** The page has chosen that room, or none. It follows the address until the signal aborts. */
  start(secret: string | undefined): void {
    const signal = this.#signal
    this.#secret = secret
    // A pasted link changes only the anchor, which loads nothing.
    addEventListener('hashchange', () => (isRoute(this.#anchor) ? this.lookSoon() : this.#look()), { signal })
    addEventListener('popstate', this.#popped, { signal })
    const { navigation } = globalThis as { navigation?: EventTarget }
    // A page without an origin has the object, and no entries.
    if (navigation && Reflect.get(navigation, 'currentEntry'))
      navigation.addEventListener('currententrychange', (event) => this.#changed(event as EntryChange), { signal })
    else {
      addEventListener('click', this.lookSoon, { signal, capture: true })
      // The person may be about to copy the address.
      addEventListener('blur', () => this.#look(), { signal })
    }
    signal.addEventListener('abort', () => {
      clearTimeout(this.#timer)
      if (this.#lent?.after === this.#location.href)
        this.#history.replaceState(this.#history.state, '', this.#lent.before)
    })
    this.lookSoon()
  }

  readonly lookSoon = (): void => {
    clearTimeout(this.#timer)
    if (!this.#signal.aborted) this.#timer = setTimeout(() => this.#look(), pause)
  }

  /** An entry without a state comes from a plain link or the address bar, and any other from Back or Forward. */
  readonly #popped = ({ state }: PopStateEvent): void => {
    if (state === null) this.#askedFor = this.#location.href
    // The page has replaced each `#new` that it has followed, so a router has written this one.
    else if (this.#anchor === 'new') this.#write()
    this.lookSoon()
  }

  /** No event tells that the person has stayed. A timer does not run while the browser asks her. */
  readonly #unloading = (event: BeforeUnloadEvent): void => {
    const href = this.#reloadedFor
    const stay = (): void => {
      if (this.#signal.aborted || this.#location.href !== href || !this.#secret) return
      this.#reloadedFor = undefined
      this.#write()
    }
    setTimeout(() => {
      const wasAsked = event.defaultPrevented || (typeof event.returnValue === 'string' && event.returnValue !== '')
      if (wasAsked) setTimeout(stay, staysAfter)
    })
  }

  #changed({ navigationType, from }: EntryChange): void {
    if (navigationType === 'push') this.#askedFor = this.#location.href
    // Before it adds an entry, Vue Router writes its own idea of the present one. Back has to find the link there.
    if (navigationType === 'replace' && this.#secret && from.url === linkTo(this.#secret, this.#location))
      if (lacksInvite(this.#anchor) || (this.#isElsewhere && this.#isPutBack)) this.#write()
    this.lookSoon()
  }

  #look(): void {
    const [{ href }, present] = [this.#location, this.#anchor]
    if (!this.#isElsewhere) {
      if (lacksInvite(present)) this.#write()
      // The app has no such route. Unlike `replaceState`, this tells its router.
      else if (this.#secret && isTakenForRoute(present)) this.#location.replace(linkTo(this.#secret, this.#location))
    } else if (isBare(present))
      void isSecretOf(this.#name, parseInvite(present)?.secret ?? '').then(
        (isLink) => isLink && this.#reloadAt(href),
        console.warn,
      )
    else if (this.#isPutBack) this.#write()
    else this.#reloadAt(href)
  }

  get #anchor(): string {
    return this.#location.hash.slice(1)
  }

  get #isElsewhere(): boolean {
    const linked = secretInAnchor(this.#anchor)
    if (linked === undefined) return this.#anchor === 'new'
    const invite = parseInvite(linked)
    return !invite || invite.isCut || invite.secret !== this.#secret
  }

  /** True for the anchor that the page has followed already, such as `#new`. A reload for it would never end. */
  get #isPutBack(): boolean {
    if (this.#location.hash !== this.#atStart) return false
    return !this.#secret || (this.#history.state !== null && this.#location.href !== this.#askedFor)
  }

  #write(): void {
    if (!this.#secret) return
    const before = this.#location.href
    const isLent = lacksInvite(this.#anchor)
    this.#history.replaceState(this.#history.state, '', linkTo(this.#secret, this.#location))
    if (isLent) this.#lent = { before, after: this.#location.href }
  }

  #reloadAt(href: string): void {
    if (this.#signal.aborted || this.#location.href !== href || href === this.#reloadedFor) return
    this.#reloadedFor = href
    this.#listen('beforeunload', this.#unloading, { once: true })
    this.#location.reload()
  }
}
