/** Which controls of a plain form belong to its record, and where each has its value. */
import { isIndex, type Path, pathIn, valueAt } from '../paths.js'
import type { Values } from '../values.js'
import { isPrivate } from './controls.js'
import { type Control, isControl } from './page.js'
import { isPicked } from './plain-field.js'
import type { Entry } from './plain-list.js'

/** For a form whose record is what it posts, so that no backend's values tell what a name means. */
export interface Naming {
  /** False for a control that is the server's or a widget's own. */
  takes(control: Control): boolean
  /** `names` has all names of the form. */
  pathOf(name: string, names: readonly string[]): Path
}

/** Passwords, files and ignored controls are no part of the record. Texts of one name are a list, as in `FormData`. */
export function entriesOf(all: readonly Control[], values: Values, secrets: Set<string>, naming?: Naming): Entry[] {
  const byName = new Map<string, Control[]>()
  for (const control of all) {
    const { name, type } = control
    if (!name || !isControl(control) || /^(file|button|submit|reset|image)$/.test(type)) continue
    if (isPrivate(control, secrets) || naming?.takes(control) === false) continue
    byName.set(name, [...(byName.get(name) ?? []), control])
  }
  const names = all.map(({ name }) => name ?? '')
  return [...byName].flatMap(([name, controls]) => {
    const path = naming?.pathOf(name, names) ?? pathIn(values, name, (other) => byName.has(other))
    const shown = controls.filter(({ type }) => type !== 'hidden')
    const texts = shown.length > 0 ? shown : controls
    const isList = name.includes('[]') || Array.isArray(valueAt(values, path)) || (naming && texts.length > 1)
    if (!isList || controls.some(isPicked) || isIndex(path.at(-1))) return { controls, path }
    // In `lines[][price]` the number of a row is the place of its control.
    const at = name.includes('[][') ? pathIn({}, name.split('[][')[0] as string).length : path.length
    return texts.map((control, number) => ({
      controls: [control],
      path: [...path.slice(0, at), `${number}`, ...path.slice(at)],
    }))
  })
}
