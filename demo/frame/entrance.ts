/** The way into a room, on every page: shows which room the link names and whether it is private, or why the link opens none. */
import { byId, messageOf, setText } from './dom.js'
import { hasServer, hideOtherHosting } from './hosting.js'
import { splitFragment } from './pairing/link.js'
import { type BrokenLink, newFragment, type RoomLink, readLink } from './room-link.js'
import { connectShare } from './share.js'

const access = {
  private: {
    word: 'Private',
    meaning: `Only people with the whole link can enter.${hasServer ? ' The server learns neither name nor content.' : ''}`,
  },
  open: {
    word: 'Public',
    meaning: `${hasServer ? 'Anyone who knows the name of this room' : 'Any paired device'} can enter. “New room” makes a private one.`,
  },
}

const faults: Readonly<Record<BrokenLink['fault'], readonly [title: string, text: string]>> = {
  missing: ['This link is cut off', 'It leads to a private room, but the secret at its end is missing.'],
  wrong: ['This link is incomplete or mistyped', 'It leads to a private room, but its secret does not fit that room.'],
  foreign: [
    'This link belongs to another app',
    "It has that app's secret, and this page is Comity's demo. Start the app's own server, and reload.",
  ],
}

/** The room of this page's link. Null if there is none: the page then says why, in place of its content. */
export async function enterByLink(): Promise<RoomLink | null> {
  hideOtherHosting()
  reloadForOtherRooms()
  for (const id of ['new-room', 'no-entry-new']) byId(id, HTMLButtonElement).addEventListener('click', openNewRoom)
  connectShare()
  const link = await readLink(location.hash).catch(showFailure)
  if (link === null) return null
  if ('fault' in link) return showFault(link)
  showRoom(link)
  return link
}

/** Another room is another page: nothing of this one is left behind in it. An invitation to this room needs no reload. */
function reloadForOtherRooms(): void {
  const { hash } = location
  addEventListener('hashchange', (event) => {
    if (splitFragment(location.hash).room === hash) return
    // The next page takes the invitation, if there is one.
    event.stopImmediatePropagation()
    location.reload()
  })
}

function openNewRoom(): void {
  newFragment().then((fragment) => {
    location.hash = fragment
  }, showFailure)
}

function showRoom({ name, secret }: RoomLink): void {
  const kind = secret === null ? 'open' : 'private'
  const { word, meaning } = access[kind]
  const badge = byId('access', HTMLElement)
  setText(byId('room-name', HTMLElement), name)
  setText(byId('access-word', HTMLElement), word)
  badge.dataset['access'] = kind
  badge.title = meaning
  for (const element of document.querySelectorAll<HTMLElement>('.access-meaning')) setText(element, meaning)
  byId('room', HTMLElement).hidden = false
  if (secret === null) return
  for (const link of document.querySelectorAll<HTMLAnchorElement>('a.brand, a.try')) link.hash = location.hash
}

function showFault({ fault }: BrokenLink): null {
  // Before there were private rooms, `#room=7` named the open room "room=7".
  const name = location.hash.slice(1)
  byId('no-entry-named', HTMLElement).hidden = fault === 'foreign' || /&|secret/.test(name)
  byId('no-entry-advice', HTMLElement).hidden = fault === 'foreign'
  byId('no-entry-named-link', HTMLAnchorElement).hash = name.replaceAll('=', '%3D')
  return showNoEntry(...faults[fault])
}

function showFailure(error: unknown): null {
  for (const id of ['no-entry-advice', 'no-entry-new']) byId(id, HTMLElement).hidden = true
  return showNoEntry('No private rooms at this address', `The browser says: ${messageOf(error)}.`)
}

function showNoEntry(title: string, text: string): null {
  setText(byId('no-entry-title', HTMLElement), title)
  setText(byId('no-entry-text', HTMLElement), text)
  byId('no-entry', HTMLElement).hidden = false
  return null
}
