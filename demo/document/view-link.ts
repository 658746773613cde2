/** "Share a view-only link": serves the document's readers, and has the dialog that makes, shows and ends their link. */
import { colorOf, observePeople, observeSummary } from '../../src/app/index.js'
import { type Source, serveGuests } from '../../src/guests/index.js'
import type { Revised, Room } from '../../src/index.js'
import { byId, messageOf, onPress, setText, showStep } from '../frame/dom.js'
import { signalingUrl } from '../frame/hosting.js'
import { showQrCode } from '../frame/qr-code.js'
import { keyPrefix, samples } from './content.js'
import { paragraphsShare, readerOf, type SharedParagraph } from './shares.js'

/** The key of the link's ticket and its id. Comity keeps only a ticket's hash, and each member has to show the link. */
const linkKey = 'view-link'
/** How long a link lasts, ms: a week, so that a forgotten one ends by itself. */
const linkLasts = 7 * 24 * 3_600_000

/** Each open page of the document serves readers, and can end their link. */
export function connectViewLink(room: Room): void {
  // Without the transport of pairing, which a reader does not have.
  const guests = serveGuests(room, { signaling: signalingUrl })
  const texts = room.store.observeAll<{ text: string }>(keyPrefix)
  // A reader must not get a sample in place of a text that is still loading. The bar tells of a room that fails.
  texts.loaded.then(() => guests.share(paragraphsShare, paragraphsOf(room, texts))).catch(console.warn)
  const stored = room.store.observe<{ ticket: string; id: string }>(linkKey)
  const [dialog, address] = [byId('view', HTMLDialogElement), byId('view-address', HTMLInputElement)]
  const say = (text: string): void => setText(byId('view-news', HTMLElement), text)
  const summary = observeSummary(room)
  /** What the dialog says if the action that is under way has to wait. */
  let whileWaiting: string | undefined

  function draw(): void {
    const { ticket, id } = stored.current?.value ?? {}
    const isOpen = guests.tickets.current.some((open) => open.id === id)
    const mayMake = stored.isLoaded && guests.tickets.isLoaded && !whileWaiting
    showStep(dialog, isOpen ? 'link' : mayMake ? 'none' : '')
    if (whileWaiting) say(summary.current.cause ? whileWaiting : 'One moment…')
    address.value = isOpen ? new URL(`view#${ticket}`, location.href).href : ''
    // A page that is served by http is on this machine, where a phone cannot open it.
    const code = byId('view-code', HTMLImageElement)
    code.hidden = !isOpen || location.protocol !== 'https:'
    if (!code.hidden) showQrCode(code, address.value)
    const readers = guests.online.current.map(({ user }) => readerOf(user))
    setText(byId('view-count', HTMLElement), readers.length > 0 ? `${readers.length} reading` : '')
    setText(byId('view-readers', HTMLElement), `Reading now: ${readers.join(', ') || 'no reader'}`)
  }

  function connect(id: string, done: string, action: () => Promise<unknown>, waiting = 'One moment…'): void {
    onPress(byId(id, HTMLElement), async () => {
      if (whileWaiting) return
      whileWaiting = waiting
      draw()
      await action().then(
        () => say(done),
        (error: unknown) => say(`That did not work: ${messageOf(error)}.`),
      )
      whileWaiting = undefined
      draw()
    })
  }

  connect('view-make', '', async () => {
    const ticket = await guests.invite({ role: 'reader', expires: Date.now() + linkLasts })
    await room.store.set(linkKey, { ticket, id: guests.idOf(ticket) })
  })
  // All tickets end, since two members may each have made one at the same time.
  connect(
    'view-end',
    'The link has ended.',
    () => Promise.all(guests.tickets.current.map(({ id }) => guests.revoke(id))),
    'The link has not ended yet. It ends when this page is connected again.',
  )
  connect('view-copy', 'The link is copied.', async () => {
    address.select()
    await navigator.clipboard.writeText(address.value)
  })
  onPress(byId('view-open', HTMLElement), () => dialog.showModal())
  onPress(byId('view-close', HTMLElement), () => dialog.close())
  for (const source of [stored, guests.tickets, guests.online, summary]) source.subscribe(draw)
  draw()
}

/** Follows the texts, their locks and the names of the holders. */
function paragraphsOf(
  room: Room,
  texts: Source<ReadonlyMap<string, Revised<{ text: string }>>>,
): Source<readonly SharedParagraph[]> {
  const people = observePeople(room)
  const locks = samples.map((_, index) => room.locks.observe(keyPrefix + (index + 1)))
  return {
    get current() {
      return locks.map(({ current: { user } }, index) => ({
        text: texts.current.get(keyPrefix + (index + 1))?.value?.text ?? samples[index] ?? '',
        editor: user === null ? null : { name: people.current.get(user)?.name ?? 'A page', color: colorOf(user) },
      }))
    },
    subscribe(listener) {
      const stops = [texts, people, ...locks].map((source) => source.subscribe(listener))
      return () => {
        for (const stop of stops) stop()
      }
    },
  }
}
