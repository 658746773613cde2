/** The card of one paragraph. `bind` takes its lock while a person types. The buttons hold that lock longer, or wait for it. */
import { colorOf, observePeople } from '../../src/app/index.js'
import { LockLostError, type Room } from '../../src/index.js'
import { button, chip, el, messageOf, nextEvent, setText } from '../frame/dom.js'
import { keyPrefix } from './content.js'

/** `bind` takes its locks as `editKey` does, with this owner. A lock is re-entrant for its owner, so the holder can type. */
const owner = 'comity:edit'

/** The card has a `<fieldset>` named after the number, so `bind` stores it as the record `{ text }`. */
export function createParagraph(room: Room, number: number, sample: string): HTMLElement {
  const name = keyPrefix + number
  const [people, lock] = [observePeople(room), room.locks.observe(name)]
  const field = el('textarea', { testid: `text-${number}`, text: sample })
  const box = el('fieldset', {}, field)
  Object.assign(field, { name: 'text', rows: 1, ariaLabel: `Paragraph ${number}` })
  Object.assign(box, { name: String(number), ariaLabel: field.ariaLabel })
  const state = el('span', { class: 'state', testid: `state-${number}` })
  const problem = el('p', { class: 'warning', testid: `problem-${number}` })
  problem.role = 'alert'
  // Each button keeps its place, so the second tap of a double tap hits a button that is off.
  const edit = button('Edit', { class: 'edit', testid: `edit-${number}` }, () => void hold())
  const done = button('Done', { testid: `done-${number}` }, () => request?.abort())
  /** Ends the wait for the lock, or the hold. Null without either. */
  let request: AbortController | null = null
  /** The fencing token while "Edit" holds the lock. */
  let token: number | null = null

  async function hold(): Promise<void> {
    request = new AbortController()
    const { signal } = request
    setText(problem, '')
    // A phone shows its keyboard only during the press of a button.
    field.focus()
    draw()
    try {
      await room.locks.request(name, { owner, signal }, (held) => {
        token = held.token
        draw()
        return nextEvent(held.signal, 'abort', signal)
      })
    } catch (error) {
      const what = error instanceof LockLostError ? 'You have lost this paragraph' : 'You did not get this paragraph'
      if (!signal.aborted) setText(problem, `${what}: ${messageOf(error)}.`)
    }
    request = token = null
    draw()
  }

  function chipOf(peerId: string): HTMLElement {
    const user = room.members.current.find((member) => member.peerId === peerId)?.user ?? ''
    return chip(peerId === room.peerId ? 'you' : (people.current.get(user)?.name ?? 'a page'), colorOf(user))
  }

  function draw(): void {
    const { holder, waiters, mine, isLive } = lock.current
    const line = isLive && waiters.length > 0 ? ['Next:', ...waiters.map(chipOf)] : []
    const own = mine === 'unsure' ? 'Yours, unless the room has passed it on.' : 'Yours until “Done”.'
    const wait = request && !isLive ? 'The lock waits for a connection. You can type.' : ''
    state.replaceChildren(el('span', { text: token === null ? wait : own }), ...line)
    state.title = token === null ? '' : `Fencing token ${token}`
    setText(edit, isLive && holder !== null && holder !== room.peerId ? 'Wait to edit' : 'Edit')
    setText(done, token === null ? 'Cancel' : 'Done')
    done.classList.toggle('primary', token !== null)
    edit.disabled = request !== null
    done.hidden = request === null
  }

  function grow(): void {
    field.style.height = 'auto'
    field.style.height = `${field.scrollHeight}px`
  }

  // Offline, a later call on a key waits behind the request for its lock, and her typing must reach the disk.
  field.addEventListener('beforeinput', () => token === null && !lock.current.isLive && request?.abort())
  // `bind` also fires this for a colleague's text, and has judged the text's size by the next task.
  field.addEventListener('input', () => {
    grow()
    setTimeout(() => setText(problem, field.validationMessage))
  })
  addEventListener('resize', grow)
  requestAnimationFrame(grow)
  for (const source of [people, lock]) source.subscribe(draw)
  draw()
  const head = el('header', {}, el('b', { text: String(number) }), state, done, edit)
  return el('li', { class: 'card' }, head, box, problem)
}
