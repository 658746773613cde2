/** The document page: paragraphs that the members of a room edit, one member at a time. */

import { byId, messageOf, setText } from '../frame/dom.js'
import { hasServer } from '../frame/hosting.js'
import { openRoomPage, type RoomPage } from '../frame/room-page.js'
import { parts } from './content.js'
import { LockTable } from './lock-table.js'
import { Paragraph } from './paragraph.js'
import { CardView } from './paragraph-view.js'
import { addViewLinkButton, connectViewLink, linkKey } from './view-link.js'

/** The certainty of a lock ends without an event: the paragraphs are rendered anew this often, ms. */
const renderEvery = 250

let paragraphs: readonly Paragraph[] = []

function render(): void {
  for (const paragraph of paragraphs) paragraph.render()
}

function showDocument(page: RoomPage): () => Promise<unknown> {
  const { room, self, directory, log, panel, status } = page
  const live = byId('announce', HTMLElement)
  const table = new LockTable(room, () => {
    panel.showLocks(table.held, table.pending)
    render()
  })
  const context = {
    room,
    self,
    directory,
    lockChanged: () => table.refresh(),
    isPresent: () => room.status === 'ready' || status.lacksPeers,
    tokenOf: (lock: string) => table.tokenOf(lock),
    log,
    announce: (text: string) => setText(live, text),
    granted: (number: number) => tellOfGrant(number, live),
  }
  paragraphs = parts.map((part) => new Paragraph(part, context))
  byId('paragraphs', HTMLElement).replaceChildren(...paragraphs.map(({ element }) => element))
  room.members.subscribe(render)
  room.unmerged.subscribe((unmerged) => {
    render()
    // Neither the count of grants nor the view-only link is a person's work.
    const counts = unmerged.filter(
      ({ key, reason }) => reason !== 'pending' && (key === linkKey || parts.some(({ grantKey }) => grantKey === key)),
    )
    if (counts.length === 0) return
    room.dismiss(counts.map(({ id }) => id)).catch((error: unknown) => log.add(`Error: ${messageOf(error)}`))
  })
  setInterval(render, renderEvery)
  table.refresh()
  connectViewLink(page)
  return () => Promise.all(paragraphs.map((paragraph) => paragraph.done()))
}

/** While the person looks at another tab, the title of this one says that the paragraph is theirs. */
function tellOfGrant(number: number, live: HTMLElement): void {
  const text = `You can edit paragraph ${number}.`
  setText(live, text)
  if (document.visibilityState === 'visible') return
  const { title } = document
  document.title = `● ${text}`
  const restore = () => {
    document.title = title
  }
  document.addEventListener('visibilitychange', restore, { once: true })
}

/** Cards of the size of the coming paragraphs, so that nothing moves when the text is there. */
function showSkeletons(): void {
  const none = {
    mode: 'away',
    hasMajority: true,
    hasDraft: false,
    isDraftBehind: false,
    by: null,
    holder: null,
    grant: null,
    queue: [],
    place: null,
    saving: null,
    notice: null,
  } as const
  const nothing = () => {}
  const actions = { edit: nothing, cancel: nothing, done: nothing, input: nothing, dismiss: nothing }
  const cards = parts.map(({ number, text }) => {
    const view = new CardView(number, actions)
    view.render({ ...none, text, loading: true })
    return view.element
  })
  byId('paragraphs', HTMLElement).replaceChildren(...cards)
}

/** The keyboard of a phone covers the lower half of the page: the field that has the focus moves above it. */
function keepFieldInSight(): void {
  visualViewport?.addEventListener('resize', () => {
    const { activeElement } = document
    if (activeElement instanceof HTMLTextAreaElement) activeElement.scrollIntoView({ block: 'nearest' })
  })
}

keepFieldInSight()
showSkeletons()
addViewLinkButton()
const pause = hasServer ? 'Edits wait for them.' : 'You can edit this browser’s last copy; it is merged when you meet.'
void openRoomPage({ rooms: '', show: showDocument, render, pause, partition: 'continue' })
