/** The menu's list of this browser's rooms. An installed app has no address bar, so a link can be pasted here too. */
import { ComityError } from '../../client/errors.js'
import { UnsentWorkError } from '../../client/unsent-work-error.js'
import { secretInAnchor } from '../address.js'
import type { OtherRooms } from '../other-rooms.js'
import { cleanSecret, isSecretOf, type KnownRoom, listRooms } from '../rooms.js'
import type { Words } from '../words.js'
import { button, element, field, fill, live } from './dom.js'
import { attempt, notice } from './notice.js'

export function roomList(name: string, words: Words, others: OtherRooms): HTMLElement {
  const list = element('ul')
  const warners = new Map<string, () => void>()
  others.onwarning = (secret) => warners.get(secret)?.()
  listRooms(name)
    .then((rooms) => {
      for (const room of rooms) {
        const { row, warn } = room.secret === others.present() ? presentRow(words, room) : otherRow(words, others, room)
        list.append(row)
        warners.set(room.secret, warn)
      }
      return others.check()
    })
    .catch(console.warn)
  const heading = element(
    'div',
    'line',
    element('h2', '', words.rooms),
    button(words.newRoom, () => go('new')),
  )
  return element('div', 'stack', heading, list, ...pasteForm(name, words))
}

/** The page reloads when its anchor stands for another room. A link would follow the page's `<base>` instead. */
function go(anchor: string): void {
  if (location.hash === `#${anchor}`) location.reload()
  else location.hash = anchor
}

function pasteForm(name: string, words: Words): HTMLElement[] {
  const input = Object.assign(element('input'), { required: true, inputMode: 'url', autocapitalize: 'off' })
  const form = field(words.pasteLink, input, element('button', '', words.open))
  const problem = live('p', 'alert', 'warning')
  async function open(): Promise<unknown> {
    // A chat's message may have words and line breaks around the link.
    const secret = secretInAnchor(input.value.replace(/^[^#]*#/, '').trim()) ?? ''
    return (await isSecretOf(name, secret)) ? go(`invite=${cleanSecret(secret)}`) : words.incompleteLink
  }
  form.onsubmit = (event) => {
    event.preventDefault()
    void attempt(words, form, problem, open)
  }
  return [form, problem]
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

function otherRow(words: Words, others: OtherRooms, room: KnownRoom): Row {
  const { secret } = room
  const link = element('a', '', titleOf(words, room))
  link.href = `?${location.search.slice(1)}#invite=${secret}`
  link.onclick = (event) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return
    event.preventDefault()
    go(`invite=${secret}`)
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
