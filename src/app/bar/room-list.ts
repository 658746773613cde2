/** The menu's list of this browser's rooms. It also makes a new room, and takes a pasted link. */
import { ComityError } from '../../client/errors.js'
import { UnsentWorkError } from '../../client/unsent-work-error.js'
import type { Listing } from '../listing.js'
import type { OtherRooms } from '../other-rooms.js'
import { type KnownRoom, listRooms, makeRoom, outlastsPage } from '../rooms.js'
import type { Words } from '../words.js'
import { button, element, fill, live } from './dom.js'
import { attempt, notice } from './notice.js'
import { go, pasteForm } from './paste-form.js'

/** `reloads`: a change of room loads the page again. */
export function roomList(name: string, words: Words, listing: Listing, reloads: boolean): HTMLElement {
  const { others, present, linkTo } = listing
  const list = element('ul')
  const warners = new Map<string, () => void>()
  others.onwarning = (secret) => warners.get(secret)?.()
  listRooms(name)
    .then((rooms) => {
      for (const room of rooms) {
        const { row, warn } =
          room.secret === present() ? presentRow(words, room) : otherRow(words, others, room, linkTo(room.secret))
        list.append(row)
        warners.set(room.secret, warn)
      }
      return others.check()
    })
    .catch(console.warn)
  async function openNew(): Promise<void> {
    const { secret } = await makeRoom(name)
    // Without its row, the next page would not know that this browser may found the room.
    go(reloads && !outlastsPage(secret) ? new URL('#new', location.href).href : linkTo(secret))
  }
  const problem = live('p', 'alert', 'warning')
  // The second half of a double click would make a second room.
  const making = button(words.newRoom, ({ detail: clicks }) => clicks < 2 && attempt(words, heading, problem, openNew))
  const heading: HTMLElement = element('div', 'line', element('h2', '', words.rooms), making)
  return element('div', 'stack', heading, problem, list, pasteForm(name, words, linkTo))
}

interface Row {
  readonly row: HTMLElement
  /** Shows the room's present warning. */
  readonly warn: () => void
}

function titleOf(words: Words, room: KnownRoom): string {
  return room.title || words.untitled(new Date(room.firstOpenedAt ?? room.openedAt))
}

function presentRow(words: Words, room: KnownRoom): Row {
  const about = element('div', '', element('b', '', titleOf(words, room)), element('p', 'quiet', words.thisRoom))
  return { row: element('li', '', about), warn() {} }
}

function otherRow(words: Words, others: OtherRooms, room: KnownRoom, href: string): Row {
  const { secret } = room
  const link = element('a', '', titleOf(words, room))
  link.href = href
  link.onclick = (event) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return
    event.preventDefault()
    go(href)
  }
  const [warning, problem, question] = [element('p', 'warning'), live('p', 'alert', 'warning'), element('div')]
  const about = element('div', '', link, element('p', 'quiet', words.lastOpened(new Date(room.openedAt))), warning)
  const removing = button(words.remove, ({ detail: clicks }) => {
    // The second half of a double click would remove the room that moves up.
    if (clicks > 1) return
    if (others.warnings.has(secret)) ask()
    else void attempt(words, row, problem, () => remove({ ifSaved: true }))
  })
  removing.setAttribute('aria-description', link.textContent ?? '')
  const row = element('li', '', element('div', 'line', about, removing), problem, question)

  function ask(): void {
    const keep = [words.keep, () => fill(question)] as const
    const anyway = [words.removeAnyway, () => remove({ acceptDataLoss: true })] as const
    fill(question, notice(words, { text: words.removeUnsent, choices: [keep, anyway] }))
  }

  async function remove(how: Parameters<OtherRooms['remove']>[1]): Promise<unknown> {
    try {
      await others.remove(secret, how)
      fill(row)
      return row.remove()
    } catch (error) {
      if (error instanceof UnsentWorkError) return ask()
      if (error instanceof ComityError && error.code === 'conflict') return words.openInOtherTab
      throw error
    }
  }

  function warn(): void {
    const key = others.warnings.get(secret)
    warning.textContent = key ? words[key] : ''
    // A question about unsent work ends when that work is sent.
    if (!key) fill(question)
  }
  warn()
  return { row, warn }
}
