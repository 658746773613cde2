/** What a part shows while its key is missing, and what a person has put there before it was shared. */
import { type Control, isActive, isBox, isChoice, type Part } from './controls.js'
import { wasSecret } from './secrets.js'
import { read, type Shown } from './values.js'

/** What a part has left in its node. The node outlasts it, and the next part there must not take that for its default. */
interface Left {
  readonly slot: string
  readonly fallback: Shown
  /** Undefined if it has shown its default. */
  readonly shared: Shown | undefined
}

const left = new WeakMap<Element, Left>()

export const slotOf = ({ key, member }: Part): string => JSON.stringify([key, member])

export function leave(part: Part, fallback: Shown, shared: Shown | undefined): void {
  left.set(part.node, { slot: slotOf(part), fallback, shared })
}

/** What the app has put into the node. A value of an earlier key and a password of an earlier step are not the app's. */
export function defaultOf(control: Control, part: Part): Shown {
  const [old, now] = [left.get(part.node), read(part)]
  if (!old) return wasSecret(control) ? markupOf(part) : now
  if (old.shared !== now) return now
  if (old.slot === slotOf(part)) return old.fallback
  const markup = markupOf(part)
  // A framework keeps a choice out of the markup, and React copies each text into it.
  if (isChoice(control)) return old.fallback === now ? markup : old.fallback
  return markup === now && old.fallback !== now ? blankOf(part) : markup
}

/** The value after a reset of the form. */
export function markupOf(part: Part): Shown {
  const { node } = part
  if ('defaultSelected' in node) return node.defaultSelected
  if ('options' in node) {
    const options = [...node.options]
    return (options.find((one) => one.defaultSelected) ?? options.find((one) => !one.disabled))?.value ?? ''
  }
  const input = node as HTMLInputElement
  if (isBox(input)) return input.defaultChecked
  const copy = input.cloneNode() as HTMLInputElement
  copy.value = input.defaultValue
  return read({ ...part, node: copy })
}

export function blankOf(part: Part): Shown {
  const { type } = part.node as Control
  if (/^(number|range|radio)$/.test(type)) return null
  return typeof read(part) === 'boolean' ? false : ''
}

/**
 * True if a person has changed a control that has never been shared, as while the page's script was loading. A browser
 * marks such a control once she has left it, and has an undo step while she is still in it.
 */
export function isChangedByPerson(control: Control, part: Part): boolean {
  if (left.has(part.node) || wasSecret(control)) return false
  const document = control.ownerDocument
  const isMarked = document.defaultView?.CSS?.supports?.('selector(:user-valid)')
  if (isMarked && control.matches(':user-valid,:user-invalid')) return true
  return (
    isActive(control) && !isChoice(control) && read(part) !== markupOf(part) && !!document.queryCommandEnabled?.('undo')
  )
}
