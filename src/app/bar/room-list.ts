/** The menu's list of this browser's rooms. It also makes a new room, and takes a pasted link. */
import { ComityError } from '../../client/errors.js'
import { UnsentWorkError } from '../../client/unsent-work-error.js'
import type { Listing } from '../listing.js'
import type { OtherRooms } from '../other-rooms.js'
import { type KnownRoom, listRooms, makeRoom, outlastsPage } from '../rooms.js'
import type { Words } from '../words.js'
import { button, element, fill, live } from './dom.js'
import { copyLink, linkField } from './invite.js'
import { attempt, notice } from './notice.js'
import { go, pasteForm } from './paste-form.js'

/** `reloads`: a change of room loads the page again. */
export function roomList(name: string, words: Words, listing: Listing, reloads: boolean): HTMLElement[] {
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
  const making: HTMLElement = element(
    'div',
    'items',
    button(words.newRoom, ({ detail: clicks }) => clicks < 2 && attempt(words, making, problem, openNew)),
  )
  // The list comes last, since it loads later and can be long.
  return [
    element('div', 'stack', making, problem, pasteForm(name, words, linkTo)),
    element('div', 'stack', element('h2', '', words.rooms), list),
  ]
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
  const about = element(
    'div',
    '',
    element('b', '', element('bdi', '', titleOf(words, room))),
    element('p', 'quiet', words.thisRoom),
  )
  return { row: element('li', '', about), warn() {} }
}

function otherRow(words: Words, others: OtherRooms, room: KnownRoom, href: string): Row {
  const { secret } = room
  const link = element('a', '', element('bdi', '', titleOf(words, room)))
  link.href = href
  link.onclick = (event) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return
    event.preventDefault()
    go(href)
  }
  const [warning, question] = [element('p', 'warning'), element('div')]
  const about = element('div', '', link, element('p', 'quiet', words.lastOpened(new Date(room.openedAt))), warning)
  // The second half of a double click would ask about the room that moves up.
  const removing = button(words.remove, ({ detail: clicks }) => clicks < 2 && ask(others.warnings.has(secret)))
  removing.setAttribute('aria-description', link.textContent ?? '')
  const row = element('li', '', element('div', 'line', about, removing), question)

  /** This browser may have the only key of the room, so a saved room gets a question too. */
  function ask(isUnsent: boolean): void {
    const input = linkField(href)
    const choices = [
      [words.copyLink, () => copyLink(words, input)],
      [words.keep, () => fill(question)],
      [words.removeAnyway, () => remove(isUnsent ? { acceptDataLoss: true } : { ifSaved: true })],
    ] as const
    const text = isUnsent ? `${words.removeUnsent} ${words.removeRoom}` : words.removeRoom
    fill(question, notice(words, { text, details: [element('label', '', words.inviteLink, input)], choices }))
    row.scrollIntoView?.({ block: 'nearest' })
  }

  async function remove(how: Parameters<OtherRooms['remove']>[1]): Promise<unknown> {
    try {
      await others.remove(secret, how)
      fill(row)
      return row.remove()
    } catch (error) {
      if (error instanceof UnsentWorkError) return ask(true)
      if (error instanceof ComityError && error.code === 'conflict') return words.openInOtherTab
      throw error
    }
  }

  function warn(): void {
    const key = others.warnings.get(secret)
    warning.textContent = key ? words[key] : ''
    // An open question no longer speaks of unsent work once that is sent.
    if (!key && question.firstChild) ask(false)
  }
  warn()
  return { row, warn }
}
