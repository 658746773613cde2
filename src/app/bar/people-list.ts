/** The panel with all of the room's people. It can remove an absent one. */

import type { AnyRoom } from '../any-room.js'
import { removePerson } from '../endings.js'
import { openedOf } from '../facts.js'
import { observePeople } from '../people/people.js'
import type { Words } from '../words.js'
import { element, fill } from './dom.js'
import { peopleRows } from './faces.js'
import { notice } from './notice.js'

/** The list follows the room until `closed` aborts. */
export function peopleList(words: Words, room: AnyRoom, closed: AbortSignal): HTMLElement[] {
  const [list, question, people] = [element('ul'), element('div'), observePeople(room)]
  function ask(user: string, name: string): void {
    const remove = (): Promise<void> => removePerson(room, user).then(() => fill(question))
    const choices = [[words.keep, () => fill(question)] as const, [words.removeAnyway, remove] as const]
    fill(question, notice(words, { text: words.removePerson(name), choices }))
    question.scrollIntoView?.({ block: 'nearest' })
  }
  // The accounts of an app with logins are not the bar's to remove.
  const hasAbsent = !openedOf(room)?.login
  const draw = (): void => fill(list, ...peopleRows(words, people.current, room.user, hasAbsent ? ask : undefined))
  people.subscribe(draw, { signal: closed })
  draw()
  // A long list scrolls, which a keyboard can do only with the focus.
  return [Object.assign(list, { tabIndex: 0 }), question]
}
