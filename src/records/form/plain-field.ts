/** The controls of one name in a plain form: what they show of a value, and which value they have. */
import type { Part } from '../../forms/controls.js'
import { numberOf, read, write } from '../../forms/values.js'
import { isYes, shownIn } from '../spelling.js'
import type { Control } from './page.js'

export const isPicked = ({ type }: Control): boolean => /^(radio|checkbox|select-multiple)$/.test(type)

/** Changes with what the control shows. */
export function stateOf(control: Control): string {
  if (!isPicked(control)) return control.value
  return `${partsOf(control).flatMap((part) => (read(part) ? `=${part.node.value}` : []))}`
}

export function show(controls: readonly Control[], value: unknown): void {
  const texts = [value ?? []].flat().map(String)
  const [shown, off] = [visible(controls), offOf(controls)]
  for (const control of shown)
    for (const part of partsOf(control)) {
      const isBox = control.type === 'checkbox' && shown.length === 1 && !Array.isArray(value)
      const text = `${shownIn(control.type, value) ?? ''}`
      if (isPicked(control))
        write(control, part, isBox ? isYes(value) && value !== off : texts.includes(part.node.value), false)
      // An equal text keeps its caret.
      else if (control.value !== text.replace(/\r\n?/g, '\n') || control.validity.badInput)
        write(control, part, text, false)
    }
}

/** The value of controls of which `changed` has changed. It has the type of `saved` where it can. */
export function valueIn(controls: readonly Control[], changed: Control, saved: unknown): unknown {
  const shown = visible(controls)
  const first = shown.includes(changed) ? changed : (shown[0] as Control)
  const sample = [saved].flat()[0]
  const isNumber = typeof sample === 'number' || (typeof sample !== 'string' && /^(number|range)$/.test(first.type))
  const typed = (text: string): unknown => {
    if (typeof sample === 'boolean' && /^(true|false)$/.test(text)) return text === 'true'
    return !isNumber ? text : text.trim() ? numberOf(text, sample === 0) : null
  }
  if (!isPicked(first)) return typed(first.value)
  const chosen = shown.flatMap(partsOf).flatMap((part) => (read(part) ? [typed(part.node.value)] : []))
  if (first.type === 'radio') return chosen[0] ?? null
  if (shown.length > 1 || first.type !== 'checkbox' || Array.isArray(saved) || first.name.endsWith('[]')) return chosen
  const off = offOf(controls)
  if (off !== undefined && [off, first.value].includes(saved as string)) return first.checked ? first.value : off
  return first.checked
}

function partsOf(control: Control): Part[] {
  const nodes = control.type === 'select-multiple' ? [...(control as Element as HTMLSelectElement).options] : [control]
  return nodes.map((node) => ({ node, key: '', member: undefined }))
}

/** A hidden control beside another one only stands for an empty box or choice. */
function visible(controls: readonly Control[]): readonly Control[] {
  const shown = controls.filter(({ type }) => type !== 'hidden')
  return shown.length > 0 ? shown : controls
}

export const offOf = (controls: readonly Control[]): string | undefined =>
  controls.find(({ type }) => type === 'hidden')?.value
