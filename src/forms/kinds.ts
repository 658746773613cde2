/** Describes the controls of a key for a merge and its question (N13). */
import type { ControlKind, Controls } from '../shared/controls.js'
import { labelOf, titleOf } from './controls.js'
import type { SharedControl, SharedPart } from './shared-control.js'

/** The radios of a group are one control. A button has no value. */
export function kindsOf(parts: readonly (readonly [SharedControl, SharedPart])[]): Controls {
  const kinds = new Map<string | undefined, ControlKind>()
  for (const [shared, part] of parts) {
    const { control, record, isOpen } = shared
    const { node, member } = part
    const { type } = control
    const initial = shared.defaultOf(part)
    if (type === 'radio') {
      const group = kinds.get(member)
      kinds.set(member, {
        member,
        type,
        label: control.closest('fieldset') === record ? undefined : titleOf(control, null),
        isOpen: isOpen || Boolean(group?.isOpen),
        initial: initial ? control.value : group?.initial,
        options: [...(group?.options ?? []), [control.value, labelOf(control) ?? control.value]],
      })
    } else if (node !== control) {
      const label = [labelOf(control), (node as HTMLOptionElement).text].filter(Boolean).join(' › ')
      kinds.set(member, { member, type, label, isOpen, initial })
    } else if (!/^(button|submit)$/.test(type)) {
      const options =
        'options' in control ? [...control.options].map(({ value, text }) => [value, text] as const) : undefined
      kinds.set(member, { member, type, label: labelOf(control), isOpen, initial, options })
    }
  }
  return [...kinds.values()]
}
