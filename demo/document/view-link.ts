/** "Share a view-only link": serves the document's readers, and has the dialog that makes, shows and ends their link. */
import { type Guests, type Source, serveGuests } from '../../src/guests/index.js'
import type { Loadable, Revised, Room } from '../../src/index.js'
import { button, byId, el, messageOf, setText } from '../frame/dom.js'
import { hasServer, pageSuffix, signalingUrl } from '../frame/hosting.js'
import { chip, type Directory, type Person } from '../frame/person.js'
import { showQrCode } from '../frame/qr-code.js'
import type { RoomPage } from '../frame/room-page.js'
import { parts } from './content.js'
import { type Editor, editorsShare, readerOf, type Texts, textsShare } from './shares.js'
import { parseStored } from './stored.js'

/** The key of the `Link`. Comity keeps only a ticket's hash, and each member has to show the link. */
export const linkKey = 'view-link'

type Link = {
  readonly ticket: string
  /** Its `id` among `guests.tickets`. */
  readonly id: string
  /** In ms since 1970. */
  readonly expires: number
}

/** How long a link lasts, ms: a week, so that a forgotten one ends by itself. */
const linkLasts = 7 * 24 * 3_600_000

const count = el('span', { class: 'count', testid: 'reader-count', hidden: true })
const opener = button('Share a view-only link', { testid: 'view-link' }, () =>
  byId('view', HTMLDialogElement).showModal(),
)

/** The button is there from the start, so that nothing moves when the room has opened. */
export function addViewLinkButton(): void {
  opener.disabled = true
  opener.append(count)
  byId('new-room', HTMLButtonElement).after(opener)
}

/** Turns the button on. In a room that can have no guests, the dialog says what to do. */
export function connectViewLink(page: RoomPage): void {
  const { room, isPrivate } = page
  const dialog = byId('view', HTMLDialogElement)
  byId('view-close', HTMLButtonElement).addEventListener('click', () => dialog.close())
  byId('view-new-room', HTMLButtonElement).addEventListener('click', () => byId('new-room', HTMLButtonElement).click())
  const follow = (): void => {
    opener.disabled = room.status === 'left' || room.status === 'failed'
    if (!opener.disabled) return
    count.hidden = true
    dialog.close()
  }
  room.addEventListener('statuschange', follow)
  follow()
  if (!hasServer) showStep('static')
  else if (!isPrivate) showStep('public')
  else if (!opener.disabled) new LinkDialog(room, serveReaders(page))
}

function serveReaders({ room, directory, log }: RoomPage): Guests {
  // Without the transport of pairing, which a reader does not have.
  const guests = serveGuests(room, {
    signaling: signalingUrl,
    onError: (error) =>
      log.add(error.code === 'signaling' ? 'New readers cannot find this page' : `Error: ${error.message}`),
  })
  guests.share(textsShare, room.store.observeAll('paragraph/'), {
    view: (stored): Texts => parts.map((part) => parseStored(stored.get(part.key)?.value, part)),
  })
  guests.share(editorsShare, editorsOf(room, directory))
  return guests
}

/** Follows the locks, and the names and colours, which may arrive after a lock. */
function editorsOf(room: Room<Person>, directory: Directory): Source<readonly Editor[]> {
  const locks = parts.map((part) => room.locks.observe(part.lock))
  return {
    get current() {
      return locks.map(({ current: { holder } }) => {
        if (holder === null) return null
        const { name, color } = directory.show(holder)
        return { name, color }
      })
    },
    subscribe(listener) {
      const stops = [...locks.map((lock) => lock.subscribe(listener)), directory.onChange(listener)]
      return () => {
        for (const stop of stops) stop()
      }
    },
  }
}

function showStep(step: 'static' | 'public' | 'none' | 'link'): void {
  for (const element of byId('view', HTMLDialogElement).querySelectorAll<HTMLElement>('[data-steps]'))
    element.hidden = !element.dataset['steps']?.split(' ').includes(step)
}

class LinkDialog {
  readonly #room: Room<Person>
  readonly #guests: Guests
  readonly #stored: Loadable<Revised<Partial<Link> | null> | undefined>
  readonly #address = byId('view-address', HTMLInputElement)
  readonly #copy = byId('view-copy', HTMLButtonElement)
  readonly #make = byId('view-make', HTMLButtonElement)
  readonly #end = byId('view-end', HTMLButtonElement)
  readonly #news = byId('view-news', HTMLElement)
  /** What the dialog says while a write waits for the room; empty if none does. */
  #doing = ''

  constructor(room: Room<Person>, guests: Guests) {
    this.#room = room
    this.#guests = guests
    this.#stored = room.store.observe(linkKey)
    this.#copy.addEventListener('click', () => void this.#copyLink())
    this.#make.addEventListener(
      'click',
      () => void this.#run('Making the link…', 'The link was not made', () => this.#makeLink()),
    )
    this.#end.addEventListener(
      'click',
      () => void this.#run('Ending the link for all editors…', 'The end was not saved', () => this.#endLink()),
    )
    byId('view', HTMLDialogElement).addEventListener('close', () => setText(this.#copy, 'Copy'))
    for (const source of [this.#stored, guests.tickets, guests.online]) source.subscribe(() => this.#render())
    this.#render()
  }

  async #makeLink(): Promise<void> {
    const expires = Date.now() + linkLasts
    const ticket = await this.#guests.invite({ role: 'reader', expires })
    await this.#room.store.set(linkKey, { ticket, id: this.#guests.idOf(ticket), expires } satisfies Link)
  }

  /** Ends all tickets, since two members may each have made one at the same time. */
  async #endLink(): Promise<void> {
    await Promise.all(this.#guests.tickets.current.map(({ id }) => this.#guests.revoke(id)))
  }

  async #run(doing: string, failure: string, action: () => Promise<void>): Promise<void> {
    const problem = byId('view-problem', HTMLElement)
    problem.hidden = true
    this.#doing = doing
    this.#render()
    try {
      await action()
    } catch (error) {
      setText(problem, `${failure}: ${messageOf(error)}.`)
      problem.hidden = false
    }
    this.#doing = ''
    this.#render()
    // The pressed button is hidden now, and has lost the keyboard.
    ;(this.#address.value ? this.#copy : this.#make).focus()
  }

  /** Browsers may refuse: then the address is selected, to be copied by hand. */
  async #copyLink(): Promise<void> {
    try {
      await navigator.clipboard.writeText(this.#address.value)
      setText(this.#copy, 'Copied')
    } catch {
      this.#address.select()
    }
  }

  /** Null if the room has none, or its ticket has ended. Other peers wrote it, so it is checked. */
  #link(): Link | null {
    const { ticket, id = '', expires } = this.#stored.current?.value ?? {}
    if (typeof ticket !== 'string' || typeof expires !== 'number') return null
    return this.#guests.tickets.current.some((open) => open.id === id) ? { ticket, id, expires } : null
  }

  #render(): void {
    const link = this.#link()
    const readers = this.#guests.online.current
    const hasTickets = this.#guests.tickets.current.length > 0
    showStep(link ? 'link' : 'none')
    this.#showLink(link)
    this.#end.hidden = !hasTickets
    // Until then the room may have a link already.
    const isLoaded = this.#stored.isLoaded && this.#guests.tickets.isLoaded
    const wait = isLoaded ? this.#doing : 'Waiting for the room…'
    this.#make.disabled = wait !== ''
    this.#end.disabled = this.#doing !== ''
    setText(this.#news, wait || (this.#stored.current && !hasTickets ? 'The last link has ended.' : ''))
    setText(count, `${readers.length} reading`)
    count.hidden = readers.length === 0 || opener.disabled
    setText(byId('view-readers-title', HTMLElement), readers.length === 0 ? 'No reader is online.' : 'Reading now:')
    byId('view-readers', HTMLElement).replaceChildren(...readers.map(({ user }) => el('li', {}, chip(readerOf(user)))))
  }

  #showLink(link: Link | null): void {
    const address = link ? new URL(`view${pageSuffix}#${link.ticket}`, location.href).href : ''
    if (address === this.#address.value) return
    this.#address.value = address
    setText(this.#copy, 'Copy')
    if (!link) return
    // A page that is served by http is on this machine, where a phone cannot open it.
    const isForPhones = location.protocol === 'https:'
    const code = byId('view-code', HTMLImageElement)
    if (isForPhones) showQrCode(code, address)
    code.hidden = !isForPhones
    byId('view-local', HTMLElement).hidden = isForPhones
    const end = new Date(link.expires).toLocaleString('en', { dateStyle: 'medium', timeStyle: 'short' })
    setText(byId('view-expires', HTMLElement), end)
  }
}
