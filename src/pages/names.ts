/** What the names of a server's form mean: which are rows, and which are the server's own. */
import { plain } from '../forms/dom.js'
import type { Control } from '../records/form/page.js'
import type { Naming } from '../records/form/plain-entries.js'
import type { Path } from '../records/paths.js'

/** As in `contact_set-0-name` and `order[lines_attributes][0][name]`. The member may have further rows. */
const numbered = /^(.+?[-.[])(\d+)(\]?[-.[])(.+?)(\]?)$/

/** Django's pattern of a new row has this in place of its number. */
export const blankNumber = '__prefix__'

/** The record of one address. Each field has its whole name, and each list a key such as `contact_set-#-*`. */
export class Names implements Naming {
  /** A list stays one when its first row has left the form. */
  readonly #lists = new Set<string>()

  takes(control: Control): boolean {
    const { name, type } = control
    if (name?.includes(blankNumber) || isOfChooser(control)) return false
    return type !== 'hidden' || !(/^initial-|-[A-Z_]+_FORMS$/.test(name) || isStamp(control))
  }

  pathOf(name: string, names: readonly string[], rest: string = name): Path {
    const [, before, number = '', between, member = '', after] = numbered.exec(rest) ?? []
    if (!before) return [rest]
    const start = name.slice(0, name.lastIndexOf(rest)) + before
    // A number can also be a key, as in `prices[17][net]`.
    const isFirst = (other: string): boolean =>
      other.startsWith(`${start}0${between}`) || other === `${start}TOTAL_FORMS`
    if (!this.#lists.has(shapeOf(start)) && !isOfRails(start) && !names.some(isFirst)) return [rest]
    this.#lists.add(shapeOf(start))
    return [`${before}#${between}*${after}`, number, ...this.pathOf(name, names, member)]
  }
}

/** The same for a control of each row. */
export const shapeOf = (name: string): string => name.replace(/([-.[])(\d+|__prefix__)(?=\]?[-.[])/g, '$1#')

/** How each name of a list begins. */
export const startOf = (key: string): string => key.slice(0, key.indexOf('#'))

export const isOfRails = (start: string): boolean => start.endsWith('_attributes][')

/** A hidden control that travels as the server gave it last: a CSRF token, a version, or Django's count of saved rows. */
export function isStamp({ name, type, form }: Control): boolean {
  if (type !== 'hidden' || !/csrf|token|nonce|version|digest|-INITIAL_FORMS$/i.test(name)) return false
  // A row's version follows its row, and the hidden twin of a checkbox is a value.
  const twins = form ? ([...plain(form).elements] as Control[]).filter((other) => other.name === name) : []
  return shapeOf(name) === name && twins.every((one) => one.type === 'hidden')
}

/** One of the two panes of Django's chooser, whose selection is not its value. */
export const isOfChooser = (control: Element): boolean => control.matches('.selector select.filtered')
