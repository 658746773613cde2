/** The question before a restore. It says which people lose an edit, and what stays as it is. */
import type { Effects } from '../../versions/effects.js'
import { element } from '../bar/dom.js'
import { notice } from '../bar/notice.js'
import { nameMax, namesOf } from '../people.js'
import type { Context } from './context.js'

export function questionOf(context: Context, effects: Effects, confirm: () => void, cancel: () => void): HTMLElement {
  const { words, barWords } = context
  const names = effects.holders.map((user) => nameOf(context, user))
  const details = [
    names.length > 0 && element('p', 'warning', words.editing(names)),
    effects.stays.length > 0 && element('p', '', words.stays(effects.stays)),
  ].flatMap((line) => line || [])
  const choices = [[words.confirm, confirm] as const, [barWords.cancel, cancel] as const]
  return notice(barWords, { text: words.question, details, choices })
}

function nameOf({ room, barWords }: Context, user: string): string {
  const name = namesOf(room).current.get(user)
  return typeof name === 'string' && name ? name.slice(0, nameMax) : barWords.unnamed
}
