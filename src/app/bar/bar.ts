/** The bar: a row with the status and the people, one panel below it, and the questions for a person. */
import { RoomAuthError, StorageError } from '../../client/errors.js'
import type { Listing } from '../listing.js'
import type { AnyRoom } from '../opened.js'
import type { Opening } from '../options.js'
import { namesOf, observePeople, type People } from '../people.js'
import { type NameAnswer, readLastName } from '../person.js'
import { observeSummary } from '../summary.js'
import type { Words } from '../words.js'
import { offerAnother, openAsAnother } from './another-person.js'
import { showConflicts } from './conflicts.js'
import { button, element, fill, live, setText } from './dom.js'
import { invitePanel } from './invite.js'
import { mount } from './mount.js'
import { askForName } from './name-form.js'
import { asError, attempt, notice } from './notice.js'
import { pasteForm } from './paste-form.js'
import { roomList } from './room-list.js'
import { showWayOut } from './way-out.js'

/** What the bar has once the page is in the room as its person. */
export interface Entered {
  readonly room: AnyRoom
  /** The result of `roomAddress`. */
  readonly address: string
  /** Asks which person is at the page. Resolves with false if the answer cannot be stored. */
  changePerson(): Promise<boolean>
}

export class Bar {
  readonly #name: string
  readonly #opening: Opening
  readonly #words: Words
  readonly #listing: Listing | undefined
  readonly #status = live('p', 'status', 'status')
  readonly #people = element('p', 'people quiet')
  readonly #invite: HTMLButtonElement
  readonly #menu: HTMLButtonElement
  readonly #news = element('div', 'line news')
  readonly #panel = element('div', 'panel')
  readonly #failure = element('div')
  readonly #question = element('div')
  readonly #wayOut = element('div')
  readonly #root: HTMLElement
  #entered: Entered | undefined
  #added: HTMLElement | undefined
  #hasStoppedTyping = false
  /** The button whose panel is open. */
  #pressed: HTMLButtonElement | undefined

  /** `listing` is undefined for an app that passes `secret`. The bar goes when `signal` aborts. */
  constructor(name: string, opening: Opening, listing: Listing | undefined, signal: AbortSignal) {
    const { words, bar, join } = opening
    this.#name = name
    this.#opening = opening
    this.#words = words
    this.#listing = listing
    const hasSignaling = [join.signaling ?? []].flat().length > 0
    const link = (): string => listing?.linkTo(listing.present() ?? '') ?? location.href
    this.#invite = this.#toggle(words.invite, () => [invitePanel(words, link(), hasSignaling)])
    this.#menu = this.#toggle(words.menu, () => this.#menuParts())
    this.#invite.hidden = true
    this.#menu.hidden = !listing
    this.#status.textContent = words.loading
    const facts = element('div', 'facts', this.#status, this.#people)
    const row = element('div', 'line top', facts, this.#invite, this.#menu)
    this.#root = element('section', '', row, this.#news, this.#panel, this.#failure, this.#question, this.#wayOut)
    this.#root.setAttribute('aria-label', words.bar)
    this.#root.onkeydown = (event) => {
      // A page's shortcuts see only the bar's host, and would take typing in its fields for commands.
      if ((event.target as Element).localName === 'input') event.stopPropagation()
      if (event.key !== 'Escape') return
      this.#pressed?.focus()
      this.#show(undefined)
    }
    mount(this.#root, typeof bar === 'boolean' ? undefined : bar, signal)
  }

  /** Shows the room's status, which also says why the question for a name has to wait. */
  follow(room: AnyRoom): void {
    const words = this.#words
    observeSummary(room).subscribe(({ text, state, cause }) => {
      setText(this.#status, text)
      this.#status.classList.toggle('good', !cause && (state === 'saved' || state === 'local'))
      this.#status.classList.toggle('bad', Boolean(cause) && cause !== 'connecting')
      if (room.error instanceof StorageError) this.#stopTyping()
      else if (cause === 'failed')
        fill(
          this.#failure,
          button(words.reload, () => location.reload()),
        )
    })
    // The status line has only the most urgent error, and not in a developer's words.
    room.addEventListener('error', ({ detail }) => console.warn(detail))
    if (!this.#opening.join.mailbox) showWayOut(room, words, this.#wayOut)
  }

  /** A link that was lost on its way has led to a new room, so the bar says that, and takes the link. */
  sayNew(isNew: boolean): void {
    const [words, listing, news] = [this.#words, this.#listing, this.#news]
    if (!listing || isNew === news.hasChildNodes()) return
    if (this.#pressed?.parentNode === news) this.#show(undefined)
    const toggle = this.#toggle(words.haveLink, () => [pasteForm(this.#name, words, listing.linkTo)])
    toggle.addEventListener('click', () => this.#panel.querySelector('input')?.focus())
    fill(news, isNew && element('p', '', words.justMade), isNew && toggle)
  }

  /** Resolves with null if the person cancels, which she can only without `signal`, or if that aborts. */
  askName(room: AnyRoom, signal: AbortSignal | undefined): Promise<NameAnswer | null> {
    const mayPick = this.#choosesUser
    this.#show(undefined)
    const question = { people: observePeople(room), mayPick, isUnique: mayPick, signal }
    return askForName(this.#words, this.#question, { ...question, offered: mayPick && signal ? readLastName() : '' })
  }

  open(entered: Entered): void {
    const { room, address } = entered
    const [conflict, offer] = [element('div'), element('div', 'offer')]
    this.#entered = entered
    this.#root.append(conflict, offer)
    this.#invite.hidden = false
    this.#menu.hidden = !this.#listing && !this.#choosesUser && !this.#opening.askName
    observePeople(room).subscribe((people) => setText(this.#people, this.#describe(people, room.user)))
    showConflicts(room, this.#words, conflict)
    if (this.#choosesUser) offerAnother(room, address, this.#words, offer)
  }

  addToMenu(part: HTMLElement): void {
    this.#added = part
    this.#menu.hidden = false
    if (this.#pressed === this.#menu) this.#show(this.#menu, this.#menuParts())
  }

  /** The room has not opened. The menu stays, since it leads to another one. */
  fail(error: unknown): void {
    const words = this.#words
    const isCutOff = error instanceof RoomAuthError && error.reason === 'secret'
    const text = isCutOff ? words.incompleteLink : words.error(asError(error))
    setText(this.#status, words.notOpened)
    this.#status.className = 'status bad'
    fill(this.#failure, notice(words, { text, choices: isCutOff ? [] : [[words.reload, () => location.reload()]] }))
  }

  /**
   * No disk would take her further typing, so a modal dialog makes the page inert. It does not reload by itself: that
   * would erase her last words, and join again after a logout. She can close it to copy those words.
   */
  #stopTyping(): void {
    if (this.#hasStoppedTyping) return
    this.#hasStoppedTyping = true
    const words = this.#words
    const reload = (): void => location.reload()
    const dialog = element('dialog')
    const choices = [[words.reload, reload] as const, [words.cancel, () => dialog.close()] as const]
    dialog.append(notice(words, { text: words.cannotStore, choices }))
    dialog.onclose = () => {
      dialog.remove()
      fill(this.#failure, button(words.reload, reload))
    }
    this.#root.append(dialog)
    if (dialog.isConnected) dialog.showModal()
  }

  /** False if the app has a login. */
  get #choosesUser(): boolean {
    return this.#opening.join.user === undefined
  }

  #describe(people: People, self: string): string {
    const words = this.#words
    const names = [...people].flatMap(([user, { name, isHere }]) => (isHere && user !== self ? name : []))
    const own = this.#opening.askName && people.get(self)?.name
    if (own && names.length === 0) return words.aloneAs(own)
    if (own) return words.names([words.you(own), ...names.sort((a, b) => a.localeCompare(b))])
    return names.length > 0 ? words.count(names.length + 1) : words.alone
  }

  #toggle(label: string, build: () => (HTMLElement | undefined)[]): HTMLButtonElement {
    const toggle = button(label, () => (this.#pressed === toggle ? this.#show(undefined) : this.#show(toggle, build())))
    toggle.setAttribute('aria-expanded', 'false')
    return toggle
  }

  #show(pressed: HTMLButtonElement | undefined, parts: (HTMLElement | undefined)[] = []): void {
    this.#pressed?.setAttribute('aria-expanded', 'false')
    this.#pressed = pressed
    pressed?.setAttribute('aria-expanded', 'true')
    this.#root.classList.toggle('in-menu', pressed === this.#menu)
    fill(this.#panel, ...parts)
  }

  #menuParts(): (HTMLElement | undefined)[] {
    const [entered, listing] = [this.#entered, this.#listing]
    const rooms = listing && roomList(this.#name, this.#words, listing, !this.#opening.invited)
    return [entered && this.#personButtons(entered), this.#added, rooms]
  }

  #personButtons({ room, address, changePerson }: Entered): HTMLElement {
    const [words, people, choosesUser] = [this.#words, observePeople(room), this.#choosesUser]
    const name = this.#opening.askName ? people.current.get(room.user)?.name : undefined
    /** The panel closes, so the result shows where failures do. */
    const choice = (label: string, choose: () => unknown): HTMLElement =>
      button(label, () => {
        const problem = live('p', 'alert', 'warning')
        this.#show(undefined)
        fill(this.#failure, problem)
        void attempt(words, problem, problem, choose).then(() => problem.textContent || problem.remove())
      })
    const rename = async (): Promise<void> => {
      const question = { people, mayPick: false, isUnique: choosesUser, renamed: room.user }
      const answer = await askForName(words, this.#question, question)
      if (answer && 'name' in answer) await namesOf(room).get(room.user).set(answer.name)
    }
    return element(
      'div',
      'buttons',
      name && choosesUser && choice(words.notMe(name), async () => (await changePerson()) || words.noStorage),
      name && choice(words.changeName, rename),
      choosesUser && choice(words.anotherPerson, () => openAsAnother(room, address, words)),
    )
  }
}
