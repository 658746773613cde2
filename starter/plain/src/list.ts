import { fromTemplate, notice } from './dom.ts'
import { describeVisit, type KnownRoom, listRooms, titleOf } from './rooms.ts'
import type { Question } from './status.ts'
import { removeRoom, sendWork } from './unsent.ts'

/** Lists this browser's rooms, and sends their unsent work. */
export function showList(parent: HTMLElement): void {
  parent.replaceChildren(fromTemplate('rooms'), ...listRooms().map(rowOf))
}

function rowOf(known: KnownRoom): Element {
  const row = fromTemplate('known').firstElementChild as Element
  const part = (selector: string) => row.querySelector(selector) as HTMLElement
  const button = part('button')
  part('a').setAttribute('href', `#${known.secret}`)
  part('a').textContent = titleOf(known)
  part('.visit').textContent = describeVisit(known)
  const ask = (question?: Question) => row.lastElementChild?.replaceWith(question ? notice(question) : button)
  button.onclick = () => removeRoom(known.secret, ask, () => row.remove())
  sendWork(known, (warning) => {
    Object.assign(part('.warning'), { textContent: warning, hidden: !warning })
    // A question about unsent work ends when that work is sent.
    if (!warning) ask()
  }).catch(console.warn)
  return row
}
