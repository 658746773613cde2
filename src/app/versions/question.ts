/** The question before a restore or its "Undo". It says which people lose an edit, and what stays as it is. */
import type { Effects } from '../../versions/effects.js'
import { element } from '../bar/dom.js'
import { notice } from '../bar/notice.js'
import { nameMax, namesOf } from '../people/people.js'
import type { Context } from './context.js'

export function questionOf(
  context: Context,
  effects: Effects,
  isUndo: boolean,
  confirm: () => void,
  cancel: () => void,
): HTMLElement {
  const { words, barWords } = context
  const names = effects.holders.map((user) => nameOf(context, user))
  const details = [
    isUndo && element('p', '', words.undoKeeps),
    names.length > 0 && element('p', 'warning', words.editing(names)),
    effects.stays.length > 0 && element('p', '', words.stays(effects.stays)),
  ].flatMap((line) => line || [])
  const choices = [[isUndo ? words.confirmUndo : words.confirm, confirm] as const, [barWords.cancel, cancel] as const]
  return notice(barWords, { text: isUndo ? words.undoQuestion : words.question, details, choices })
}

export function nameOf({ room, barWords }: Context, user: string): string {
  const name = namesOf(room).current.get(user)
  return typeof name === 'string' && name ? name.slice(0, nameMax) : barWords.unnamed
}
