/** The tabs of a browser are one person. This makes one of them another, so that a developer can play both sides. */
import type { AnyRoom } from '../any-room.js'
import { otherTabsOf } from '../list/removal.js'
import { becomeAnotherInTab } from '../people/person.js'
import type { Words } from '../words.js'
import { button, element, fill, isOnThisComputer, live } from './dom.js'

function isInOtherTab(room: AnyRoom): boolean {
  return otherTabsOf(room).some(({ user }) => user === room.user)
}

/** Changes this tab if the person stays in another one or the browser has no tabs, and else opens a new tab. Returns why that has failed, or ''. */
export function openAsAnother(room: AnyRoom, address: string, words: Words): string {
  const undo = becomeAnotherInTab(address)
  if (!undo) return words.noStorage
  // The new tab begins with a copy of this tab's `sessionStorage`. A WebView has no tabs, and returns its own window.
  const tab = isInOtherTab(room) ? undefined : window.open(location.href)
  if (tab === undefined || tab === window) {
    location.reload()
    return ''
  }
  undo()
  if (!tab) return words.noNewTab
  tab.opener = null
  return ''
}

/** Offers it unasked while a second tab is open on a developer's computer. An app's users find it in the menu. */
export function offerAnother(room: AnyRoom, address: string, words: Words, parent: HTMLElement): void {
  if (!isOnThisComputer()) return
  const problem = live('p', 'alert', 'warning')
  const open = button(words.anotherPerson, () => {
    problem.textContent = openAsAnother(room, address, words)
  })
  const offer = element(
    'div',
    'notice',
    element('div', 'line wrap', element('p', '', words.sameInOtherTab), open),
    problem,
  )
  room.members.subscribe(() => {
    if (isInOtherTab(room) !== Boolean(offer.parentNode)) fill(parent, isInOtherTab(room) && offer)
  })
}
